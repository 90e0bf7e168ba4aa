import type { ReactNode } from "react";
import type { Schemas } from "@/api";
import { texts } from "@/texts/people";
import { Button, Code, devartCommand, Dialog } from "@/ui";

interface UnmailedProps {
  email: string;
  role: Schemas["AppRole"] | null;
  onClose: () => void;
  children?: ReactNode;
}

/** How somebody gets their link where no mail is sent. The API gives it to nobody but them. */
export function Unmailed({ email, role, onClose, children }: UnmailedProps) {
  return (
    <Dialog
      open
      onOpenChange={onClose}
      title={texts.notMailedTitle(email)}
      description={texts.notMailedBody}
      footer={
        <Button kind="primary" onClick={onClose}>
          {texts.done}
        </Button>
      }
    >
      <Code text={devartCommand("user", "invite", email, "--role", role ?? "none")} />
      {children && <div className="mt-3">{children}</div>}
    </Dialog>
  );
}
