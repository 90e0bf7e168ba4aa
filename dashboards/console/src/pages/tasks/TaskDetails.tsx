import { apiQuery, useMe, useQuery } from "@/api";
import { Details, type DetailsProps, EntityLink, EntityName, Section } from "@/app";
import { texts as issues } from "@/texts/issues";
import { texts as proposals } from "@/texts/proposals";
import { texts } from "@/texts/tasks";
import { Badge, Callout, Code, Cost, Json, KeyValues, Mark, Money, ShortId, Tabs, Time } from "@/ui";
import { CustomerLink } from "@/ui/customer-link";
import { isAssignment } from "@/ui/is-assignment";
import { Activity } from "./Activity";
import { AssignmentLink } from "./assignment/AssignmentLink";
import { Conversation } from "./Conversation";
import { Costs } from "./Costs";
import { Data } from "./Data";
import { Errors } from "./Errors";
import { Files } from "./Files";
import { History } from "./History";
import { Issue, Proposal } from "./Issue";
import { Logs } from "./Logs";
import { Messages } from "./Messages";
import { Output } from "./Output";
import { PullRequest } from "./PullRequest";
import { Sandboxes } from "./Sandboxes";
import { resumptions, type Task, taskMark, taskWord } from "./task";
import { TaskActions } from "./TaskActions";
import { PriorityBadge, TaskMarks } from "./TaskMarks";
import { Thread } from "./Thread";
import { Timeline } from "./Timeline";
import { UnrecordedTools } from "./UnrecordedTools";
import { isIssueTurn, outcomeWord, useIssue, useTurnTexts } from "./use-issue";
import { WhyNotDone } from "./WhyNotDone";
import { FileWarnings, Workspaces } from "./Workspaces";

/** All of a task: where it stands and why, its time, its data, its money. */
export default function TaskDetails({ id }: DetailsProps) {
  const task = useQuery(apiQuery("/api/tasks/{id}", { path: { id } }));
  return (
    <Details<Task>
      query={task}
      title={({ title }) => title}
      mark={(found) => <Status isMark task={found} />}
      subtitle={(found) => (
        <>
          <Status task={found} />
          <ShortId id={found.id} />
          <PriorityBadge task={found} />
          <TaskMarks task={found} />
          {found.is_replaced && <Badge>{texts.turns.replaced}</Badge>}
          <Time at={found.created_at} />
          {found.conversation && found.customer && (
            <span className="flex gap-1">
              <span>{texts.customer}</span>
              <CustomerLink customer={found.customer} />
            </span>
          )}
        </>
      )}
      actions={(found) => <TaskActions task={found} />}
    >
      {(found) => (
        <>
          <AssignmentLink task={found} />
          <WhyNotDone task={found} />
          <Errors task={found} />
          <Body task={found} />
        </>
      )}
    </Details>
  );
}

function Status({ task, isMark = false }: { task: Task; isMark?: boolean }) {
  const word = outcomeWord(task, useIssue(task).issue) ?? taskWord(task.status);
  return isMark ? <Mark state={taskMark(task.status)} title={word} /> : <span>{word}</span>;
}

/** An issue's turn has its tabs first, so that the activity is on the first screen. */
function Body({ task }: { task: Task }) {
  const isIssue = isIssueTurn(task);
  const warnings = (
    <>
      <UnrecordedTools taskId={task.id} />
      <FileWarnings taskId={task.id} />
      {task.trust === "external" && <Callout tone="person" title={texts.marks.external} />}
    </>
  );
  return task.conversation || isIssue ? (
    <>
      {!isIssue && warnings}
      <div>
        <TaskTabs task={task} />
      </div>
      <Issue task={task} />
      {isIssue && warnings}
      <About task={task} />
    </>
  ) : (
    <>
      {warnings}
      {task.description && <p className="max-w-prose text-base break-words whitespace-pre-wrap">{task.description}</p>}
      <About task={task} />
      <TaskTabs task={task} />
    </>
  );
}

function About({ task }: { task: Task }) {
  return (
    <>
      <Facts task={task} />
      <Files task={task} />
      <Workspaces task={task} />
      <PullRequest task={task} />
      <Sandboxes taskId={task.id} />
    </>
  );
}

