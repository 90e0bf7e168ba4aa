import { apiQuery, type Schemas, useQuery } from "@/api";
import { EntityLink, PageLink } from "@/app";
import { useLive } from "@/live";
import { texts } from "@/texts/tasks";
import { Callout, Duration, formatExactTime, Mark, Skeleton, taskMark, Time, Tooltip } from "@/ui";
import { isFinished, type Task } from "./task";

const POLL_MS = 5_000;

/** What a task waits for, since when, and who can move it on. */
export function WhyNotDone({ task }: { task: Task }) {
  const isOver = isFinished(task.status) && task.status !== "FAILED";
  const why = useQuery({
    ...apiQuery("/api/tasks/{id}/why", { path: { id: task.id } }),
    enabled: !isOver,
    // A key's holders change without any change to this task.
    refetchInterval: !!task.concurrency_key && !isFinished(task.status) && POLL_MS,
  });
  // A task does not change while its agent waits in place for an approval.
  const reload = () => void why.refetch();
  useLive(isOver ? null : "approvals", ({ row }) => row.subject_id === task.id && reload(), reload);
  if (isOver) return null;
  if (why.data === undefined) return why.isError ? null : <Skeleton height={88} />;
  const { since, until, starved_since: starved, approval_id: approval, concurrency } = why.data;
  // The line above already says when.
  const movers = why.data.movers.filter(({ kind }) => kind !== "time");
  // While the task waits for a slot, the holders are its movers.
  const holders = concurrency && !concurrency.waiting && !task.conversation ? concurrency.holders : [];
  return (
    <section aria-label={texts.why} className="flex flex-col gap-2 rounded border bg-surface p-3 text-sm">
      <Mark state={taskMark(task.status)} label={<h2 className="font-medium">{texts.why}</h2>} />
      {/* A traceback in it is shown with its attempt. */}
      <p className="break-words">{why.data.why.split("\n")[0]}</p>
      <p className="flex flex-wrap gap-x-3 text-xs text-muted">
        {since && (
          <Tooltip text={formatExactTime(since)}>
            <span>
              {texts.since} <Duration from={since} />
            </span>
          </Tooltip>
        )}
        {until && (
          <span>
            {untilLabel(task)} <Time at={until} />
          </span>
        )}
        {starved && (
          <span className="text-person">
            {texts.starved} <Duration from={starved} />
          </span>
        )}
      </p>
      {movers.length > 0 && task.waits_for !== "question" && (
        <div className="flex flex-wrap items-center gap-x-3 gap-y-1 border-t pt-2 text-xs">
          <span className="text-muted">{texts.moves}</span>
          {movers.map((mover, at) => (
            <MoverName key={at} mover={mover} />
          ))}
        </div>
      )}
      {(approval || task.waits_for === "question") && <InboxLink taskId={task.id} approvalId={approval} />}
      {holders.length > 0 && (
        <div className="flex flex-wrap items-center gap-x-3 gap-y-1 border-t pt-2 text-xs">
          <span className="text-muted">{texts.holders}</span>
          {holders.map(({ id, name }) => (
            <EntityLink key={id} kind="task" id={id} className="max-w-60">
              {name}
            </EntityLink>
          ))}
        </div>
      )}
    </section>
  );
}

/** Leads to the task's open question, or else to its approval. */
function InboxLink({ taskId, approvalId }: { taskId: string; approvalId: string | null }) {
  const output = apiQuery("/api/tasks/{id}/output", { path: { id: taskId } });
  const { data, isPending } = useQuery({ ...output, queryKey: [...output.queryKey, approvalId], gcTime: 0 });
  const question = data?.question;
  const item = question?.id ?? approvalId;
  if (isPending || !item) return null;
  const asked = question?.kind === "approval" ? texts.needsConfirmation : texts.needsAnswer;
  return (
    <Callout tone="person" title={question ? asked : texts.needsDecision}>
      {question && <p className="line-clamp-4 wrap-anywhere">{question.text}</p>}
      <PageLink to="/inbox" search={{ item }} className="rounded text-accent-ink underline">
        {texts.decide}
      </PageLink>
    </Callout>
  );
}

function untilLabel({ status, retry_count }: Task): string {
  if (status === "SCHEDULED") return retry_count > 0 ? texts.nextRetry : texts.starts;
  return status === "IN_PROGRESS" ? texts.leaseExpires : texts.until;
}

function MoverName({ mover: { kind, id, name, key } }: { mover: Schemas["Mover"] }) {
  if (id && (kind === "agent" || kind === "task")) {
    return (
      <EntityLink kind={kind} id={id} className="max-w-60">
        {name}
      </EntityLink>
    );
  }
  const words: Record<string, string | undefined> = texts.movers;
  const word = words[kind] ?? kind;
  return (
    <span>
      {word}
      {name && ` ${name}`}
      {key && ` ${key}`}
    </span>
  );
}
