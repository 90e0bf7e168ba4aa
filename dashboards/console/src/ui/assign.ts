import type { Schemas } from "@/api/types";
import { repositoryName } from "@/lib/format";
import { texts } from "@/texts/assignments";

/** An assignment while it is written. The names are the API's, so that an error finds its field. */
export interface AssignValues {
  prompt: string;
  repository: string;
  goal: string;
  base: string;
  budget_usd: number | null;
  environment: string;
  script: string;
  only_if: string;
  files: readonly File[];
}

export const noValues: AssignValues = { prompt: "", repository: "", goal: "", base: "", budget_usd: null, environment: "", script: "", only_if: "", files: [] };

/** The owner/name in a name or in a pasted address, or null. */
export function repositoryIn(text: string): string | null {
  const name = repositoryName(text);
  return /^[\w.-]+\/[\w.-]+$/.test(name) ? name : null;
}

/** The items of a list that is separated by commas. */
export function listIn(text: string): string[] {
  return text.split(",").map((it) => it.trim()).filter(Boolean);
}

export function gapsOf({ prompt, script, repository }: AssignValues) {
  return {
    prompt: prompt.trim() || script.trim() ? undefined : texts.form.promptMissing,
    repository: repositoryIn(repository) ? undefined : texts.form.repositoryMissing,
  };
}

/** Empty fields are left out, so that the work rule's defaults apply. */
export function bodyOf({ prompt, repository, goal, base, budget_usd, environment, script, only_if }: AssignValues): Schemas["NewAssignment"] {
  return {
    ...(prompt.trim() && { prompt: prompt.trim() }),
    repository: repositoryName(repository),
    ...(goal.trim() && { goal: goal.trim() }),
    ...(base.trim() && { base: base.trim() }),
    ...(budget_usd !== null && { budget_usd }),
    ...(environment.trim() && { environment }),
    ...(script.trim() && { script }),
    ...(only_if.trim() && { only_if: only_if.trim() }),
  };
}
