import { apiQuery, type Schemas, useQuery } from "@/api";
import { Actor, EntityLink, EntityName, PageLink, Section } from "@/app";
import { texts } from "@/texts/inbox";
import { ErrorText, KeyValues, Skeleton } from "@/ui";
import { ExactText } from "@/ui/exact-text";
import { callLimitOf, type InboxItem, itemTitle, matterOf, toolOf } from "@/ui/waiting";
import { isAboutTask, stopOf } from "./matters";
import { MoneyAsked } from "./MoneyAsked";
import { QuestionAsked } from "./QuestionAsked";
import { TaskContent } from "./TaskContent";
import { ToolAsked } from "./ToolAsked";

interface ContentProps {
  item: InboxItem;
  task: Schemas["Task"] | undefined;
  isLoading: boolean;
}

/** What somebody has to know to decide: first what would happen, then where it comes from. */
export function Content({ item, task, isLoading }: ContentProps) {
  const { approval, question } = item;
  const title = isAboutTask(item) && !toolOf(item) ? texts.exactlyTask : texts.task;
  // A question about a tool call shows that call itself.
  const showsRequest = !item.replay_question || (item.replay_question.kind === "repeats" && !toolOf(item));
  return (
    <>
      {question ? (
        <QuestionAsked question={question} known={itemTitle(item)} />
      ) : approval ? (
        showsRequest && <Asked approval={approval} />
      ) : (
        <Trouble item={item} />
      )}
      {task && (
        <TaskContent task={task} title={title} known={itemTitle(item)} isExact={isAboutTask(item)} />
      )}
      {isLoading && <Skeleton height={120} />}
    </>
  );
}

const exactly: Record<string, string> = { grant: texts.exactlyGrant, item: texts.exactlyItem };

function Asked({ approval }: { approval: Schemas["Approval"] }) {
  const tool = toolOf({ approval });
  if (tool) return <ToolAsked approval={approval} {...tool} />;
  const callLimit = callLimitOf({ approval });
  if (callLimit) return <p className="text-base">{texts.atCallLimit(callLimit)} {texts.rejectCancels}</p>;
  return (
    <>
      {approval.subject === "budget" && <MoneyAsked approval={approval} />}
      {approval.subject === "step" && <Step approval={approval} />}
      {approval.action != null && (
        <Section title={exactly[approval.subject] ?? texts.exactly}>
          <ExactText action={approval.action} />
        </Section>
      )}
      {approval.preconditions.length > 0 && (
        <Section title={texts.conditions}>
          <ul className="flex flex-col gap-1">
            {approval.preconditions.map((condition) => (
              <li key={condition} className="font-mono text-xs wrap-anywhere">
                {condition}
              </li>
            ))}
          </ul>
        </Section>
      )}
    </>
  );
}

interface StepAsked {
  step?: string;
  tries?: number;
  last_error?: string;
  question?: string;
}

function Step({ approval }: { approval: Schemas["Approval"] }) {
  const { step, tries = 0, last_error, question } = (approval.detail ?? {}) as StepAsked;
  return (
    <Section title={question ?? texts.step}>
      <KeyValues
        items={[
          !!step && [texts.step, <code className="font-mono text-xs wrap-anywhere">{step}</code>],
          tries > 0 && [texts.tries, texts.triesOf(tries)],
        ]}
      />
      {last_error && <ErrorText error={last_error} />}
    </Section>
  );
}

function Trouble({ item }: { item: InboxItem }) {
  const matter = matterOf(item);
  return (
    <Section title={texts.why} actions={<More item={item} />}>
      {item.why ? <ErrorText error={item.why} /> : <p className="text-muted">–</p>}
      {matter === "run" && <FailedTasks runId={item.id} />}
      {matter === "stop" && <StoppedBy id={item.id} />}
      {matter === "starved" && <p className="text-sm text-muted">{texts.starvedBody}</p>}
    </Section>
  );
}

/** Where more of it is. */
function More({ item }: { item: InboxItem }) {
  const look = "rounded text-xs text-accent-ink hover:underline";
  const matter = matterOf(item);
  const { scope, id } = stopOf(item);
  if (matter === "run" || matter === "schedule") {
    return (
      <EntityLink kind={matter} id={item.id} className={look}>
        {matter === "run" ? texts.run : texts.schedule}
      </EntityLink>
    );
  }
  if (matter === "stop" && id) {
    return (
      <EntityLink kind={scope} id={id} className={look}>
        {texts.openPaused}
      </EntityLink>
    );
  }
  if (matter === "starved") {
    return (
      <PageLink to="/agents" className={look}>
        {texts.agents}
      </PageLink>
    );
  }
  return null;
}

function FailedTasks({ runId }: { runId: string }) {
  const query = { workflow_run_id: runId, status: "FAILED", limit: 20 } as const;
  const failed = useQuery(apiQuery("/api/tasks", { query })).data?.items ?? [];
  if (failed.length === 0) return null;
  return (
    <ul className="flex flex-col divide-y rounded border" aria-label={texts.runTasks}>
      {failed.map((task) => (
        <li key={task.id} className="flex min-w-0 flex-col px-3 py-2 text-sm">
          <EntityLink kind="task" id={task.id} className="font-medium">
            {task.title}
          </EntityLink>
          {task.last_error && <ErrorText isFolded error={task.last_error} />}
        </li>
      ))}
    </ul>
  );
}

function StoppedBy({ id }: { id: string }) {
  const stop = useQuery(apiQuery("/api/stop")).data?.stops.find((it) => it.id === id);
  if (!stop) return null;
  const { scope, scope_id: paused } = stop;
  return (
    <KeyValues
      items={[
        !!paused && [texts.paused, <EntityName kind={scope} id={paused} />],
        [texts.stoppedBy, <Actor who={stop.stopped_by} />],
      ]}
    />
  );
}
