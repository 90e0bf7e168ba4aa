import { ExternalLink } from "lucide-react";
import { choice, config, Page, useFilters, useSearch } from "@/app";
import { texts } from "@/texts/grafana";
import { safeUrl, Select, Tabs } from "@/ui";
import { type Dashboard, dashboardUrl, operations, tasks } from "./dashboards";
import { GrafanaPanel } from "./GrafanaPanel";

/** The dashboards of dashboards/grafana, where /config.json says where Grafana is. */
export default function GrafanaPage() {
  const filters = useFilters({ period: choice(texts.period, texts.periods) });
  const period = filters.values.period ?? "6h";
  const shown = useSearch().tab === "operations" ? operations : tasks;
  const href = safeUrl(dashboardUrl(config().grafana_url ?? "", shown, period));
  return (
    <Page
      title={texts.title}
      actions={
        <>
          <a
            href={href}
            target="_blank"
            rel="noreferrer"
            className="inline-flex items-center gap-1 rounded text-sm text-accent-ink hover:underline"
          >
            {texts.open}
            <ExternalLink aria-hidden className="size-4" />
          </a>
          <div className="w-40">
            <Select
              label={texts.period}
              options={texts.periods}
              value={period}
              onChange={(next) => filters.set({ period: next === "6h" ? undefined : next })}
            />
          </div>
        </>
      }
    >
      <Tabs
        label={texts.title}
        tabs={[
          { id: "tasks", label: texts.tasks, content: <Panels dashboard={tasks} title={texts.tasks} period={period} /> },
          {
            id: "operations",
            label: texts.operations,
            content: <Panels dashboard={operations} title={texts.operations} period={period} />,
          },
        ]}
      />
    </Page>
  );
}

function Panels(props: { dashboard: Dashboard; title: string; period: string }) {
  return (
    <div className="flex flex-col gap-3 pb-4">
      <GrafanaPanel {...props} />
      <p className="text-xs text-muted">
        <span className="text-ink">{texts.empty}</span> {texts.emptyBody}
      </p>
    </div>
  );
}
