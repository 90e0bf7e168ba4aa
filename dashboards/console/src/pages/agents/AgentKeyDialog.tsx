import { api, apiQuery, apiUrl, type Schemas, useQuery } from "@/api";
import { texts } from "@/texts/agents";
import { Button, Callout, Code, Copy, Dialog, Mark, useAction } from "@/ui";
import { LostKey } from "@/ui/lost-key";
import { prepareCommand, startCommand } from "./command";

interface AgentKeyDialogProps {
  agent: { id: string; name: string };
  issued: Pick<Schemas["IssuedKey"], "key_id" | "api_key">;
  /** The agent has never worked: its first heartbeat is waited for. */
  isFirst?: boolean;
  onClose: () => void;
}

/** A key, shown this once, and the command that starts an agent with it. */
export function AgentKeyDialog({ agent, issued, isFirst = false, onClose }: AgentKeyDialogProps) {
  const live = useQuery(apiQuery("/api/agents/{id}", { path: { id: agent.id } })).data;
  const older = (live?.keys ?? []).filter((key) => key.key_id !== issued.key_id);
  if (!issued.api_key) return <LostKey name={agent.name} onClose={onClose} />;
  return (
    <Dialog
      wide
      open
      closedBy="none"
      onOpenChange={onClose}
      title={texts.keyTitle(agent.name)}
      description={texts.keyOnce}
      footer={
        <>
          {isFirst && <Arrival hasCome={!!live?.last_heartbeat_at} />}
          <Button kind="primary" onClick={onClose}>
            {texts.keyDone}
          </Button>
        </>
      }
    >
      <div className="flex flex-col gap-4 pb-2">
        <div className="flex flex-col gap-1">
          <h3 className="text-sm font-medium">{texts.key}</h3>
          <div className="flex items-center gap-2 rounded bg-sunken py-1 pr-1 pl-3">
            <code className="min-w-0 grow font-mono text-xs break-all">{issued.api_key}</code>
            <Copy text={issued.api_key} label={texts.keyCopy} />
          </div>
        </div>
        {isFirst && (
          <div className="flex flex-col gap-1">
            <h3 className="text-sm font-medium">{texts.prepare}</h3>
            <Code text={prepareCommand} language="sh" />
            <p className="text-xs text-muted">{texts.prepareHint}</p>
          </div>
        )}
        <div className="flex flex-col gap-1">
          <h3 className="text-sm font-medium">{texts.start}</h3>
          <Code text={startCommand(apiUrl(), issued.api_key)} language="sh" />
          <p className="text-xs text-muted">{texts.startHint}</p>
        </div>
        {!isFirst && older.length > 0 && (
          <OlderKeys agent={agent} keys={older.map((key) => key.key_id)} />
        )}
      </div>
    </Dialog>
  );
}

function Arrival({ hasCome }: { hasCome: boolean }) {
  return (
    <span role="status" className="mr-auto text-sm text-muted">
      <Mark
        state={hasCome ? "done" : "waiting"}
        label={hasCome ? texts.hasCome : texts.waitingFor}
      />
    </span>
  );
}

/** Replacing a key is two steps, so that the agent need not stand still between them. */
function OlderKeys({ agent, keys }: { agent: { id: string }; keys: string[] }) {
  const revoke = useAction({
    run: async () => {
      for (const key_id of keys) {
        await api.delete("/api/agents/{id}/keys/{key_id}", { path: { id: agent.id, key_id } });
      }
    },
    touches: ["agents"],
    done: texts.oldRevoked,
  });
  return (
    <Callout
      tone="info"
      title={texts.oldKeys(keys.length)}
      action={
        <Button size="sm" isBusy={revoke.isBusy} onClick={() => revoke.start()}>
          {texts.revokeOld(keys.length)}
        </Button>
      }
    >
      {texts.oldKeysBody}
    </Callout>
  );
}
