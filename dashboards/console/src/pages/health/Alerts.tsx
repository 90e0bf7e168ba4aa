import { EntityLink, useNames } from "@/app";
import { questionCommand } from "@/texts/ui";
import { type RowOf, useList } from "@/live";
import { wordsOf } from "@/texts/alerts";
import { texts } from "@/texts/health";
import { type Column, DataTable, EmptyState, Mark, Time, Tooltip } from "@/ui";

type Alert = RowOf<"/api/alerts">;

/** What people were told in the last 30 days. */
export function Alerts() {
  const alerts = useList("/api/alerts");
  return (
    <DataTable
      list={alerts}
      columns={columns}
      label={texts.alerts}
      empty={
        <EmptyState title={texts.noAlerts} command={questionCommand()}>
          {texts.noAlertsBody}
        </EmptyState>
      }
    />
  );
}

const columns: Column<Alert>[] = [
  {
    id: "alert",
    header: texts.alert,
    width: "minmax(240px, 1.2fr)",
    phone: "title",
    cell: (alert) => <What alert={alert} />,
  },
  {
    id: "more",
    header: texts.more,
    width: "minmax(180px, 1fr)",
    phone: "detail",
    cell: ({ kind, payload }) => {
      const { more = "" } = wordsOf(kind, payload);
      return (
        <Tooltip text={more}>
          <span className="truncate text-muted">{more}</span>
        </Tooltip>
      );
    },
  },
  {
    id: "when",
    header: texts.when,
    width: "84px",
    align: "right",
    phone: "detail",
    cell: ({ created_at }) => <Time at={created_at} />,
  },
];

function What({ alert: { kind, payload } }: { alert: Alert }) {
  const { about } = wordsOf(kind, payload);
  const names = useNames(about?.kind ?? "");
  const { state, title } = wordsOf(kind, payload, about && names.get(about.id));
  const label = about ? (
    <EntityLink kind={about.kind} id={about.id}>
      {title}
    </EntityLink>
  ) : (
    title
  );
  return <Mark state={state} label={label} />;
}
