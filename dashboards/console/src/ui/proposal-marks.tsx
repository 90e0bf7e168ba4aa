import { Check, Minus, X } from "lucide-react";
import type { Schemas } from "@/api/types";
import { formatCount } from "@/lib/format";
import { texts } from "@/texts/proposals";
import { Badge } from "./badge";

const looks = { passed: ["green", Check], failed: ["red", X], other: ["amber", Minus] } as const;

function Result({ look, label }: { look: keyof typeof looks; label: string }) {
  const [tone, Icon] = looks[look];
  return (
    <Badge tone={tone}>
      <Icon aria-hidden className="size-3" strokeWidth={3} />
      {label}
    </Badge>
  );
}

/** The database's verdict on a proposal. */
export function Verdict({ verdict }: { verdict: Schemas["Verdict"] }) {
  return <Result look={verdict === "verified" ? "passed" : verdict === "failed" ? "failed" : "other"} label={texts.verdicts[verdict]} />;
}

/** Marks a change that edits or deletes existing tests. */
export function EditsTests({ count }: { count: number | undefined }) {
  return !!count && <Badge tone="amber">{texts.editsTests}</Badge>;
}

/** Marks a change of `.github/workflows`. */
export function EditsWorkflows() {
  return <Badge tone="amber">{texts.editsWorkflows}</Badge>;
}

/** The status of a proposal's goal. `label` has shorter words, below a column's heading. */
export function GoalVerdict({ status, label }: { status: string; label?: string | undefined }) {
  const look = status === "met" ? "passed" : status === "failed" ? "failed" : "other";
  return <Result look={look} label={label ?? texts.goals[status] ?? texts.goalNotRun} />;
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
