import { ApiError } from "@/api/problem";
import { confirm, type Question } from "./confirm";

/** The user said no. A form stays as it is, and nothing is reported. */
export class Declined extends Error {}

/** Asks in the middle of a form's `submit` or an action's `run`. */
export async function askFirst(question: Question): Promise<void> {
  if (!(await confirm({ isHarmless: true, ...question }))) throw new Declined();
}

export function wouldOverwrite(error: unknown): error is ApiError {
  return error instanceof ApiError && error.code === "duplicate";
}

/** Saves without overwriting. If the API refuses that, asks with its reason and saves again. */
export async function saveOrAsk<A>(save: (overwrite: boolean) => Promise<A>, question: Question & { body: string }): Promise<A> {
  try {
    return await save(false);
  } catch (error) {
    if (!wouldOverwrite(error)) throw error;
    await askFirst({ ...question, body: `${error.detail} ${question.body}` });
    return save(true);
  }
}
