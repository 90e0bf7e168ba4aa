import { texts } from "@/texts/webhooks";
import { Button, Code, Dialog } from "@/ui";

export function SecretDialog({ secret, onClose }: { secret: string; onClose: () => void }) {
  return (
    <Dialog
      wide
      open
      closedBy="none"
      onOpenChange={onClose}
      title={texts.secret}
      description={texts.secretOnce}
      footer={
        <Button kind="primary" onClick={onClose}>
          {texts.done}
        </Button>
      }
    >
      <Code wraps text={secret} />
    </Dialog>
  );
}
