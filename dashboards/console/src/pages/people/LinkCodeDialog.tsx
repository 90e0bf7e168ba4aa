import { useEffect } from "react";
import type { Schemas } from "@/api";
import { texts } from "@/texts/people";
import { Button, Code, Dialog, Mark, Time } from "@/ui";

interface LinkCodeDialogProps {
  chat: "telegram" | "slack";
  code: Schemas["LinkCode"];
  isLinked: boolean;
  refresh: () => unknown;
  onClose: () => void;
}

const POLL_MS = 3_000;

/** Shows the command to send in the chat, and waits for the link. */
export function LinkCodeDialog({ chat, code, isLinked, refresh, onClose }: LinkCodeDialogProps) {
  const { name, command, where } = texts.chats[chat];
  // Realtime does not publish links.
  useEffect(() => {
    const timer = isLinked ? undefined : setInterval(refresh, POLL_MS);
    return () => clearInterval(timer);
  }, [isLinked, refresh]);
  return (
    <Dialog
      open
      onOpenChange={onClose}
      title={texts.link(name)}
      description={texts.linkBody(where)}
      footer={
        <>
          <span role="status" className="mr-auto text-sm text-muted">
            <Mark
              state={isLinked ? "done" : "waiting"}
              label={isLinked ? texts.linkDone(name) : texts.linkWaiting}
            />
          </span>
          <Button kind={isLinked ? "primary" : "plain"} onClick={onClose}>
            {texts.done}
          </Button>
        </>
      }
    >
      <Code text={`${command} ${code.code}`} />
      <p className="mt-2 text-sm text-muted">
        {texts.linkUntil} <Time at={code.expires_at} />.
      </p>
    </Dialog>
  );
}
