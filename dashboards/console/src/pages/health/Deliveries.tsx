import { RotateCw } from "lucide-react";
import { api, apiUrl } from "@/api";
import { EntityLink } from "@/app";
import { githubCommand } from "@/lib/format";
import { useList } from "@/live";
import { texts } from "@/texts/health";
import {
  type Column,
  DataTable,
  EmptyState,
  formatTime,
  IconButton,
  Mark,
  ShortId,
  Time,
  Tooltip,
  useAction,
} from "@/ui";
import { aboutOf, type Delivery, outcomeOf } from "./delivery";

/** What GitHub has sent, and the tasks that were made of it. */
export function Deliveries() {
  const deliveries = useList("/api/webhooks/deliveries");
  const redelivery = useAction({
    run: (delivery_id: string, key) =>
      api.post("/api/webhooks/deliveries/{delivery_id}/redelivery", { path: { delivery_id }, key }),
    touches: ["webhooks", "health"],
    done: texts.redeliveryAsked,
  });
  return (
    <DataTable
      list={deliveries}
      columns={[...columns, again(redelivery.start)]}
      label={texts.deliveries}
      empty={
        <EmptyState
          title={texts.noDeliveries}
          needs="installation"
          command={githubCommand(apiUrl())}
        >
          {texts.noDeliveriesBody}
        </EmptyState>
      }
    />
  );
}

const columns: Column<Delivery>[] = [
  {
    id: "event",
    header: texts.event,
    width: "minmax(120px, 0.6fr)",
    phone: "title",
    cell: ({ event, action }) => (
      <span className="truncate">
        <span className="font-mono text-xs">{event}</span> <span className="text-muted">{action}</span>
      </span>
    ),
  },
  {
    id: "subject",
    header: texts.subject,
    width: "minmax(160px, 1fr)",
    phone: "title",
    cell: (delivery) => <span className="truncate">{aboutOf(delivery) ?? "–"}</span>,
  },
  {
    id: "outcome",
    header: texts.outcome,
    width: "minmax(120px, 1.6fr)",
    phone: "detail",
    cell: (delivery) => {
      const { state, label } = outcomeOf(delivery);
      return (
        <Tooltip text={delivery.reason ?? ""}>
          <span className="flex min-w-0">
            <Mark state={state} label={label} />
          </span>
        </Tooltip>
      );
    },
  },
  {
    id: "task",
    header: texts.task,
    width: "84px",
    phone: "detail",
    cell: ({ task_id }) => task_id && <EntityLink kind="task" id={task_id} />,
  },
  {
    id: "delivery",
    header: texts.delivery,
    width: "90px",
    from: 900,
    cell: ({ delivery_id }) => <ShortId id={delivery_id} />,
  },
  {
    id: "received",
    header: texts.received,
    width: "84px",
    align: "right",
    phone: "detail",
    cell: ({ received_at }) => <Time at={received_at} />,
  },
];

function again(ask: (id: string) => void): Column<Delivery> {
  return {
    id: "again",
    header: "",
    width: "32px",
    align: "right",
    cell: ({ delivery_id, redelivery_asked_at: asked_at }) => (
      <IconButton
        icon={RotateCw}
        size="sm"
        needs="supervisor"
        label={asked_at ? texts.redeliverAgain(formatTime(asked_at)) : texts.redeliver}
        onClick={() => ask(delivery_id)}
      />
    ),
  };
}
