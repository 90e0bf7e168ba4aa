import { texts } from "@/texts/inbox";

/** How with_restore_warning, in the database, starts a summary. */
const RESTORED = /^The database was restored[^.]*\./;

/** The warnings in the summary of a tool call's request, whose title shows the call instead. */
export function warningsOf({ summary, detail }: { summary: string | null; detail: unknown }) {
  const { after_change, files_warning } = (detail ?? {}) as { after_change?: string; files_warning?: string };
  return [
    { title: texts.afterRestore, text: RESTORED.exec(summary ?? "")?.[0] ?? "" },
    { title: texts.afterChange, text: after_change ?? "" },
    { title: texts.otherFiles, text: files_warning ?? "" },
  ].filter(({ text }) => text !== "");
}
