import type { Schemas } from "@/api";
import { texts } from "@/texts/campaigns";
import { texts as ui } from "@/texts/ui";
import { listIn } from "@/ui/assign";

/** The limit of a template's `max_parallel`. */
const MOST_OPEN = 10_000;

/** A revision while it is written. The names are the API's, so that an error finds its field. */
export type Revision = ReturnType<typeof currentOf>;

/** A template that renders as exactly this text. */
export function literal(text: string): string {
  return text.replaceAll("{{", "{{ '{{' }}").replaceAll("{%", "{{ '{%' }}");
}

/** The instructions that a campaign's workflow has now. A note and a devart.yml are only ever given anew. */
export function currentOf(definition: Schemas["NewWorkflow"] | undefined) {
  const template = definition?.templates.find((it) => it.assign);
  const { prompt = "", script = "", goal = "", only_if = "", pr_title = "", pr_body = "", labels = [], reviewers = [] } = template?.assign ?? {};
  return {
    prompt: prompt.replace(/\{\{ '(\{[{%])' \}\}/g, "$1"),
    note: "",
    script,
    goal,
    only_if,
    environment: "",
    pr_title,
    pr_body,
    labels: labels.join(", "),
    reviewers: reviewers.join(", "),
    max_open: template?.max_parallel ?? null,
  };
}

export function checkMaxOpen(count: number | null): string | undefined {
  const isValid = count !== null && Number.isInteger(count) && count >= 1 && count <= MOST_OPEN;
  return isValid ? undefined : texts.revise.maxOpenRange(MOST_OPEN);
}

/** A prompt and a limit can be changed, but not removed. */
export function gapsOf(before: Revision, { prompt, max_open }: Revision) {
  return {
    prompt: before.prompt && !prompt.trim() ? ui.needed : undefined,
    max_open: max_open === before.max_open ? undefined : checkMaxOpen(max_open),
  };
}

/** What the user has changed. An emptied field removes its instruction. */
export function revisionOf(before: Revision, after: Revision): Schemas["NewRevision"] {
  const { labels, reviewers, max_open, ...rest } = after;
  const changed = Object.entries(rest)
    .map(([name, text]) => [name, text.trim() && text] as const)
    .filter(([name, text]) => text !== before[name as keyof typeof rest]);
  return {
    ...Object.fromEntries(changed),
    ...(labels !== before.labels && { labels: listIn(labels) }),
    ...(reviewers !== before.reviewers && { reviewers: listIn(reviewers) }),
    ...(max_open !== before.max_open && { max_open }),
  };
}
