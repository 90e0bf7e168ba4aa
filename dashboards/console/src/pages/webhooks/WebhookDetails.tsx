import { KeyRound, Pencil, Send, Trash2 } from "lucide-react";
import { useState } from "react";
import { api, apiQuery, useQuery } from "@/api";
import { Details, type DetailsProps, useOpen } from "@/app";
import { texts } from "@/texts/webhooks";
import { Button, Callout, IconButton, KeyValues, Mark, Time, useAction, useConfirm } from "@/ui";
import { type Endpoint, markOf, POLL_MS, touches } from "./endpoint";
import { EndpointForm } from "./EndpointForm";
import { Messages } from "./Messages";
import { SecretDialog } from "./SecretDialog";

export default function WebhookDetails({ id }: DetailsProps) {
  const endpoint = useQuery({ ...apiQuery("/api/webhook-endpoints/{id}", { path: { id } }), refetchInterval: POLL_MS });
  return (
    <Details
      query={endpoint}
      title={(it) => it.url}
      subtitle={(it) => <Mark {...markOf(it.status)} />}
      actions={(it) => <Actions endpoint={it} />}
    >
      {(it) => (
        <div className="flex min-w-0 flex-col gap-4">
          {it.disabled_reason && (
            <Callout tone="failed" title={texts.disabled}>
              {it.disabled_reason}
            </Callout>
          )}
          <KeyValues
            items={[
              [texts.events, it.events.join(", ")],
              [texts.format, texts.formats[it.format]],
              [texts.created, <Time key="created" at={it.created_at} />],
              it.failing_since && [texts.failingSince, <Time key="failing" at={it.failing_since} />],
            ]}
          />
          <Messages key={id} id={id} />
        </div>
      )}
    </Details>
  );
}

function Actions({ endpoint }: { endpoint: Endpoint }) {
  const path = { id: endpoint.id };
  const isDisabled = endpoint.status === "disabled";
  const [isEditing, setEditing] = useState(false);
  const [secret, setSecret] = useState<string | null>();
  const confirm = useConfirm();
  const { close } = useOpen();
  const test = useAction({
    run: (_, key) => api.post("/api/webhook-endpoints/{id}/test", { path, key }),
    touches,
    done: texts.queued,
  });
  const toggle = useAction({
    run: (enabled: boolean, key) => api.put("/api/webhook-endpoints/{id}", { path, body: { enabled }, key }),
    touches,
  });
  const rotate = useAction({
    run: (_, key) => api.post("/api/webhook-endpoints/{id}/rotate", { path, key }),
    touches,
    onDone: (rotated) => setSecret(rotated.secret),
  });
  const remove = useAction({
    run: (_, key) => api.delete("/api/webhook-endpoints/{id}", { path, key }),
    touches,
    done: texts.deleted,
    onDone: close,
  });
  const askToRotate = async () => {
    if (await confirm({ title: texts.rotateTitle, body: texts.rotateBody, action: texts.rotate })) rotate.start();
  };
  const askToDelete = async () => {
    if (await confirm({ title: texts.deleteTitle, body: texts.deleteBody, action: texts.delete })) remove.start();
  };
  return (
    <>
      {!isDisabled && (
        <Button icon={Send} isBusy={test.isBusy} onClick={() => test.start()}>
          {texts.test}
        </Button>
      )}
      <Button isBusy={toggle.isBusy} onClick={() => toggle.start(isDisabled)}>
        {isDisabled ? texts.enable : texts.disable}
      </Button>
      <IconButton icon={Pencil} label={texts.edit} onClick={() => setEditing(true)} />
      {endpoint.format === "json" && (
        <IconButton icon={KeyRound} label={texts.rotate} isBusy={rotate.isBusy} onClick={() => void askToRotate()} />
      )}
      <IconButton icon={Trash2} label={texts.delete} isBusy={remove.isBusy} onClick={() => void askToDelete()} />
      {isEditing && <EndpointForm endpoint={endpoint} onClose={() => setEditing(false)} />}
      {secret && <SecretDialog secret={secret} onClose={() => setSecret(null)} />}
    </>
  );
}
