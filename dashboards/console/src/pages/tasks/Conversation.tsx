import { useEffect, useState } from "react";
import { apiQuery, type Schemas, useQuery } from "@/api";
import { EntityLink, useSearch } from "@/app";
import { useList } from "@/live";
import { texts } from "@/texts/tasks";
import { Badge, Button, Cost, cx, ErrorState, Json, Mark, Skeleton, Time } from "@/ui";
import { LongText } from "@/ui/message-list";
import { waitWord } from "@/ui/waits";
import { type Task, taskMark, taskWord } from "./task";
import { Thread } from "./Thread";
import { outcomeWord, useTurnTexts } from "./use-issue";

const PAGE_TURNS = 20;
const SHOWN_CHARACTERS = 4_000;

const { turns: words } = texts;

const reveal = (element: HTMLElement | null) => element?.scrollIntoView({ block: "nearest" });

/** The turns of a conversation, oldest first, at least as far back as this task. */
export function Conversation({ conversation, taskId, issue }: { conversation: string; taskId: string; issue?: Schemas["Issue"] }) {
  const turns = useList("/api/tasks", { query: { conversation, limit: PAGE_TURNS } });
  const lacksTask = turns.hasMore && !turns.isStuck && turns.rows.every(({ id }) => id > taskId);
  useEffect(() => {
    if (lacksTask && !turns.isLoadingMore) turns.loadMore();
  });
  if (turns.error) return <ErrorState error={turns.error} retry={turns.retry} />;
  if (turns.isLoading || lacksTask) return <Skeleton height={120} />;
  return (
    <div className="flex max-w-3xl flex-col gap-3">
      {turns.hasMore && (
        <Button size="sm" isBusy={turns.isLoadingMore} onClick={turns.loadMore}>
          {words.earlier}
        </Button>
      )}
      <ol aria-label={texts.conversation} className="flex flex-col gap-3">
        {groupsOf(turns.rows).map(({ first, all }) =>
          first.is_replaced ? (
            <Replaced key={first.id} turns={all} taskId={taskId} />
          ) : (
            <Turn key={first.id} turn={first} isCurrent={first.id === taskId} outcome={outcomeWord(first, issue)} />
          ),
        )}
      </ol>
      {turns.news > 0 && (
        <Button size="sm" onClick={turns.showNews}>
          {words.newer}
        </Button>
      )}
    </div>
  );
}

/** The turns, oldest first, with each run of replaced ones as one group. */
function groupsOf(newestFirst: readonly Task[]): { first: Task; all: Task[] }[] {
  const groups: { first: Task; all: Task[] }[] = [];
  for (const turn of [...newestFirst].reverse()) {
    const last = groups.at(-1);
    if (turn.is_replaced && last?.first.is_replaced) last.all.push(turn);
    else groups.push({ first: turn, all: [turn] });
  }
  return groups;
}

/** Turns that the customer no longer sees. They are folded unless this task is one of them. */
function Replaced({ turns, taskId }: { turns: readonly Task[]; taskId: string }) {
  const [isOpen, setIsOpen] = useState(turns.some(({ id }) => id === taskId));
  return (
    <li className="rounded border border-dashed px-3 py-2">
      <details open={isOpen} onToggle={(event) => setIsOpen(event.currentTarget.open)}>
        <summary className="cursor-pointer text-xs text-muted">{words.folded(turns.length)}</summary>
        {isOpen && (
          <ol className="mt-2 flex flex-col gap-3">
            {turns.map((turn) => (
              <Turn key={turn.id} turn={turn} isCurrent={turn.id === taskId} />
            ))}
          </ol>
        )}
      </details>
    </li>
  );
}

function Turn({ turn, isCurrent, outcome }: { turn: Task; isCurrent: boolean; outcome?: string }) {
  const { title, description, summary, ...whole } = { ...turn, ...useTurnTexts(turn) };
  const result = summary ?? whole.result;
  const { call } = useSearch();
  const [showsCalls, setShowsCalls] = useState(isCurrent && call !== undefined);
  const costs = useQuery(apiQuery("/api/tasks/{id}/costs", { path: { id: turn.id } })).data;
  // Clients cut a long message for the title, and put all of it in the description.
  const message = description?.startsWith(title.slice(0, -3)) ? description : [title, description].join("\n").trim();
  return (
    <li
      aria-current={isCurrent}
      ref={isCurrent && call === undefined ? reveal : undefined}
      className={cx("flex flex-col gap-2 rounded border p-3 text-sm", isCurrent && "border-accent")}
    >
      <div className="flex flex-wrap items-center gap-x-3 text-xs text-muted">
        <Mark state={taskMark(turn.status)} label={outcome ?? waitWord(turn) ?? taskWord(turn.status)} />
        {turn.is_replaced && <Badge>{words.replaced}</Badge>}
        <Time at={turn.created_at} className="mr-auto" />
        {!!costs?.total_usd && <Cost usd={costs.total_usd} presumed={costs.presumed_usd} />}
        <Button kind="quiet" size="sm" pressed={showsCalls} onClick={() => setShowsCalls(!showsCalls)}>
          {words.calls}
        </Button>
        {isCurrent ? (
          words.current
        ) : (
          <EntityLink kind="task" id={turn.id} className="text-accent-ink">
            {texts.show}
          </EntityLink>
        )}
      </div>
      <LongText text={message} most={SHOWN_CHARACTERS} className="self-end rounded bg-sunken px-3 py-2" />
      {result != null &&
        (typeof result === "string" ? <LongText isMarkdown text={result} most={SHOWN_CHARACTERS} /> : <Json value={result} open={1} />)}
      {showsCalls && (
        <div className="border-t pt-3">
          <Thread taskId={turn.id} message={message} />
        </div>
      )}
    </li>
  );
}
