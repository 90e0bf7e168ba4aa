import { useState } from "react";
import { useCan } from "@/api";
import type { Period } from "@/lib/periods";
import { texts } from "@/texts/costs";

export type Group = keyof typeof texts.reportGroups;
export type ReportChoice = ReturnType<typeof useReport>;

/** The chosen report, which the Report tab shows and the export menu downloads. */
export function useReport(period: Period) {
  const readsAll = useCan()("billing");
  // The user's rights may arrive after the first render, so they are not initial state.
  const [group = readsAll ? "project" : "user", setGroup] = useState<Group>();
  const [tag, setTag] = useState("");
  const [isAll = readsAll, setAll] = useState<boolean>();
  const shown: Group[] = isAll && group !== "project" ? ["project", group] : [group];
  const tagName = tag.replaceAll(",", "").trim() || texts.exampleTag;
  const by = shown.map((it) => (it === "tag" ? `tag:${tagName}` : it)).join(",");
  const query = { by, all_projects: isAll, ...period };
  return { group, setGroup, tag, setTag, isAll, setAll, shown, query };
}
