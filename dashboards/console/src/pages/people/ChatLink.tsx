import { useState } from "react";
import { api, type Schemas } from "@/api";
import { useCommands } from "@/app";
import { texts } from "@/texts/people";
import { Button, Mark, useAction } from "@/ui";
import { LinkCodeDialog } from "./LinkCodeDialog";

interface ChatLinkProps {
  chat: "telegram" | "slack";
  isLinked: boolean;
  /** Loads `isLinked` again. */
  refresh: () => unknown;
}

/** Links one's account to Telegram or Slack, or unlinks it. */
export function ChatLink({ chat, isLinked, refresh }: ChatLinkProps) {
  const { name } = texts.chats[chat];
  const path = `/api/me/${chat}-link` as const;
  const [code, setCode] = useState<Schemas["LinkCode"] | null>(null);
  const create = useAction({
    run: (_, key) => api.post(path, { key }),
    touches: [],
    onDone: (created: Schemas["LinkCode"]) => setCode(created),
  });
  const remove = useAction({
    run: (_, key) => api.delete(path, { key }),
    touches: ["users"],
    done: texts.unlinked(name),
    onDone: () => void refresh(),
  });
  const title = isLinked ? texts.unlink(name) : texts.link(name);
  const run = () => (isLinked ? remove.start() : create.start());
  useCommands([{ title, run }]);
  return (
    <div className="flex items-center gap-3">
      <div>
        <p className="text-xs text-muted">{name}</p>
        <Mark
          state={isLinked ? "done" : "off"}
          label={isLinked ? texts.isLinked : texts.notLinked}
        />
      </div>
      <Button size="sm" isBusy={create.isBusy || remove.isBusy} onClick={run}>
        {title}
      </Button>
      {code && (
        <LinkCodeDialog
          chat={chat}
          code={code}
          isLinked={isLinked}
          refresh={refresh}
          onClose={() => setCode(null)}
        />
      )}
    </div>
  );
}
