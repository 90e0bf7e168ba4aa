import { Ellipsis } from "lucide-react";
import { useIsBudgetHidden } from "@/api";
import { Details, type DetailsProps, EntityLink, PageLink, Section, useCommands } from "@/app";
import { texts } from "@/texts/services";
import {
  Button,
  Callout,
  IconButton,
  KeyValues,
  Mark,
  Menu,
  Money,
  MoneyBar,
  ShortId,
  Time,
} from "@/ui";
import { isPutOff, standing } from "./marks";
import { NextWindow } from "./NextWindow";
import { PriceList } from "./PriceList";
import { usePauses, useService } from "./queries";
import type { ServiceStatus, Stop } from "./types";
import { useServiceActions } from "./use-service-actions";

export default function ServiceDetails({ id }: DetailsProps) {
  const service = useService(id);
  const isHidden = useIsBudgetHidden();
  const pause = usePauses().get(id);
  return (
    <Details
      query={service}
      title={(service) => service.name}
      mark={(service) => <StateMark service={service} isPaused={pause !== undefined} />}
      subtitle={(service) => service.description}
      actions={(service) => <ServiceActions service={service} isPaused={pause !== undefined} />}
    >
      {(service) => (
        <>
          <Troubles service={service} pause={pause} />
          <Section title={texts.budget} actions={<LedgerLink id={id} />}>
            <MoneyBar
              label={texts.budgetOf(service.name)}
              spent={service.spent_usd}
              held={service.held_usd}
              limit={service.budget_usd}
              isLimitHidden={isHidden(service)}
              isOut={service.status === "SUSPENDED"}
            />
          </Section>
          <About service={service} isPaused={pause !== undefined} />
          <PriceList service={service} />
        </>
      )}
    </Details>
  );
}

function StateMark({ service, isPaused }: { service: ServiceStatus; isPaused: boolean }) {
  const { state, word } = standing(service, isPaused);
  return <Mark state={state} title={word} />;
}

function LedgerLink({ id }: { id: string }) {
  return (
    <span className="text-sm">
      <PageLink to="/costs" search={{ tab: "ledger", service_id: id }}>
        {texts.ledger}
      </PageLink>
    </span>
  );
}

function ServiceActions({ service, isPaused }: { service: ServiceStatus; isPaused: boolean }) {
  const { raise, items, isBusy, dialog } = useServiceActions(service, isPaused);
  const keys: Record<string, string> = { [raise.label]: "r", [items[1]?.label ?? ""]: "p" };
  useCommands(
    items.map(
      (item) =>
        !item.blocked && {
          title: item.label,
          run: item.run,
          ...(keys[item.label] && { keys: keys[item.label] }),
          ...(item.needs && { needs: item.needs }),
        },
    ),
  );
  return (
    <>
      <Button
        size="sm"
        keys="r"
        icon={raise.icon}
        needs="supervisor"
        blocked={raise.blocked}
        isBusy={isBusy}
        onClick={raise.run}
      >
        {raise.label}
      </Button>
      <Menu
        trigger={<IconButton icon={Ellipsis} size="sm" label={texts.actions(service.name)} />}
        items={items.slice(1)}
      />
      {dialog}
    </>
  );
}

/** Why it is not in service, most serious first. */
function Troubles({ service, pause }: { service: ServiceStatus; pause: Stop | undefined }) {
  return (
    <>
      {service.status === "SUSPENDED" && (
        <Callout tone="failed" title={texts.statuses.SUSPENDED}>
          {texts.suspended}
        </Callout>
      )}
      {pause && (
        <Callout tone="person" title={texts.paused}>
          {pause.reason}
        </Callout>
      )}
      {isPutOff(service) && (
        <Callout
          tone="info"
          title={
            <>
              {texts.backAt} <Time at={service.deferred_until} />
            </>
          }
        >
          {service.deferred_reason}
        </Callout>
      )}
    </>
  );
}

function About({ service, isPaused }: { service: ServiceStatus; isPaused: boolean }) {
  const { state, word } = standing(service, isPaused);
  return (
    <KeyValues
      items={[
        [texts.state, <Mark key="state" state={state} label={word} />],
        [texts.resets, <Resets key="resets" service={service} />],
        [texts.substitute, <Substitute key="substitute" service={service} />],
        [texts.limit, service.hard_limit ? texts.hard : texts.soft],
        [texts.alerts, service.alert_thresholds.map((it) => `${it} %`).join(", ") || "–"],
        service.estimate_floor_usd !== null && [
          texts.floor,
          <Money key="floor" usd={service.estimate_floor_usd} />,
        ],
        [texts.created, <Time key="created" at={service.created_at} />],
        [texts.id, <ShortId key="id" id={service.id} />],
      ]}
    />
  );
}

function Resets({ service }: { service: ServiceStatus }) {
  if (!service.window_end) return texts.periods.none;
  return (
    <span>
      {texts.periods[service.period]}. <NextWindow end={service.window_end} />
      <span className="text-muted"> ({service.time_zone})</span>
    </span>
  );
}

function Substitute({ service }: { service: ServiceStatus }) {
  if (!service.substitute_service_id) return "–";
  return (
    <EntityLink kind="service" id={service.substitute_service_id}>
      {service.substitute_name}
    </EntityLink>
  );
}
