/** A dashboard of dashboards/grafana. */
export interface Dashboard {
  uid: string;
  /** In its address; Grafana finds it by the uid. */
  name: string;
}

export const tasks: Dashboard = { uid: "devart-tasks", name: "tasks" };
export const operations: Dashboard = { uid: "devart-operations", name: "operations" };

/** For a tab of its own. `period` reaches until now: `6h`. */
export function dashboardUrl(grafana: string, { uid, name }: Dashboard, period: string): string {
  return `${grafana}/d/${uid}/${name}?from=now-${period}&to=now`;
}

/** For a frame: without Grafana's navigation, and without its time picker, since the page has one. */
export function frameUrl(grafana: string, dashboard: Dashboard, period: string, theme: string): string {
  return `${dashboardUrl(grafana, dashboard, period)}&orgId=1&refresh=30s&theme=${theme}&kiosk&_dash.hideTimePicker`;
}
