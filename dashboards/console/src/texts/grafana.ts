export const texts = {
  title: "Grafana",
  tasks: "Tasks and costs",
  operations: "Operations",
  period: "Period",
  periods: [
    { value: "1h", label: "Last hour" },
    { value: "6h", label: "Last 6 hours" },
    { value: "24h", label: "Last 24 hours" },
    { value: "7d", label: "Last 7 days" },
    { value: "30d", label: "Last 30 days" },
  ],
  open: "Open in Grafana",
  empty: "Are the panels empty?",
  emptyBody:
    "Sign in to Grafana in another tab first. Grafana must also allow embedding: GF_SECURITY_ALLOW_EMBEDDING=true.",
};
