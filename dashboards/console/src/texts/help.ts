export const texts = {
  title: "Help",
  documentation: "Documentation",
  /** With their paths below docs/. */
  guides: [
    ["Your first agent", "guides/first-agent"],
    ["Model gateway", "guides/gateway"],
    ["Budgets", "guides/budgets"],
    ["Workflows", "guides/workflows"],
    ["Console", "guides/console"],
  ] as const,
  api: "API reference",
  notHosted:
    "The guides are in the devart repository. To link them here, host the output of make docs-site and set API_DOCS_URL.",
  termsTitle: "Terms",
  terms: [
    ["Task", "A unit of work. It waits in a queue until an agent claims it."],
    ["Agent", "Your program. It claims tasks whose required capabilities it has."],
    ["Lease", "An agent's time-limited claim on a task. If the agent crashes, the lease expires and the task is requeued."],
    ["Step", "A saved result inside a task. A retry reuses it instead of running and paying again."],
    ["Service", "Something that costs money. It has a budget and prices."],
    ["Model", "A service that agents call through the gateway."],
    ["Tool server", "An MCP server behind the gateway. Rules allow its tools, deny them or require approval."],
    ["Hold", "Money reserved before a call. The real cost replaces it afterwards, and the rest is released."],
    ["Workflow", "A graph of task templates. Each run creates tasks from them."],
    ["Untrusted input", "Text from outside your team, such as a pull request from a fork. Its tasks need approval to act externally."],
  ] as const,
};
