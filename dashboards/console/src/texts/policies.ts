import { formatAmount, formatCount } from "@/lib/format";

type Objections = readonly { name: string; reason?: string | null }[];

const calls = (count: number) => (count === 1 ? "1 call" : `${formatCount(count)} calls`);
const reasons = (policies: Objections) => policies.map(({ name, reason }) => `${name}: ${reason ?? ""}`).join(" ");

export const texts = {
  title: "Policies",
  policy: "Policy",
  none: "No policies yet",
  noneBody:
    "A policy is a condition on tool calls, such as “refunds over $50 need approval” or “at most $200 per customer a month”. An admin writes it, and can test it on last month's calls first.",
  write: "Write policy",
  writeFor: "Write a policy for this tool",
  edit: "Edit policy",
  editTitle: (name: string) => `Edit the policy ${name}`,
  save: "Save policy",
  saved: "Policy saved",
  remove: "Remove policy",
  removeTitle: (name: string) => `Remove the policy ${name}?`,
  removeBody: (tools: string, hasTotal: boolean) =>
    `Calls of ${tools} that it would ask about or deny may then run without approval.${hasTotal ? " Its counts are kept, and apply again to a new policy with this name." : ""}`,
  removed: (name: string) => `Policy ${name} removed`,

  tools: "Tools",
  with: "With",
  require: "Condition",
  total: "Total",
  sum: "Sum of",
  callCount: "Calls",
  per: "per",
  atMost: "at most",
  periods: { day: "a day", week: "a week", month: "a month" } as Partial<Record<string, string>>,
  otherwise: "Otherwise",
  quorum: (quorum: number) => `${quorum} approvers`,
  message: "Message",
  changed: "Changed",

  name: "Name",
  nameExample: "small-refunds",
  nameInvalid: "Enter up to 64 letters, digits, hyphens or underscores.",
  overwrite: {
    title: "Replace the newer policy?",
    body: "Another user saved this policy after you opened the editor. Your text would replace theirs.",
    action: "Replace policy",
  },
  nameTaken: "A policy with this name exists. Edit it, or choose another name.",
  definition: "Definition",
  editorHint: "A condition judges one call, so a model can split a refund to pass it. Only a total holds across calls.",
  notAMapping: "Enter a policy with tools, else, and require or total.",
  template: `
# A call passes if this is true, such as: 0 < args.dollars <= 50
require: false

# A limit across calls, besides require or in place of it:
# total: {sum: args.dollars, per: customer, period: month, max: 200}

# What happens to other calls: ask or deny.
else: ask
`,
  facts: "Facts of a recent call",
  factsHint: "Expressions can read these. Only each tool's latest result is shown.",
  noFacts: (pattern: string) =>
    `${pattern ? `No call of ${pattern} in the last 30 days.` : "List a tool to see one of its calls."} Expressions can read args, tool, agent, customer, task, untrusted, now, results and calls.`,

  test: "Test on past calls",
  report: "What it would have done in the last 30 days",
  progress: (read: number, recorded: number) => `Read ${formatCount(read)} of ${calls(recorded)}`,
  outdated: "The policy has changed since this test. Test it again.",
  noCalls: "No recorded call matches this policy.",
  matched: "Matching calls",
  passed: "Would pass",
  asked: "Would ask",
  denied: "Would deny",
  decided: (approved: number, rejected: number) =>
    approved + rejected > 0 && `Users approved ${formatCount(approved)} and rejected ${formatCount(rejected)} of these`,
  passesRejected: (count: number) => `It would pass ${calls(count)} that users rejected.`,
  errors: (count: number) => `An expression failed for ${calls(count)}. Such a call does not pass.`,
  skipped: (count: number) => `${calls(count)} could not be tested, because the arguments are not stored.`,
  estimate: "For a total, these figures are an estimate.",
  examples: "Examples",

  counts: (name: string) => `Counts of ${name}`,
  noCounts: "Nothing is counted at present.",
  noSuchCount: "No count has exactly this value.",
  findCount: (per: string) => `Find by ${per}`,
  highest: (shown: number, all: number) => `The ${formatCount(shown)} highest of ${formatCount(all)} counts`,
  showMore: "Show more",
  wholeProject: "Whole project",
  hiddenValue: "Value not shown",
  hiddenAmount: "Your role may not read this amount.",
  resets: "Resets",
  neverResets: "Never resets",
  usage: (used: number, max: number | null, amount: number) =>
    `${formatAmount(used)}${max === null ? "" : ` of ${formatAmount(max)}`} used${amount > 0 ? `, and this call adds ${formatAmount(amount)}` : ""}`,
  rest: (left: number, isAfterCall: boolean) =>
    `${formatAmount(Math.abs(left))} ${left < 0 ? "over the limit" : "left"}${isAfterCall ? " if approved" : ""}`,
  reset: "Reset count",
  resetAll: "Reset all counts",
  resetTitle: (name: string, value: string | null) => `Reset the count of ${name}${value === null ? "" : ` for ${value}`}?`,
  resetAllTitle: (name: string) => `Reset all counts of ${name}?`,
  resetBody: "Counting starts at zero, so agents can use the whole limit again.",
  resetDone: "Reset to zero",

  whyAsked: "Why this needs approval",
  asks: (name: string) => `The policy ${name} asks for approval`,
  lastMessages: "The customer's last messages",
  valuesRead: "Values that the policies read",
  otherTotals: "Other totals that count this call",
  inPolicy: (name: string) => `Policy ${name}`,
  totalNow: (value: string | null) => (value === null ? "Total so far" : `Total so far for ${value}`),
  uncounted: "If you approve this call, it will not count toward the total.",

  deniedCall: "Denied by a policy",
  toldToAgent: "What the agent was told",
  reasons,
  denialOf: (tool: string, policies: Objections) => `A policy denied a call of ${tool}. ${reasons(policies)}`,
};
