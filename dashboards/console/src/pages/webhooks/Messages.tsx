import { RotateCw } from "lucide-react";
import { useState } from "react";
import { api, apiQuery, type Schemas, useQuery } from "@/api";
import { formatDuration } from "@/lib/format";
import { texts } from "@/texts/webhooks";
import { Async, Button, Card, Checkbox, Code, Json, KeyValues, Mark, Skeleton, Time, useAction } from "@/ui";
import { FoldButton } from "@/ui/fold-button";
import { markOf, POLL_MS, touches } from "./endpoint";

type Message = Schemas["WebhookMessage"];

/** An endpoint's messages, newest first. */
export function Messages({ id }: { id: string }) {
  const [filter, setFilter] = useState<{ undelivered: boolean; cursor?: string }>({ undelivered: false });
  const { undelivered } = filter;
  const page = useQuery({
    ...apiQuery("/api/webhook-endpoints/{id}/messages", { path: { id }, query: filter }),
    refetchInterval: POLL_MS,
  });
  const only = (
    <Checkbox label={texts.undelivered} value={undelivered} onChange={(isOn) => setFilter({ undelivered: isOn })} />
  );
  return (
    <Card title={texts.deliveries} actions={only}>
      <Async query={page} skeleton={<Skeleton height={72} />}>
        {({ items, next_cursor: cursor }) => (
          <>
            {items.length === 0 && <p className="text-sm text-muted">{texts.noMessages}</p>}
            <ul className="divide-y text-sm">
              {items.map((message) => (
                <Row key={message.id} message={message} />
              ))}
            </ul>
            <div className="flex gap-2 pt-2 empty:hidden">
              {filter.cursor && <Button onClick={() => setFilter({ undelivered })}>{texts.newest}</Button>}
              {cursor && <Button onClick={() => setFilter({ undelivered, cursor })}>{texts.older}</Button>}
            </div>
          </>
        )}
      </Async>
    </Card>
  );
}

function Row({ message }: { message: Message }) {
  const [isOpen, setOpen] = useState(false);
  const [latest] = message.deliveries;
  return (
    <li className="py-1">
      <div className="flex items-center gap-3">
        <FoldButton isOpen={isOpen} setOpen={setOpen} className="min-h-8 min-w-0 grow flex-wrap gap-x-3">
          <code className="grow font-mono text-xs">{message.type}</code>
          {latest && <span className="text-muted">{texts.response(latest.status)}</span>}
          <Mark {...markOf(message.status)} />
        </FoldButton>
        <Time at={message.created_at} />
      </div>
      {isOpen && <Deliveries message={message} />}
    </li>
  );
}

function Deliveries({ message: { id, data, deliveries, next_attempt_at } }: { message: Message }) {
  const resend = useAction({
    run: (_, key) => api.post("/api/webhook-messages/{id}/resend", { path: { id }, key }),
    touches,
    done: texts.queued,
  });
  return (
    <div className="flex flex-col gap-3 py-2 pl-7">
      <KeyValues
        items={[[texts.messageId, id], next_attempt_at && [texts.nextAttempt, <Time key="next" at={next_attempt_at} />]]}
      />
      <Json value={data} />
      {deliveries.map(({ at, status, duration_ms, response, error }) => (
        <div key={at} className="flex flex-col gap-1">
          <p className="flex gap-3">
            <span className="grow font-medium">{texts.response(status)}</span>
            <span className="text-muted">{formatDuration(duration_ms)}</span>
            <Time at={at} />
          </p>
          {error && <p className="text-failed">{error}</p>}
          {response && <Code wraps text={response} />}
        </div>
      ))}
      <div>
        <Button size="sm" icon={RotateCw} isBusy={resend.isBusy} onClick={() => resend.start()}>
          {texts.resend}
        </Button>
      </div>
    </div>
  );
}
