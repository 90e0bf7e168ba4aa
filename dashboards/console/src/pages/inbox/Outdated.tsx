import type { Schemas } from "@/api";
import { spelledOut } from "@/lib/hidden";
import { texts } from "@/texts/inbox";
import { Button, Callout } from "@/ui";
import { useProposal } from "@/ui/proposal";
import { changesBetween, type Newer } from "./versions";

interface OutdatedProps {
  /** The proposal that is shown, if any. */
  before: Schemas["Proposal"] | undefined;
  newer: Newer | null;
  show: (newer: Newer) => void;
}

/** Says that what is shown can no longer be decided, and how its next version differs. */
export function Outdated({ before, newer, show }: OutdatedProps) {
  const query = useProposal(newer?.proposalId ?? null, newer?.id);
  if (!newer) {
    return (
      <Callout tone="person" title={texts.noLongerWaits}>
        {texts.noLongerWaitsBody}
      </Callout>
    );
  }
  const after = query.data?.proposal;
  return (
    <Callout tone="person" title={texts.changed}>
      <dl className="scroll-slim mb-2 max-h-32 overflow-y-auto empty:hidden">
        {before && after && changesBetween(before, after).map(([label, text]) => (
          <div key={label} className="flex gap-2">
            <dt className="shrink-0 text-muted">{label}</dt>
            <dd className="min-w-0 wrap-anywhere whitespace-pre-wrap">{spelledOut(text)}</dd>
          </div>
        ))}
      </dl>
      <Button size="sm" isBusy={query.isLoading} onClick={() => show(newer)}>
        {texts.showNewer}
      </Button>
    </Callout>
  );
}
