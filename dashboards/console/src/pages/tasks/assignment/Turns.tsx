import { apiQuery, useMe, useQuery } from "@/api";
import { EntityLink } from "@/app";
import { texts } from "@/texts/assignments";
import { texts as proposals } from "@/texts/proposals";
import { Badge, ErrorText, Mark, Money, taskMark, taskWord, Time } from "@/ui";
import { LongText } from "@/ui/message-list";
import { Activity } from "../Activity";
import { isFinished } from "../task";
import { WhyNotDone } from "../WhyNotDone";
import { type Assignment, currentTurn, type Turn } from "./assignment";

const card = "flex min-w-0 flex-col gap-2 rounded border p-3";

/** The whole conversation, oldest first. The prompt is the message of the assignment's first turn. */
export function Turns({ assignment }: { assignment: Assignment }) {
  const { id, prompt, status, turns } = assignment;
  const current = currentTurn(assignment);
  const first = turns.find((it) => it.assignment_id === id);
  return (
    <ol aria-label={texts.conversation} className="flex flex-col gap-3 text-sm">
      {turns.map((turn) => (
        <li key={turn.task_id} className={card}>
          <Head turn={turn} cause={turn === first ? texts.prompt : (texts.causes[turn.kind] ?? turn.kind)} shownId={id} />
          {turn.message && <Message text={turn.message} />}
          {turn.reply && <LongText isMarkdown text={turn.reply} />}
          {turn.error && turn.status !== "DONE" && turn.proposal_state !== "returned" && <ErrorText isFolded error={turn.error} />}
          {turn === current && turn.proposal_state !== "pending" && <Progress taskId={turn.task_id} />}
        </li>
      ))}
      {!first && (
        <li className={card}>
          <span className="text-xs text-muted">{texts.prompt}</span>
          {prompt && <Message text={prompt} />}
          {!isFinished(status) && <Progress taskId={id} />}
        </li>
      )}
    </ol>
  );
}

function Head({ turn, cause, shownId }: { turn: Turn; cause: string; shownId: string }) {
  const { status, proposal_state: proposal, assignment_id: owner } = turn;
  const word = (proposal && proposal !== "withdrawn" && status !== "FAILED" && proposals.states[proposal]) || taskWord(status);
  return (
    <div className="flex flex-wrap items-center gap-x-3 gap-y-1 text-xs text-muted">
      <Mark state={taskMark(status)} label={word} />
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

/** The agent's activity, or what the task waits for. */
function Progress({ taskId }: { taskId: string }) {
  const task = useQuery(apiQuery("/api/tasks/{id}", { path: { id: taskId } })).data;
  const readsPrompts = useMe()?.reads_prompts !== false;
  if (!task) return null;
  if (task.status !== "IN_PROGRESS") return <WhyNotDone task={task} />;
  return readsPrompts && <Activity key={task.id} task={task} />;
}
