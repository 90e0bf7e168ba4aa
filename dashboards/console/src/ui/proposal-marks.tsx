import { Check, Minus, X } from "lucide-react";
import { formatCount } from "@/lib/format";
import { texts } from "@/texts/proposals";
import { Badge } from "./badge";

const looks = { passed: ["green", Check], failed: ["red", X], other: ["amber", Minus] } as const;

interface VerdictProps {
  status: string;
  /** Shorter words, below a column's heading. */
  label?: string | undefined;
  isFlaky?: boolean | undefined;
  /** An old approval request has neither of these. */
  isVerified?: boolean | undefined;
  hasNoNewFailures?: boolean | undefined;
}

/** The status of a proposal's verification. */
export function Verdict({ status, label, isFlaky, isVerified, hasNoNewFailures }: VerdictProps) {
  const isIncomplete = status === "passed" && isVerified === false;
  const doubt = isFlaky ? texts.flaky : hasNoNewFailures ? texts.noNewFailures : isIncomplete ? texts.incomplete : null;
  const [tone, Icon] = looks[doubt === null && (status === "passed" || status === "failed") ? status : "other"];
  return (
    <Badge tone={tone}>
      <Icon aria-hidden className="size-3" strokeWidth={3} />
      {doubt ?? label ?? texts.verdicts[status] ?? texts.notVerified}
    </Badge>
  );
}

/** Marks a change that edits or deletes existing tests. */
export function EditsTests({ count }: { count: number | undefined }) {
  return !!count && <Badge tone="amber">{texts.editsTests}</Badge>;
}

/** Marks a change of `.github/workflows`. */
export function EditsWorkflows() {
  return <Badge tone="amber">{texts.editsWorkflows}</Badge>;
}

/** The status of a proposal's goal. */
export function GoalVerdict({ status, label }: VerdictProps) {
  return <Verdict status={status === "met" ? "passed" : status} label={label ?? texts.goals[status] ?? texts.goalNotRun} />;
}

interface Lines {
  additions: number;
  deletions: number;
}

export function Size({ files, additions, deletions }: Lines & { files: number }) {
  return (
    <span className="truncate">
      {texts.files(files)} <Counts additions={additions} deletions={deletions} />
    </span>
  );
}

export function Counts({ additions, deletions }: Lines) {
  if (additions + deletions === 0) return null;
  return (
    <span className="tabular shrink-0 text-xs">
      <span className="text-done">+{formatCount(additions)}</span> <span className="text-failed">−{formatCount(deletions)}</span>
    </span>
  );
}
