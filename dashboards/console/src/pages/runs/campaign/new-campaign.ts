import { api, ApiError, type Schemas } from "@/api";
import { texts } from "@/texts/campaigns";
import { texts as ui } from "@/texts/ui";
import { askFirst, wouldOverwrite } from "@/ui";
import { listIn } from "@/ui/assign";
import { checkMaxOpen, literal } from "./revision";

const { create: words } = texts;

/** As in `devart assign`. With the workflow's name, it identifies the work in a repository. */
const TEMPLATE_KEY = "change";

/** A campaign while it is written. The names are the workflow file's, so that an error finds its field. */
export const noCampaign = {
  name: "",
  match: "",
  except: "",
  prompt: "",
  script: "",
  goal: "",
  only_if: "",
  pr_title: "",
  pr_body: "",
  labels: "",
  reviewers: "",
  budget_usd: null as number | null,
  max_parallel: 10 as number | null,
};

type Values = typeof noCampaign;

export function gapsOf({ name, match, prompt, script, max_parallel }: Values) {
  return {
    name: name.trim() ? undefined : ui.needed,
    match: listIn(match).length > 0 ? undefined : ui.needed,
    prompt: prompt.trim() || script.trim() ? undefined : words.promptMissing,
    max_parallel: checkMaxOpen(max_parallel),
  };
}

function selectionOf({ match, except }: Values) {
  return { match: listIn(match), ...(except.trim() && { except: listIn(except) }) };
}

/** The workflow that `devart assign` would make. Empty fields are left out. */
function definitionOf(values: Values): Schemas["NewWorkflow"] {
  const { name, prompt, script, goal, only_if, pr_title, pr_body, labels, reviewers, budget_usd, max_parallel } = values;
  const given = Object.entries({ prompt: literal(prompt.trim()), script, goal, only_if, pr_title, pr_body }).filter(([, text]) => text.trim());
  const assign = {
    repositories: selectionOf(values),
    ...Object.fromEntries(given),
    ...(labels.trim() && { labels: listIn(labels) }),
    ...(reviewers.trim() && { reviewers: listIn(reviewers) }),
  };
  const template = { key: TEMPLATE_KEY, assign, ...(max_parallel !== null && { max_parallel }) };
  return { name: name.trim(), ...(budget_usd !== null && { budget_usd }), templates: [template] };
}

const refusal = (field: keyof Values, detail: string) => new ApiError(400, { field, detail });

/** An error in the workflow, such as at `templates[0].assign.goal`, as one of the form's field. */
function inForm(error: unknown): never {
  if (wouldOverwrite(error)) throw refusal("name", words.nameTaken);
  if (!(error instanceof ApiError) || !error.field) throw error;
  const { field, detail } = error;
  const name = field.split(/[.[\]]/).findLast((it) => it in noCampaign);
  if (!name) throw error;
  throw refusal(name as keyof Values, detail.toLowerCase().startsWith(field) ? name + detail.slice(field.length) : detail);
}

/**
 * Says which repositories match, and starts the campaign once the user agrees. `stored` has the workflow of an
 * earlier try whose run did not start, which may be replaced.
 */
export async function startCampaign(values: Values, key: string, stored: { current: string | undefined }): Promise<string> {
  const body = definitionOf(values);
  await api.post("/api/workflows", { query: { dry_run: true }, body }).catch(inForm);
  const { repositories, unknown_except, warning } = await api.post("/api/repositories/match", { body: selectionOf(values) }).catch(inForm);
  // After a typo, the campaign would change the repository that it was to leave out.
  if (unknown_except.length > 0) throw refusal("except", words.unknown(unknown_except));
  if (repositories.length === 0) throw refusal("match", warning ?? words.noMatch);
  const callsAll = !values.goal.trim() && !values.only_if.trim() && !values.script.trim();
  await askFirst({
    title: words.question(repositories.length),
    body: [words.matches(repositories.map((it) => it.name)), warning, callsAll && words.callsAll].filter(Boolean).join(" "),
    action: words.action,
  });
  const workflow = await api.post("/api/workflows", { query: { overwrite: false, based_on: stored.current }, body }).catch(inForm);
  stored.current = workflow.id;
  await api.post("/api/workflows/{id}/trigger", { path: { id: workflow.id }, body: {}, key });
  return body.name;
}
