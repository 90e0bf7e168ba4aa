import { useMe } from "@/api/roles";
import { useStored } from "@/lib/stored";

/** An unsent comment. It has no code, so that none stays in the browser after its user signs out. */
export interface LineComment {
  path: string;
  /** Only a comment on deleted lines is on the old side. */
  side: "old" | "new";
  start: number;
  end: number;
  text: string;
}

export type UpdateComments = ReturnType<typeof useLineComments>[1];

export const NO_COMMENTS: readonly LineComment[] = [];

/** The user's unsent comments on a proposal. An edit keeps the proposal's id, and so its comments. */
export function useLineComments(proposalId: string | null) {
  return useStored(`devart.comments.${useMe()?.id ?? ""}.${proposalId ?? ""}`, NO_COMMENTS);
}