/** An issue's turn opens with its activity, another turn with its conversation, and any other task with its timeline. */
function TaskTabs({ task }: { task: Task }) {
  const { id, conversation } = task;
  const { issue, turn } = useIssue(task);
  const { proposal_id: proposalId, proposal_state: state } = turn ?? {};
  const whole = { ...task, result: useTurnTexts(task)?.result ?? task.result };
  const readsPrompts = useMe()?.reads_prompts !== false;
  const activity = { id: "activity", label: issues.activity.title, content: <Activity key={id} task={task} /> };
  const proposal = proposalId
    ? [{ id: "proposal", label: proposals.title, content: <Proposal key={proposalId} id={proposalId} state={state ?? undefined} /> }]
    : [];
  const timeline = { id: "timeline", label: texts.tabs.timeline, content: <Progress key={id} task={whole} /> };
  const thread = {
    id: "conversation",
    label: texts.conversation,
    content: conversation ? <Conversation key={id} conversation={conversation} taskId={id} issue={issue} /> : <Thread key={id} taskId={id} />,
  };
  const ofWork = [
    ...(isIssueTurn(task) && readsPrompts ? [activity] : []),
    ...(conversation ? [thread, ...proposal, timeline] : [timeline, thread]),
    { id: "output", label: texts.tabs.output, content: <Output key={id} task={task} /> },
    { id: "logs", label: texts.tabs.logs, content: <Logs key={id} task={task} /> },
  ];
  return (
    <Tabs
      param="task"
      tabs={[
        ...(isAssignment(task) ? [timeline] : ofWork),
        { id: "data", label: texts.tabs.data, content: <Data task={whole} /> },
        { id: "messages", label: texts.tabs.messages, content: <Messages taskId={id} /> },
        { id: "costs", label: texts.tabs.costs, content: <Costs taskId={id} /> },
        { id: "history", label: texts.tabs.history, content: <History taskId={id} /> },
      ]}
    />
  );
}

/** The result, once there is one, and the timeline. */
function Progress({ task: { id, result, replay_of } }: { task: Task }) {
  return (
    <div className="flex flex-col gap-5">
      {result != null && (
        <Section title={texts.result}>
          {typeof result === "string" ? <Code wraps text={result} /> : <Json value={result} open={1} />}
        </Section>
      )}
      <Timeline taskId={id} hasOriginal={replay_of !== null} />
    </div>
  );
}

function RunName({ id }: { id: string }) {
  const run = useQuery(apiQuery("/api/workflow-runs/{id}", { path: { id } })).data;
  return run?.workflow ?? <EntityName kind="run" id={id} />;
}

function TaskName({ id }: { id: string }) {
  const task = useQuery(apiQuery("/api/tasks/{id}", { path: { id } })).data;
  return task?.title ?? <EntityName kind="task" id={id} />;
}

function Facts({ task }: { task: Task }) {
  const costs = useQuery(apiQuery("/api/tasks/{id}/costs", { path: { id: task.id } })).data;
  const timeline = useQuery(apiQuery("/api/tasks/{id}/timeline", { path: { id: task.id } })).data;
  // devart sets the key of a conversation's turn.
  const ownKey = !task.conversation && task.concurrency_key;
  return (
    <KeyValues
      items={[
        !task.conversation && task.customer && [texts.customer, <CustomerLink key="" customer={task.customer} />],
        task.conversation && [texts.conversation, task.conversation],
        task.agent_id && [texts.agent, <EntityLink key="" kind="agent" id={task.agent_id} />],
        task.service_id && [texts.service, <EntityLink key="" kind="service" id={task.service_id} />],
        task.workflow_run_id && [
          texts.run,
          <EntityLink key="" kind="run" id={task.workflow_run_id}>
            <RunName id={task.workflow_run_id} />
          </EntityLink>,
        ],
        task.parent_task_id && [
          texts.parent,
          <EntityLink key="" kind="task" id={task.parent_task_id}>
            <TaskName id={task.parent_task_id} />
          </EntityLink>,
        ],
        task.replay_of && [
          texts.original,
          <EntityLink key="" kind="task" id={task.replay_of}>
            <TaskName id={task.replay_of} />
          </EntityLink>,
        ],
        !!costs?.total_usd && [texts.cost, <Cost key="" usd={costs.total_usd} presumed={costs.presumed_usd} />],
        task.attempt > 0 && [texts.attempts, texts.attemptsOf(task.attempt, resumptions(timeline?.phases ?? []))],
        task.attempt > 0 && [texts.retriesUsed, texts.retriesOf(task.retry_count, task.max_retries)],
        task.estimated_cost_usd !== null && [
          texts.estimate,
          <Money key="" usd={task.estimated_cost_usd} />,
        ],
        task.required_capabilities.length > 0 && !isAssignment(task) && [
          texts.capabilities,
          <span key="" className="flex flex-wrap gap-1">
            {task.required_capabilities.map((name) => (
              <Badge key={name}>{name}</Badge>
            ))}
          </span>,
        ],
        task.repository && [texts.repository, task.repository],
        ownKey && [texts.concurrencyKey, ownKey],
        ownKey && [texts.concurrencyLimit, task.concurrency_limit],
      ]}
    />
  );
}
