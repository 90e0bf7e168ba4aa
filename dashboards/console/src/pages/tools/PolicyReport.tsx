import { useEffect, useRef } from "react";
import { explain, type Schemas } from "@/api";
import { spelledOut } from "@/lib/hidden";
import { texts } from "@/texts/policies";
import { Bar, Callout, Count, partOf, Stat, Time } from "@/ui";
import type { PolicyTest } from "./use-policy-test";
import { Warnings } from "./Warnings";

type Outcome = Schemas["TestedPolicy"];

/** The progress and the result of a test. */
export function PolicyReport({ test, isOutdated }: { test: PolicyTest; isOutdated: boolean }) {
  const { report, error, isRunning, hasTotal } = test;
  const outcome = report?.policies[0];
  const section = useRef<HTMLElement>(null);
  useEffect(() => {
    section.current?.scrollIntoView({ block: "nearest" });
  }, [isRunning]);
  return (
    <section ref={section} aria-label={texts.report} className="flex flex-col gap-3 border-t pt-3 text-sm">
      <h3 className="font-medium">{texts.report}</h3>
      {isOutdated && <Callout tone="info" title={texts.outdated} />}
      {error !== undefined && <Callout tone="failed" title={explain(error)} />}
      {isRunning && (
        <div role="status" className="flex flex-col gap-2 text-xs text-muted">
          <Bar>
            <span className="bg-accent" style={partOf(report?.read ?? 0, report?.recorded ?? 0)} />
          </Bar>
          {report && texts.progress(report.read, report.recorded)}
        </div>
      )}
      {report && outcome && (
        <>
          {outcome.matched > 0 ? <Figures outcome={outcome} /> : !isRunning && <p className="text-muted">{texts.noCalls}</p>}
          {outcome.passed_rejected > 0 && <Callout tone="person" title={texts.passesRejected(outcome.passed_rejected)} />}
          {outcome.errors > 0 && <Callout tone="person" title={texts.errors(outcome.errors)} />}
          <Warnings warnings={report.warnings} />
          <p className="text-xs text-muted empty:hidden">
            {report.skipped > 0 && `${texts.skipped(report.skipped)} `}
            {hasTotal && outcome.matched > 0 && texts.estimate}
          </p>
          {outcome.examples.length > 0 && <Examples examples={outcome.examples} />}
        </>
      )}
    </section>
  );
}

function Figures({ outcome }: { outcome: Outcome }) {
  const { matched, asked, denied } = outcome;
  // A call that cannot wait is denied by a policy that asks, so a policy can have both.
  const decided = texts.decided(outcome.approved, outcome.rejected);
  return (
    <div className="grid grid-cols-2 gap-2 lg:grid-cols-4">
      <Stat label={texts.matched} value={<Count value={matched} />} />
      <Stat
        label={texts.passed}
        value={<Count value={matched - asked - denied} />}
        detail={texts.decided(outcome.passed_approved, outcome.passed_rejected)}
      />
      <Stat label={texts.asked} value={<Count value={asked} />} detail={asked > 0 && decided} />
      <Stat label={texts.denied} value={<Count value={denied} />} detail={asked === 0 && decided} />
    </div>
  );
}

function Examples({ examples }: Pick<Outcome, "examples">) {
  return (
    <div className="flex flex-col gap-1">
      <h4 className="text-xs text-muted">{texts.examples}</h4>
      <ul aria-label={texts.examples} className="divide-y rounded border">
        {examples.map(({ call_id, tool, arguments: given, reason, at }) => (
          <li key={call_id} className="flex flex-col gap-1 px-3 py-2 text-xs">
            <div className="flex justify-between gap-3">
              <code className="line-clamp-2 font-mono wrap-anywhere">{spelledOut(`${tool} ${given ?? ""}`)}</code>
              <Time at={at} className="text-muted" />
            </div>
            <p className="wrap-anywhere text-muted">{reason}</p>
          </li>
        ))}
      </ul>
    </div>
  );
}
