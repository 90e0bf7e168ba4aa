import { texts } from "@/texts/keys";
import { Button, Code, Dialog } from "@/ui";
import { ClientSettings } from "./ClientSettings";

export interface Secret {
  name: string;
  /** Null in the stored response of a repeated request. */
  api_key: string | null;
  models: readonly string[] | null;
}

export function SecretDialog({ secret: { name, api_key, models }, onClose }: { secret: Secret; onClose: () => void }) {
  if (api_key === null) return <Dialog open onOpenChange={onClose} title={name} description={texts.secretLost} />;
  const done = (
    <Button kind="primary" onClick={onClose}>
      {texts.secretSaved}
    </Button>
  );
  return (
    <Dialog open wide closedBy="none" onOpenChange={onClose} title={texts.secretTitle(name)} description={texts.secretHint} footer={done}>
      <div className="flex flex-col gap-4">
        <Code text={api_key} language={texts.secret} />
        <ClientSettings secret={api_key} allowed={models} />
      </div>
    </Dialog>
  );
}
