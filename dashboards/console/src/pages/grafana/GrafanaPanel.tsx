import { config, useTheme } from "@/app";
import { type Dashboard, frameUrl } from "./dashboards";

interface GrafanaPanelProps {
  dashboard: Dashboard;
  title: string;
  /** Until now: `6h`. */
  period: string;
}

/** A whole dashboard in this console's theme. It is one frame, because each loads Grafana's whole frontend. */
export function GrafanaPanel({ dashboard, title, period }: GrafanaPanelProps) {
  const theme = useTheme();
  const grafana = config().grafana_url;
  if (grafana === null) return null;
  return (
    <iframe
      title={title}
      src={frameUrl(grafana, dashboard, period, theme)}
      // It may draw and ask, and not lead this page elsewhere.
      sandbox="allow-scripts allow-same-origin allow-forms allow-popups"
      className="h-[calc(100dvh-264px)] min-h-96 w-full rounded border bg-surface"
    />
  );
}
