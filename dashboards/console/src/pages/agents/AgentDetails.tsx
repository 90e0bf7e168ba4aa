import { Ellipsis } from "lucide-react";
import { useState } from "react";
import { apiQuery, useQuery } from "@/api";
import { Details, type DetailsProps, PageLink, Section, useCommands, useOpen } from "@/app";
import { useFresh } from "@/live";
import { texts } from "@/texts/agents";
import {
  Async,
  Badge,
  Button,
  Callout,
  Count,
  IconButton,
  Json,
  KeyValues,
  Mark,
  Menu,
  Money,
  MoneyBar,
  ShortId,
  taskMark,
  Time,
  Waterfall,
} from "@/ui";
import { RequestSandboxForm } from "@/ui/request-sandbox";
import { SandboxTable } from "@/ui/sandbox-table";
import { AgentKeys } from "./AgentKeys";
import { Success } from "./AgentMonitoringPanel";
import { standing } from "./marks";
import { TaskLimit } from "./TaskLimit";
import type { AgentActivity, AgentDetail } from "./types";
import { useAgentActions } from "./use-agent-actions";

const LANE_HOURS = 24;
/** Of its attempts: the latest, which fit above what follows. */
const MOST_SHOWN = 15;

export default function AgentDetails({ id }: DetailsProps) {
  const agent = useQuery(apiQuery("/api/agents/{id}", { path: { id } }));
  const activity = useQuery(
    apiQuery("/api/agents/activity", { query: { agent_id: id, hours: LANE_HOURS } }),
  );
  // Claims do not change the agent's row.
  useFresh("tasks", () => void activity.refetch());
  const pause = usePause(id);
  const now = activity.data?.items[0];
  return (
    <Details
      query={agent}
      title={(agent) => agent.name}
      mark={(agent) => <StateMark agent={agent} isPaused={pause !== null} />}
      actions={(agent) => <AgentActions agent={agent} isPaused={pause !== null} />}
    >
      {(agent) => (
        <>
          {pause && (
            <Callout tone="person" title={texts.pausedCallout}>
              {pause.reason}
            </Callout>
          )}
          {agent.status === "DEACTIVATED" && (
            <Callout tone="info" title={texts.deactivatedCallout}>
              {texts.deactivatedBody}
            </Callout>
          )}
          {now && <TaskLimit running={now.active_task_count} />}
          <About agent={agent} activity={now} isPaused={pause !== null} />
          <Budgets id={id} />
          <Section
            title={texts.work}
            actions={
              <span className="text-sm">
                <PageLink to="/tasks" search={{ agent_id: id }}>
                  {texts.allTasks}
                </PageLink>
              </span>
            }
          >
            <Async query={activity}>{() => <Work activity={now} />}</Async>
          </Section>
          <Sandboxes id={id} />
          <AgentKeys agent={agent} />
          {agent.detail !== null && agent.detail !== undefined && (
            <Section title={texts.details}>
              <Json value={agent.detail} open={2} />
            </Section>
          )}
        </>
      )}
    </Details>
  );
}

function Sandboxes({ id }: { id: string }) {
  const [isRequesting, setRequesting] = useState(false);
  const request = () => setRequesting(true);
  useCommands([{ title: texts.requestSandbox, needs: "supervisor", run: request }]);
  return (
    <Section
      title={texts.sandboxes}
      actions={
        <span className="flex items-center gap-3 text-sm">
          <PageLink to="/sandboxes" search={{ agent_id: id }}>
            {texts.allSandboxes}
          </PageLink>
          <Button size="sm" needs="supervisor" onClick={request}>
            {texts.requestSandbox}
          </Button>
        </span>
      }
    >
      <SandboxTable query={{ agent_id: id, live: true }} none={texts.noSandboxes} />
      {isRequesting && <RequestSandboxForm agentId={id} onClose={() => setRequesting(false)} />}
    </Section>
  );
}

function StateMark({ agent, isPaused }: { agent: AgentDetail; isPaused: boolean }) {
  const { state, word } = standing({ ...agent, is_paused: isPaused });
  return <Mark state={state} title={word} />;
}

/** The pause in force, if people have paused it. */
function usePause(id: string) {
  const stops = useQuery(apiQuery("/api/stop")).data?.stops ?? [];
  return stops.find((stop) => stop.scope === "agent" && stop.scope_id === id) ?? null;
}

function AgentActions({ agent, isPaused }: { agent: AgentDetail; isPaused: boolean }) {
  const { toggle, power, isBusy } = useAgentActions(agent, isPaused);
  useCommands([
    { title: toggle.label, keys: "p", needs: "supervisor", run: toggle.run },
    { title: power.label, needs: "supervisor", run: power.run },
  ]);
  return (
    <>
      <Button
        size="sm"
        icon={toggle.icon}
        needs="supervisor"
        keys="p"
        blocked={toggle.blocked}
        isBusy={isBusy}
        onClick={toggle.run}
      >
        {toggle.label}
      </Button>
      <Menu
        trigger={<IconButton icon={Ellipsis} size="sm" label={texts.actions} />}
        items={[power]}
      />
    </>
  );
}

interface AboutProps {
  agent: AgentDetail;
  activity: AgentActivity | undefined;
  isPaused: boolean;
}

function About({ agent, activity, isPaused }: AboutProps) {
  const { state, word } = standing({ ...agent, is_paused: isPaused });
  return (
    <KeyValues
      items={[
        [texts.state, <Mark key="state" state={state} label={word} />],
        [texts.seen, <Time key="seen" at={agent.last_heartbeat_at} />],
        [texts.inHand, <Count key="hand" value={(activity ?? agent).active_task_count} />],
        [texts.spentToday, <Money key="cost" usd={activity?.spent_today_usd} />],
        activity && [texts.success, <Success key="success" agent={activity} />],
        agent.capabilities.length > 0 && [
          texts.capabilities,
          <span key="capabilities" className="flex flex-wrap gap-1">
            {agent.capabilities.map((it) => (
              <Badge key={it}>{it}</Badge>
            ))}
          </span>,
        ],
        !!agent.version && [texts.version, agent.version],
        [texts.registered, <Time key="created" at={agent.created_at} />],
        [texts.id, <ShortId key="id" id={agent.id} />],
      ]}
    />
  );
}

function Work({ activity }: { activity: AgentActivity | undefined }) {
  const { open } = useOpen();
  const attempts = activity?.attempts.slice(-MOST_SHOWN) ?? [];
  if (attempts.length === 0) return <p className="text-sm text-muted">{texts.noWork}</p>;
  const spans = attempts.map((it) => ({
    id: `${it.task_id}:${it.attempt}`,
    label: it.title,
    start: it.began_at,
    end: it.ended_at,
    state: it.outcome ? taskMark(it.outcome) : ("working" as const),
  }));
  return <Waterfall label={texts.work} spans={spans} onOpen={(span) => open("task", span.split(":")[0] ?? "")} />;
}

/** Its own limits, when it has any. */
function Budgets({ id }: { id: string }) {
  const budgets = useQuery(apiQuery("/api/budgets", { query: { scope: "agent", scope_id: id } }));
  return budgets.data?.items.map((budget) => (
    <Section key={budget.id} title={texts.budget}>
      <MoneyBar
        label={texts.budget}
        spent={budget.spent_usd}
        held={budget.held_usd}
        limit={budget.budget_usd}
      />
    </Section>
  ));
}
