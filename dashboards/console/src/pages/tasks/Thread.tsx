import { useQueries } from "@tanstack/react-query";
import { useMemo, useState } from "react";
import { apiQuery, type Schemas, useMe, useQuery } from "@/api";
import { useSearch } from "@/app";
import { texts } from "@/texts/tasks";
import { Button, ErrorState, Money, Skeleton } from "@/ui";
import type { ModelCall } from "@/ui/model-call";
import { RecordedTool, ThreadTurn } from "./ThreadTurn";
import { attachRecords, distinctTools, turnsOf, withoutReplays } from "./turns";
import { useCalls } from "./use-calls";

/** Each request has the whole history, so only this many are loaded at a time. */
const PAGE_CALLS = 20;

const { thread: words } = texts;

/** A task's messages, tool calls and results in one thread. With a turn's `message`, without the earlier turns. */
export function Thread({ taskId, message }: { taskId: string; message?: string }) {
  const timeline = useQuery(apiQuery("/api/tasks/{id}/timeline", { path: { id: taskId } }));
  const all = useCalls(taskId, timeline.data?.phases.at(-1));
  const calls = useMemo(() => withoutReplays(all.calls ?? []), [all.calls]);
  const tools = useMemo(() => distinctTools(all.tools ?? []), [all.tools]);
  const { call: linked } = useSearch();
  const isRestricted = useMe()?.reads_prompts === false;
  const failed = timeline.isLoadingError ? timeline : all.failed;
  if (failed) return <ErrorState error={failed.error} retry={() => void failed.refetch()} />;
  if (!all.calls || !all.tools) return <Skeleton height={120} />;
  if (calls.length + tools.length === 0) return <p className="text-sm text-muted">{isRestricted ? words.restricted : words.none}</p>;
  const focus = calls.findIndex(({ id, replay_of }) => (replay_of ?? id) === linked);
  return (
    <div className="flex max-w-3xl flex-col gap-3">
      <p className="flex justify-between gap-3 text-xs text-muted">
        {words.summary(calls.length, all.calls.length - calls.length)}
        <Money usd={[...calls, ...tools].reduce((sum, { cost_usd }) => sum + (cost_usd ?? 0), 0)} />
      </p>
      {isRestricted && <p className="text-sm text-muted">{words.restricted}</p>}
      {all.hasEarlier && (
        <Button size="sm" isBusy={all.isReloading} onClick={all.loadEarlier}>
          {texts.earlierCalls}
        </Button>
      )}
      <Turns key={focus} calls={calls} tools={tools} focus={focus} message={message} />
    </div>
  );
}

interface TurnsProps {
  calls: readonly ModelCall[];
  tools: readonly Schemas["ToolCall"][];
  /** The index of the call that a link led to, or -1. */
  focus: number;
  message: string | undefined;
}

function Turns({ calls, tools, focus, message }: TurnsProps) {
  const start = focus < PAGE_CALLS ? 0 : focus - PAGE_CALLS / 2;
  const [{ from, to }, setRange] = useState({ from: start, to: start + PAGE_CALLS });
  // The call before the range tells what is new in it, and the one after it has the last tool results.
  const first = Math.max(from - 1, 0);
  const { bodies, failed } = useQueries({
    queries: calls.slice(first, to + 1).map(({ id, outcome }) => {
      const query = apiQuery("/api/model-calls/{id}", { path: { id } });
      return { ...query, queryKey: [...query.queryKey, outcome], refetchOnWindowFocus: false };
    }),
    combine: (results) => ({ bodies: results.map((it) => it.data), failed: results.find((it) => it.isLoadingError) }),
  });
  const rows = useMemo(() => {
    const timeOf = (index: number) => Date.parse(calls[index]?.created_at ?? "") || Infinity;
    const turns = turnsOf(bodies.map((it) => it ?? {}), message).map((turn, n) => ({ ...turn, at: timeOf(first + n) }));
    const [since, until] = [from === 0 ? 0 : timeOf(from), timeOf(to)];
    const inRange = tools.filter(({ created_at }) => Date.parse(created_at) >= since && Date.parse(created_at) < until);
    const others = attachRecords(turns, inRange);
    return [
      ...turns.flatMap((turn, n) => {
        const [call, index] = [bodies[n], first + n];
        if (index < from || index >= to) return [];
        const view = call ? <ThreadTurn call={call} turn={turn} isFocus={index === focus} /> : <Skeleton height={64} />;
        return [{ id: calls[index]?.id, at: turn.at, view }];
      }),
      ...others.map((call) => ({ id: call.id, at: Date.parse(call.created_at), view: <RecordedTool call={call} /> })),
    ].sort((one, other) => one.at - other.at);
  }, [bodies, calls, tools, first, from, to, focus, message]);
  // Turns shrink as earlier ones arrive, so the first page appears at once.
  const [isReady, setReady] = useState(false);
  if (!isReady && bodies.every(Boolean)) setReady(true);
  if (failed) return <ErrorState error={failed.error} retry={() => void failed.refetch()} />;
  if (!isReady) return <Skeleton height={120} />;
  return (
    <>
      {from > 0 && (
        <Button size="sm" onClick={() => setRange({ from: Math.max(from - PAGE_CALLS, 0), to })}>
          {words.earlier(from)}
        </Button>
      )}
      <ol aria-label={words.label} className="flex flex-col gap-3 text-sm">
        {rows.map(({ id, view }) => (
          <li key={id} className="flex flex-col gap-3">
            {view}
          </li>
        ))}
      </ol>
      {to < calls.length && (
        <div className="flex gap-2">
          <Button size="sm" className="grow" onClick={() => setRange({ from, to: to + PAGE_CALLS })}>
            {words.later(calls.length - to)}
          </Button>
          <Button size="sm" onClick={() => setRange({ from: calls.length - PAGE_CALLS, to: calls.length + PAGE_CALLS })}>
            {words.end}
          </Button>
        </div>
      )}
    </>
  );
}
