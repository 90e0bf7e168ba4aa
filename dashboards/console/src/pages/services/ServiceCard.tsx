import { Ellipsis } from "lucide-react";
import type { ReactNode } from "react";
import { useCan, useIsBudgetHidden } from "@/api";
import { EntityLink } from "@/app";
import { texts } from "@/texts/services";
import { Badge, Button, cx, IconButton, Mark, Menu, MoneyBar, Time, Tooltip } from "@/ui";
import { isPutOff, standing } from "./marks";
import { NextWindow } from "./NextWindow";
import { usedPart } from "./order";
import type { ServiceStatus, Stop } from "./types";
import { useIsShared } from "./use-is-shared";
import { useServiceActions } from "./use-service-actions";

/** From this part of its limit on, the button that raises it is in sight. */
const NEAR = 0.8;

/** A suspended service has a red border. */
export function ServiceCard({ service, pause }: { service: ServiceStatus; pause: Stop | undefined }) {
  const { state, word } = standing(service, pause !== undefined);
  const { raise, items, dialog } = useServiceActions(service, pause !== undefined);
  const { isShared } = useIsShared(service);
  const isHidden = useIsBudgetHidden();
  const isSuspended = service.status === "SUSPENDED";
  const isNear = raise.blocked === false && (isSuspended || usedPart(service) >= NEAR);
  return (
    <article
      className={cx(
        "flex w-full min-w-0 flex-col gap-3 rounded border bg-surface p-4",
        isSuspended && "border-failed ring-1 ring-failed",
      )}
    >
      <header className="flex min-h-7 items-center gap-2">
        <Mark state={state} title={word} />
        <h2 className="min-w-0 grow truncate text-sm font-medium">
          <EntityLink kind="service" id={service.id}>
            {service.name}
          </EntityLink>
        </h2>
        {isShared && <Badge>{texts.shared}</Badge>}
        {state !== "done" && <Badge tone={tones[state]}>{word}</Badge>}
        <Menu
          trigger={<IconButton icon={Ellipsis} size="sm" label={texts.actions(service.name)} />}
          items={items}
        />
      </header>
      <MoneyBar
        label={texts.budgetOf(service.name)}
        spent={service.spent_usd}
        held={service.held_usd}
        limit={service.budget_usd}
        isLimitHidden={isHidden(service)}
        isOut={isSuspended}
      />
      <footer className="mt-auto flex min-h-7 items-center gap-3 text-xs text-muted">
        <div className="flex min-w-0 grow flex-col">
          <Notes service={service} pause={pause} />
        </div>
        {isNear && (
          <Button size="sm" needs="supervisor" onClick={raise.run}>
            {raise.label}
          </Button>
        )}
      </footer>
      {dialog}
    </article>
  );
}

const tones = {
  failed: "red",
  person: "amber",
  waiting: "violet",
  off: "neutral",
  queued: "neutral",
  working: "blue",
  done: "green",
} as const;

/** The most urgent things that are to be said of it. */
function Notes({ service, pause }: { service: ServiceStatus; pause: Stop | undefined }) {
  const { isShared } = useIsShared(service);
  const readsAll = useCan()("billing");
  const notes: [string, ReactNode][] = [];
  if (pause) notes.push(["pause", texts.pausedBy(pause.reason)]);
  if (isPutOff(service)) {
    notes.push([
      "back",
      <Tooltip key="back" text={service.deferred_reason ?? texts.putOff}>
        <span>
          {texts.backAt} <Time at={service.deferred_until} />
        </span>
      </Tooltip>,
    ]);
  }
  if (isShared && !readsAll) notes.push(["own", texts.ownSpending]);
  notes.push(["window", <NextWindow key="window" end={service.window_end} />]);
  if (service.substitute_name) {
    notes.push(["substitute", `${texts.insteadOf} ${service.substitute_name}`]);
  }
  return notes.slice(0, 2).map(([name, note]) => (
    <span key={name} className="truncate">
      {note}
    </span>
  ));
}
