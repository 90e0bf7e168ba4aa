import { useCan } from "@/api";
import { config, PageLink } from "@/app";
import { texts } from "@/texts/health";
import { Async, Callout, Code, Count, devartCommand, formatDuration, Mark, Skeleton, Stat } from "@/ui";
import { Gateways } from "./Gateways";
import { bridgeState, type Health, logOf, sidecarsOf, standsStill, totalsOf } from "./health";
import { Outbox } from "./Outbox";
import { Sidecars } from "./Sidecars";
import { useHealth } from "./use-health";

/** Whether the parts work: first what does not. */
export function Parts() {
  const health = useHealth();
  return (
    <Async query={health} skeleton={<Loading />}>
      {(health) => (
        <div className="flex flex-col gap-4 pb-6">
          <Troubles health={health} />
          <Figures health={health} />
          <Gateways gateways={health.gateways} />
          <Sidecars bridges={sidecarsOf(health)} />
          <Outbox topics={health.outbox} />
        </div>
      )}
    </Async>
  );
}

function Loading() {
  return (
    <div className="flex flex-col gap-4">
      <Skeleton height={40} />
      <Skeleton height={88} />
      <Skeleton height={180} />
    </div>
  );
}

function Troubles({ health }: { health: Health }) {
  const isAdmin = useCan()("installation");
  const down = health.bridges.filter((it) => bridgeState(it) === "failed");
  const impaired = sidecarsOf(health).filter((it) => bridgeState(it) === "person");
  const { buried } = totalsOf(health);
  const lacksGateway = health.needs_gateway && health.gateways.length === 0;
  if (!standsStill(health) && !lacksGateway && down.length + impaired.length === 0 && buried === 0) {
    return (
      <p className="flex flex-wrap items-center gap-x-2 text-sm">
        <Mark state="done" label={texts.fine} />
        <span className="text-muted">{texts.fineBody}</span>
      </p>
    );
  }
  return (
    <div className="flex flex-col gap-2">
      {standsStill(health) && (
        <Callout tone="failed" title={texts.standsStill}>
          {texts.standsStillBody}
        </Callout>
      )}
      {lacksGateway && (
        <Callout tone="failed" title={texts.gatewayDown}>
          {texts.gatewayDownBody}
        </Callout>
      )}
      {down.map((bridge) => (
        <Callout key={bridge.name} tone="failed" title={texts.isDown(bridge.name)}>
          <p className="not-last:mb-2">{texts.isDownBody}</p>
          {config().is_clone && <Code text={devartCommand("logs", logOf(bridge))} />}
        </Callout>
      ))}
      {impaired.map(({ name, problem }) => (
        <Callout key={name} tone="person" title={texts.noSandboxes}>
          {problem}
        </Callout>
      ))}
      {buried > 0 && (
        <Callout
          tone="person"
          title={texts.hasBuried(texts.messages(buried))}
          action={
            isAdmin && (
              <PageLink to="/health" search={{ tab: "dead" }}>
                {texts.look}
              </PageLink>
            )
          }
        >
          {texts.hasBuriedBody}
        </Callout>
      )}
    </div>
  );
}

function Figures({ health }: { health: Health }) {
  const { seconds_since_success: seconds, put_off } = health.maintenance;
  const { underway, buried } = totalsOf(health);
  return (
    <div className="grid grid-cols-2 gap-4 lg:grid-cols-4">
      <Stat
        label={texts.periodic}
        value={texts.ago(formatDuration(seconds * 1000))}
        detail={texts.periodicHint}
        {...(standsStill(health) && { tone: "failed" })}
      />
      <Stat
        label={texts.putOff}
        value={<Count value={put_off} />}
        detail={texts.putOffHint}
        {...(put_off > 0 && { tone: "person" })}
      />
      <Stat
        label={texts.onTheirWay}
        value={<Count value={underway} />}
        detail={texts.onTheirWayHint}
      />
      <Stat
        label={texts.givenUp}
        value={<Count value={buried} />}
        detail={texts.givenUpHint}
        {...(buried > 0 && { tone: "failed" })}
      />
    </div>
  );
}
