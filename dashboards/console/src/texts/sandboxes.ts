import { devartCommand, formatMoney } from "@/lib/format";

export const texts = {
  title: "Sandboxes",
  none: "No sandboxes yet",
  noneBody:
    "A sandbox runs untrusted code in isolation, with resource limits, a time limit and no network access by default.",
  /** Without an agent it registers one. */
  noneCommand: (agent: string | undefined) =>
    agent === undefined
      ? [devartCommand("agent", "register", "worker"), devartCommand("sandbox", "request", "worker")].join("\n")
      : devartCommand("sandbox", "request", agent),

  status: "Status",
  agent: "Agent",
  task: "Task",
  live: "Active",
  image: "Image",
  ends: "Expires",
  ended: "Ended",
  reaches: "Network access",
  reachesNothing: "None",
  reachesMore: (first: string, more: number) => (more === 0 ? first : `${first} +${more}`),
  cost: "Cost",

  request: "Request sandbox",
  requestHint: "The sandbox starts immediately. Its running time is charged to the agent.",
  agentMissing: "Choose an agent.",
  imageHint: "The container image. Defaults to the sandbox_image setting.",
  egress: "Allowed destinations",
  egressHint: "host:port or a CIDR range. Leave empty to block all network access.",
  egressPlaceholder: "pypi.org:443",
  lasts: "Time limit",
  lengths: [
    { value: "900", label: "15 minutes" },
    { value: "3600", label: "1 hour" },
    { value: "28800", label: "8 hours" },
    { value: "86400", label: "1 day" },
  ],
  requested: "Sandbox requested",

  extend: "Extend sandbox",
  extendBody: "The sandbox expires later, and the extra time is charged.",
  extendBy: "Extend by",
  extended: "Sandbox extended",

  end: "Terminate sandbox",
  endTitle: (image: string) => `Terminate this ${image} sandbox?`,
  endBody: (usd: number | null | undefined) =>
    `Its processes are stopped and its files are deleted. Cost so far: ${formatMoney(usd)}.`,
  endReason: "Reason",
  endBack: "Keep running",
  ending: "Terminating the sandbox",

  state: "State",
  resources: "Resources",
  cores: (cpu: number) => (cpu === 1 ? "1 core" : `${cpu} cores`),
  memory: (mib: number) => `${mib} MiB of memory`,
  disk: (mib: number) => `${mib} MiB of disk`,
  started: "Started",
  requestedAt: "Requested",
  runner: "Runner",
  runners: { kubernetes: "Kubernetes", local: "Local (the devart host)" } as Record<string, string>,
  runtimeClass: "Runtime class",
  pod: "Pod",
  node: "Node",
  imageDigest: "Image digest",
  exitCode: "Exit code",

  localTitle: "Local sandboxes are less isolated than Kubernetes sandboxes",
  suspendedTitle: "Suspended: processes are stopped and files are kept",
  failedTitle: "The sandbox is not running",
  endedTitle: "The sandbox was terminated",

  log: "Log",
  logLabel: "Sandbox output",
  logEmpty: "No output yet.",
  logBefore: "Output appears when the sandbox starts.",
  logPaused: "Output continues when the sandbox resumes.",
  logGone: "The log was deleted with the sandbox.",
  logLost: "The log stream was interrupted. Reconnecting…",
};
