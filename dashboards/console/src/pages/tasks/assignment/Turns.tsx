import { apiQuery, useMe, useQuery } from "@/api";
import { EntityLink } from "@/app";
import { texts } from "@/texts/assignments";
import { texts as issues } from "@/texts/issues";
import { texts as proposals } from "@/texts/proposals";
import { texts as tasks } from "@/texts/tasks";
import { Badge, cx, ErrorText, Mark, Money, Tabs, taskMark, taskWord, Time } from "@/ui";
import { issueMark } from "@/ui/issue-state";
import { LongText } from "@/ui/message-list";
import { Activity } from "../Activity";
import { Logs } from "../Logs";
import { isFinished } from "../task";
import { WhyNotDone } from "../WhyNotDone";
import { type Assignment, currentTurn, type Turn } from "./assignment";

const card = "flex min-w-0 flex-col gap-2 rounded border p-3";

/** The whole conversation, oldest first. The prompt is the message of the assignment's first turn. */
export function Turns({ assignment }: { assignment: Assignment }) {
  const { id, prompt, status, shown_state, turns } = assignment;
  const current = currentTurn(assignment);
  const firstOf = (owner: string | null) => turns.find((it) => owner && it.assignment_id === owner);
  return (
    <ol aria-label={texts.conversation} className="flex flex-col gap-3 text-sm">
      {turns.map((turn) => (
        <li key={turn.task_id} className={card}>
          <Head turn={turn} cause={turn === firstOf(turn.assignment_id) ? texts.prompt : (texts.causes[turn.kind] ?? turn.kind)} shownId={id} waitsForBudget={turn === current && shown_state === "needs_budget"} />
          {turn.message && <Message text={turn.message} />}
          {turn.reply && <LongText isMarkdown text={turn.reply} />}
          {turn.error && turn.proposal_state !== "returned" && (
            <div className={cx("border-l-2 pl-3", turn.status === "FAILED" ? "border-failed" : "text-muted")}>
              <ErrorText isFolded error={turn.error} />
            </div>
          )}
          {turn === current && turn.proposal_state !== "pending" && <Progress taskId={turn.task_id} />}
        </li>
      ))}
      {!firstOf(id) && (
        <li className={card}>
          <span className="text-xs text-muted">{texts.prompt}</span>
          {prompt && <Message text={prompt} />}
          {!isFinished(status) && <Progress taskId={id} />}
        </li>
      )}
    </ol>
  );
}

function Head({ turn, cause, shownId, waitsForBudget }: { turn: Turn; cause: string; shownId: string; waitsForBudget: boolean }) {
  const { status, proposal_state: proposal, assignment_id: owner } = turn;
  const word = (proposal && proposal !== "withdrawn" && status !== "FAILED" && proposals.states[proposal]) || taskWord(status);
  return (
    <div className="flex flex-wrap items-center gap-x-3 gap-y-1 text-xs text-muted">
      <Mark state={taskMark(status)} label={waitsForBudget ? issueMark("needs_budget").label : word} />
      <span className="min-w-0 truncate">{[cause, turn.sender].filter(Boolean).join(" · ")}</span>
      {owner && owner !== shownId && <Badge>{owner < shownId ? texts.earlier : texts.later}</Badge>}
      <Time at={turn.created_at} className="mr-auto" />
      {!!turn.cost_usd && <Money usd={turn.cost_usd} />}
      <EntityLink kind="task" id={turn.task_id} className="text-accent-ink">
        {texts.openTurn}
      </EntityLink>
    </div>
  );
}

function Message({ text }: { text: string }) {
  return <LongText text={text} className="rounded bg-sunken px-3 py-2" />;
}

/** The agent's activity and the runner's log, or what the task waits for. */
function Progress({ taskId }: { taskId: string }) {
  const task = useQuery(apiQuery("/api/tasks/{id}", { path: { id: taskId } })).data;
  const readsPrompts = useMe()?.reads_prompts !== false;
  if (!task) return null;
  if (task.status !== "IN_PROGRESS") return <WhyNotDone task={task} />;
  const activity = { id: "activity", label: issues.activity.title, content: <Activity key={taskId} task={task} /> };
  const logs = { id: "logs", label: tasks.tabs.logs, content: <Logs key={taskId} task={task} /> };
  return readsPrompts && <Tabs param="turn" tabs={[activity, logs]} />;
}
