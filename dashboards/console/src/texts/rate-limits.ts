const count = (value: number) => value.toLocaleString("en-US");

export const texts = {
  title: "Rate limits",
  about: "Usage in the last minute, across all gateway replicas.",
  none: "No rate limits",
  noneBody: "Limit the requests, tokens and calls in flight of a key, agent, project, deployment or tool server.",
  set: "Set rate limit",
  edit: (name: string) => `Edit rate limit of ${name}`,
  save: "Save",
  saved: "Rate limit saved",
  hint: "An empty field is unlimited. Clear all fields to remove the limit.",
  scope: "Scope",
  name: "Applies to",
  nameMissing: "Choose what the limit applies to.",
  invalid: "Enter a whole number of at least 1.",
  unlimited: "Unlimited",
  usage: (used: number | null | undefined, limit: number) =>
    typeof used === "number" ? `${count(used)} of ${count(limit)}` : count(limit),
  scopes: { key: "Key", agent: "Agent", project: "Project", deployment: "Deployment", tool_server: "Tool server" },
  units: { requests_per_minute: "requests", tokens_per_minute: "tokens", calls_in_flight: "in flight" },
  measures: {
    requests_per_minute: "Requests per minute",
    tokens_per_minute: "Tokens per minute",
    calls_in_flight: "Calls in flight",
  },
};
