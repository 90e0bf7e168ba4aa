import { Download } from "lucide-react";
import { api, useCan, useMe, useProjects } from "@/api";
import { Page, useCommands, useSearch, useSetSearch } from "@/app";
import { parsePeriod, type Period, periodOf } from "@/lib/periods";
import { texts } from "@/texts/costs";
import { Button, Menu, PeriodPicker, useAction } from "@/ui";
import { Report } from "./Report";
import { TaskAnalyticsPanel } from "./TaskAnalyticsPanel";
import { type ReportChoice, useReport } from "./use-report";

const groups = "day,service,agent,workflow,kind";

export default function CostsPage() {
  // A billing user without a role reads reports only.
  const isMember = !!useMe()?.role;
  const asked = useSearch().period ?? "";
  const setSearch = useSetSearch();
  const chosen = parsePeriod(asked, Date.now());
  const period = chosen ?? periodOf("30d", Date.now());
  const report = useReport(period);
  return (
    <Page
      title={texts.title}
      actions={
        <>
          <PeriodPicker
            value={chosen ? asked : "30d"}
            onChange={(next) => setSearch({ period: next === "30d" ? undefined : next })}
          />
          <Export period={period} report={report} />
        </>
      }
    >
      <Coverage report={report} />
      {isMember ? <TaskAnalyticsPanel period={period} report={report} /> : <Report choice={report} />}
    </Page>
  );
}

/** Which projects the figures cover, unless the installation is known to have only one. */
function Coverage({ report }: { report: ReportChoice }) {
  const me = useMe();
  const readsAll = useCan()("billing");
  const hasOthers = useProjects().length > 1;
  const isReport = useSearch().tab === "report" || !me?.role;
  if (readsAll && !hasOthers) return null;
  return (
    <p className="text-sm text-muted">
      {isReport && report.isAll ? texts.coversAll : texts.coversOnly(me?.project ?? "")}{" "}
      {readsAll && !isReport && texts.reportCoversAll}
    </p>
  );
}

function Export({ period, report }: { period: Period; report: ReportChoice }) {
  const me = useMe();
  const name = (what: string, isAll = false) =>
    `devart-${what}-${isAll ? "all-projects" : (me?.project ?? "")}-${period.since}-${period.until}.csv`;
  const download = useAction({ run: (save: () => Promise<void>) => save(), touches: [], done: texts.exported });
  const item = (label: string, save: () => Promise<void>) => ({ label, run: () => download.start(save) });
  const query = { ...period, bom: true };
  const usage = item(texts.exportUsage, () =>
    api.download(name("spending"), "/api/analytics/service-usage/csv", { query: { ...query, by: groups } }),
  );
  const { tab, service_id, task_id } = useSearch();
  const filters = tab === "ledger" ? { service_id, task_id } : {};
  const ledger = item(texts.exportLedger, () => api.download(name("ledger"), "/api/charges/csv", { query: { ...query, ...filters } }));
  const chosen = item(texts.exportReport(report.group, report.isAll), () =>
    api.download(name("costs", report.isAll), "/api/analytics/report/csv", { query: { ...report.query, bom: true } }),
  );
  const items = me?.role ? [usage, ledger, chosen] : [chosen];
  useCommands(items.map(({ label, run }) => ({ title: `${texts.exportCsv}: ${label}`, run })));
  return (
    <Menu
      trigger={
        <Button icon={Download} isBusy={download.isBusy}>
          {texts.exportCsv}
        </Button>
      }
      items={items}
    />
  );
}
