import type { CampaignRow } from "@/ui/campaign";

/** A proposal that waits for approval. */
export interface Diff {
  approvalId: string;
  proposalId: string;
  repository: string;
  sameChange: string | null;
  assignmentId: string;
  /** Its row's place in the campaign. */
  at: number;
}

/** More equal changes form another group, so that all of a group's texts can be loaded and read. */
export const MOST_IN_GROUP = 50;

/** Without those that the user has voted on, which can still wait for other approvers. */
export function waitingDiffs(rows: readonly CampaignRow[], voted: ReadonlySet<string>): Diff[] {
  return rows.flatMap((row, at) => {
    const { approval_id: approvalId, proposal_id: proposalId, repository } = row;
    if (!row.has_waiting_diff || !approvalId || !proposalId || row.has_voted || voted.has(approvalId)) return [];
    return [{ approvalId, proposalId, repository, sameChange: row.same_change, assignmentId: row.id, at }];
  });
}

/** The diffs that one decision covers: this approval's, and the equal ones that wait with it. */
export function groupOf(diffs: readonly Diff[], approvalId: string, isApart: boolean): Diff[] {
  const first = diffs.find((it) => it.approvalId === approvalId);
  if (!first) return [];
  if (isApart || first.sameChange === null) return [first];
  const equal = diffs.filter((it) => it !== first && it.sameChange === first.sameChange);
  return [first, ...equal].slice(0, MOST_IN_GROUP);
}

/** The first diffs of the groups before and after the one that is shown. Both ends wrap around. */
export function neighborsOf(diffs: readonly Diff[], shown: readonly Diff[], isApart: boolean) {
  const ids = new Set(shown.map((it) => it.approvalId));
  const seen = new Set<string | null>();
  const firsts = diffs.filter(({ approvalId, sameChange }) => {
    if (ids.has(approvalId) || (!isApart && sameChange !== null && seen.has(sameChange)))
      return false;
    seen.add(sameChange);
    return true;
  });
  const at = shown[0]?.at ?? -1;
  return {
    next: firsts.find((it) => it.at > at) ?? firsts[0],
    previous: firsts.findLast((it) => it.at < at) ?? firsts.at(-1),
  };
}
