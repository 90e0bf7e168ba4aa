import { texts } from "@/texts/people";
import { Button, type Column, Dialog, Table } from "@/ui";

/** A key that somebody has given out, and may know. */
export interface GivenKey {
  is_agents: boolean;
  holder: string;
  key_id: string;
}

interface GivenKeysProps {
  email: string;
  keys: GivenKey[];
  onClose: () => void;
}

/** Whoever may do less now, or has gone, may have kept keys: others should replace them. */
export function GivenKeys({ email, keys, onClose }: GivenKeysProps) {
  return (
    <Dialog
      open
      closedBy="none"
      onOpenChange={onClose}
      title={texts.keysTitle(keys.length, email)}
      description={texts.keysBody}
      footer={
        <Button kind="primary" onClick={onClose}>
          {texts.keysDone}
        </Button>
      }
    >
      <Table caption={texts.keys} columns={columns} rows={keys} rowKey={({ key_id }) => key_id} />
    </Dialog>
  );
}

const columns: Column<GivenKey>[] = [
  { id: "holder", header: texts.holder, width: "", phone: "title", cell: ({ holder }) => holder },
  {
    id: "kind",
    header: texts.kind,
    width: "",
    cell: ({ is_agents, key_id }) => {
      if (key_id.startsWith("dvk_")) return texts.application;
      return is_agents ? texts.agent : texts.account;
    },
  },
  {
    id: "key",
    header: texts.key,
    width: "",
    phone: "title",
    cell: ({ key_id }) => <span className="font-mono text-xs">{key_id}</span>,
  },
];
