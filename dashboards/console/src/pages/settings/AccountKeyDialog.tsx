import { apiUrl, type Schemas } from "@/api";
import { texts } from "@/texts/settings";
import { Button, Code, Copy, Dialog } from "@/ui";
import { LostKey } from "@/ui/lost-key";

export type IssuedKey = Pick<Schemas["IssuedKey"], "key_id" | "api_key">;

interface AccountKeyDialogProps {
  name: string;
  issued: IssuedKey;
  onClose: () => void;
}

/** A key, shown this once, with a command that uses it. */
export function AccountKeyDialog({ name, issued, onClose }: AccountKeyDialogProps) {
  if (!issued.api_key) return <LostKey name={name} onClose={onClose} />;
  return (
    <Dialog
      wide
      open
      closedBy="none"
      onOpenChange={onClose}
      title={texts.keyTitle(name)}
      description={texts.keyOnce}
      footer={
        <Button kind="primary" onClick={onClose}>
          {texts.keyDone}
        </Button>
      }
    >
      <div className="flex flex-col gap-4 pb-2">
        <div className="flex items-center gap-2 rounded bg-sunken py-1 pr-1 pl-3">
          <code className="min-w-0 grow font-mono text-xs break-all">{issued.api_key}</code>
          <Copy text={issued.api_key} label={texts.copyKey} />
        </div>
        <div className="flex flex-col gap-1">
          <h3 className="text-sm font-medium">{texts.tryIt}</h3>
          <Code text={`curl -H 'X-Service-Key: ${issued.api_key}' \\\n  '${apiUrl()}/api/tasks?limit=3'`} />
        </div>
      </div>
    </Dialog>
  );
}
