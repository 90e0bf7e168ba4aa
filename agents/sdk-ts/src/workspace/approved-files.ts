// An approval counts only for the files with which it was requested. The request gets a precondition
// that is always true and names their digest. The API asks again when the preconditions differ,
// unless the approval was used.
import { StepRefused } from "../errors.js";
import type { Lease } from "../lease.js";
import type { Api } from "../schema.js";

const PREFIX = "'workspace files ";

/** Returns the precondition for the current files, if there is a workspace. */
export async function filesPrecondition(lease: Lease, { isWaiting = false } = {}): Promise<string | undefined> {
  const digest = await (await lease.workspace.newTurn())?.digest(isWaiting);
  return digest && `${PREFIX}${digest.slice(0, 32)}' != ''`;
}

/** Ends the attempt if an approval was given for other files. */
export function checkFiles(lease: Lease, approval: Api["Approval"], current: string | undefined): void {
  if (!current || !approval.preconditions.some((it) => it.startsWith(PREFIX) && it !== current)) return;
  throw lease.interrupt(
    new StepRefused(
      "the action was approved or has already run with other files in the workspace. Change files in tools " +
        "or steps before requestApproval, or pass it workspace: false if the action does not depend on them",
    ),
  );
}
