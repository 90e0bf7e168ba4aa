import { useState } from "react";
import { type Answer, apiQuery, useQuery } from "@/api";
import { Details, type DetailsProps, EntityLink, PageLink, Section, useSetSearch } from "@/app";
import { texts } from "@/texts/calls";
import {
  Badge,
  Button,
  Callout,
  Cost,
  ErrorText,
  formatCount,
  formatDuration,
  Json,
  KeyValues,
  Mark,
  Time,
} from "@/ui";
import { PresumedCharge } from "@/ui/correct-charge";
import { CustomerLink } from "@/ui/customer-link";
import { EraseLink } from "@/ui/erase-link";
import { ForkButton } from "@/ui/fork-task";
import { MessageList } from "@/ui/message-list";
import { requestMessages, responseMessages } from "@/ui/messages";
import { callMark, callTitle, callWord, modelName, usageOf } from "@/ui/model-call";

type Call = Answer<"/api/model-calls/{id}", "get">;

const POLL_MS = 2_000;

/** One model call: what was sent and answered, with its tokens and cost. */
export default function CallDetails({ id }: DetailsProps) {
  const call = useQuery({
    ...apiQuery("/api/model-calls/{id}", { path: { id } }),
    refetchInterval: ({ state }) => state.data?.outcome === "running" && POLL_MS,
  });
  return (
    <Details<Call>
      query={call}
      title={callTitle}
      mark={(found) => <Mark state={callMark(found)} title={callWord(found)} />}
      subtitle={(found) => (
        <>
          <span>{callWord(found)}</span>
          {found.streamed && <Badge>{texts.streamed}</Badge>}
          <Time at={found.created_at} />
        </>
      )}
      actions={(found) => (
        <>
          <ThreadButton call={found} />
          <ForkButton call={found} />
          {!found.erased_at && <EraseLink kind="call" id={found.id} />}
        </>
      )}
    >
      {(found) => (
        <>
          <Notes call={found} />
          <Facts call={found} />
          {found.request == null ? (
            <p className="text-sm text-muted">
              {found.erased_at ? texts.erased : found.outcome === "running" ? texts.stillRunning : texts.noBodies}
            </p>
          ) : (
            <Conversation call={found} />
          )}
        </>
      )}
    </Details>
  );
}

function ThreadButton({ call: { id, replay_of, task_id, task_title } }: { call: Call }) {
  const setSearch = useSetSearch();
  // A deleted task has no title.
  if (task_id === null || task_title === null) return null;
  const place = { open: `task:${task_id}`, task: "conversation", call: replay_of ?? id };
  return (
    <Button size="sm" onClick={() => setSearch(place, { push: true })}>
      {texts.inConversation}
    </Button>
  );
}

function Notes({ call }: { call: Call }) {
  return (
    <>
      {call.error && (
        <Callout tone="failed" title={callWord(call)}>
          <ErrorText error={call.error} />
        </Callout>
      )}
      {call.replayed && (
        <Callout tone="info" title={call.request_changes ? texts.changedTitle(call.request_changes) : texts.replayedTitle}>
          {call.request_changes && call.request != null && <p>{texts.changedBody}</p>}
          {call.replay_of && (
            <EntityLink kind="call" id={call.replay_of} className="text-accent-ink">
              {texts.original}
            </EntityLink>
          )}
        </Callout>
      )}
      {call.dropped_thinking && <Callout tone="info" title={texts.droppedThinkingTitle} />}
      {call.presumed && call.charge_id && (
        <PresumedCharge
          entry={{ id: call.charge_id, amount_usd: call.cost_usd ?? 0, created_at: call.created_at }}
        />
      )}
      {call.estimated && call.outcome !== "lost" && <Callout tone="person" title={texts.estimatedTitle} />}
      {call.partly_priced && <Callout tone="person" title={texts.partlyPricedTitle} />}
      {call.cut_by_cap && <Callout tone="person" title={texts.cutTitle(call.output_cap)} />}
    </>
  );
}

function Facts({ call }: { call: Call }) {
  const usage = usageOf(call).map(([unit, count]) => `${formatCount(count)} ${texts.units[unit] ?? unit}`);
  const reasoning = call.reasoning_tokens ? ` ${texts.reasoning(call.reasoning_tokens)}` : "";
  return (
    <KeyValues
      items={[
        [texts.cost, <Cost key="" usd={call.cost_usd} presumed={call.presumed} />],
        usage.length > 0 && [texts.usage, usage.join(", ") + reasoning],
        call.service_id && [
          texts.model,
          <>
            <EntityLink kind="service" id={call.service_id}>
              {modelName(call)}
            </EntityLink>
            {call.model_asked !== modelName(call) && (
              <span className="text-muted"> {texts.fallbackFor(call.model_asked)}</span>
            )}
          </>,
        ],
        call.provider && [texts.provider, call.provider],
        call.task_id && [
          texts.task,
          <EntityLink key="" kind="task" id={call.task_id}>
            {call.task_title}
          </EntityLink>,
        ],
        call.attempt != null && [texts.attempt, call.attempt],
        call.key_id
          ? [texts.caller, <SameCalls key="" search={{ key_id: call.key_id }} label={texts.keyNamed(call.key)} />]
          : [texts.agent, call.agent_id ? <EntityLink key="" kind="agent" id={call.agent_id} /> : texts.modelTest],
        call.user_id && call.owner && [texts.user, <SameCalls key="" search={{ owner: call.user_id }} label={call.owner} />],
        call.customer && [texts.customer, <CustomerLink key="" to="/calls" customer={call.customer} />],
        call.tags && [
          texts.tags,
          <span key="" className="flex flex-wrap gap-x-3">
            {Object.entries(call.tags).map((tag) => (
              <SameCalls key={tag[0]} search={{ tag: tag.join("=") }} label={tag.join("=")} />
            ))}
          </span>,
        ],
        (call.status_code ?? 0) >= 400 && [texts.statusCode, call.status_code],
        call.duration_ms != null && [texts.duration, formatDuration(call.duration_ms)],
        call.first_byte_ms != null && [texts.firstByte, formatDuration(call.first_byte_ms)],
      ]}
    />
  );
}

function SameCalls({ search, label }: { search: Record<string, string>; label: string }) {
  return (
    <PageLink to="/calls" search={search}>
      {label}
    </PageLink>
  );
}

function Conversation({ call: { request, response, known_messages } }: { call: Call }) {
  const { earlier, fresh } = requestMessages(request, known_messages);
  const reply = responseMessages(response);
  // A repeated request has nothing new.
  const [showsAll, setShowsAll] = useState(fresh.length === 0);
  const isPartial = earlier.length > 0 && !showsAll;
  return (
    <>
      <Section
        title={isPartial ? texts.newMessages : texts.messages}
        actions={
          isPartial && (
            <Button kind="quiet" size="sm" onClick={() => setShowsAll(true)}>
              {texts.earlier(earlier.length)}
            </Button>
          )
        }
      >
        <MessageList label={texts.messages} messages={isPartial ? fresh : [...earlier, ...fresh]} />
      </Section>
      {reply.length > 0 && (
        <Section title={texts.reply}>
          <MessageList label={texts.reply} messages={reply} />
        </Section>
      )}
      <Section title={texts.raw}>
        <Json value={{ request, response }} open={1} />
      </Section>
    </>
  );
}
