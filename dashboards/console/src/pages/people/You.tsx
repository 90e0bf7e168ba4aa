import { useState } from "react";
import { api, type Schemas, useMe } from "@/api";
import { useCommands } from "@/app";
import { texts } from "@/texts/people";
import { Button, Card, Mark, useAction } from "@/ui";
import { TelegramDialog } from "./TelegramDialog";

/** Oneself, and whom Telegram's bot takes one for. */
export function You() {
  const me = useMe();
  const isLinked = me?.has_telegram_link ?? false;
  const [code, setCode] = useState<Schemas["LinkCode"] | null>(null);
  const { link, unlink, isBusy } = useTelegram(setCode);
  useCommands([
    isLinked ? { title: texts.unlink, run: unlink } : { title: texts.link, run: link },
  ]);
  return (
    <Card className="shrink-0">
      <div className="flex flex-wrap items-center gap-x-8 gap-y-3 text-sm">
        <div className="min-w-0">
          <p className="text-xs text-muted">{texts.you}</p>
          <p className="truncate font-medium">{me?.email ?? "–"}</p>
        </div>
        <div>
          <p className="text-xs text-muted">{texts.role}</p>
          <p>{texts.roles[me?.role ?? ""] ?? texts.noRole}</p>
        </div>
        <div>
          <p className="text-xs text-muted">{texts.telegram}</p>
          <Mark
            state={isLinked ? "done" : "off"}
            label={isLinked ? texts.isLinked : texts.notLinked}
          />
        </div>
        <div className="flex items-center gap-3 sm:ml-auto">
          {!isLinked && <span className="text-muted max-lg:hidden">{texts.telegramHint}</span>}
          {isLinked ? (
            <Button size="sm" isBusy={isBusy} onClick={unlink}>
              {texts.unlink}
            </Button>
          ) : (
            <Button size="sm" isBusy={isBusy} onClick={link}>
              {texts.link}
            </Button>
          )}
        </div>
      </div>
      {code && <TelegramDialog code={code} onClose={() => setCode(null)} />}
    </Card>
  );
}

function useTelegram(onCode: (code: Schemas["LinkCode"]) => void) {
  const create = useAction({
    run: (_, key) => api.post("/api/me/telegram-link", { key }),
    touches: [],
    onDone: onCode,
  });
  const remove = useAction({
    run: (_, key) => api.delete("/api/me/telegram-link", { key }),
    touches: ["me", "users"],
    done: texts.unlinked,
  });
  return {
    isBusy: create.isBusy || remove.isBusy,
    link: () => create.start(),
    unlink: () => remove.start(),
  };
}
