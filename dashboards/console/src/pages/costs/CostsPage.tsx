import { Download } from "lucide-react";
import { api, useMe } from "@/api";
import { Page, useCommands, useSearch, useSetSearch } from "@/app";
import { parsePeriod, type Period, periodOf } from "@/lib/periods";
import { texts } from "@/texts/costs";
import { Button, Menu, PeriodPicker, useAction } from "@/ui";
import { Report } from "./Report";
import { TaskAnalyticsPanel } from "./TaskAnalyticsPanel";

const groups = "day,service,agent,workflow,kind";

export default function CostsPage() {
  // A billing user without a role reads reports only.
  const isMember = !!useMe()?.role;
  const asked = useSearch().period ?? "";
  const setSearch = useSetSearch();
  const chosen = parsePeriod(asked, Date.now());
  const period = chosen ?? periodOf("30d", Date.now());
  return (
    <Page
      title={texts.title}
      actions={
        <>
          <PeriodPicker
            value={chosen ? asked : "30d"}
            onChange={(next) => setSearch({ period: next === "30d" ? undefined : next })}
          />
          {isMember && <Export period={period} />}
        </>
      }
    >
      {isMember ? <TaskAnalyticsPanel period={period} /> : <Report period={period} />}
    </Page>
  );
}

function Export({ period }: { period: Period }) {
  const name = (what: string) => `devart-${what}-${period.since}-${period.until}.csv`;
  const usage = useAction({
    run: () =>
      api.download(name("spending"), "/api/analytics/service-usage/csv", {
        query: { by: groups, ...period, bom: true },
      }),
    touches: [],
    done: texts.exported,
  });
  const ledger = useAction({
    run: () => api.download(name("ledger"), "/api/charges/csv", { query: { ...period, bom: true } }),
    touches: [],
    done: texts.exported,
  });
  useCommands([
    { title: `${texts.exportCsv}: ${texts.exportUsage}`, run: () => usage.start() },
    { title: `${texts.exportCsv}: ${texts.exportLedger}`, run: () => ledger.start() },
  ]);
  return (
    <Menu
      trigger={
        <Button icon={Download} isBusy={usage.isBusy || ledger.isBusy}>
          {texts.exportCsv}
        </Button>
      }
      items={[
        { label: texts.exportUsage, run: () => usage.start() },
        { label: texts.exportLedger, run: () => ledger.start() },
      ]}
    />
  );
}
