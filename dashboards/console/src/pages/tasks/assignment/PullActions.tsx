import { useState } from "react";
import { useCommands } from "@/app";
import { spelledOut } from "@/lib/hidden";
import { texts as assignments } from "@/texts/assignments";
import { texts } from "@/texts/campaigns";
import { Button, Callout, Time } from "@/ui";
import type { Step } from "@/ui/assignment-steps";
import { issueMark } from "@/ui/issue-state";
import { StepDialog } from "@/ui/step-dialog";
import { type Assignment, stepsOf } from "./assignment";

/** Moves an assignment's pull request on, as a campaign does for many. */
export function PullActions({ assignment }: { assignment: Assignment }) {
  const [step, setStep] = useState<Step>();
  const { id, repository, next_action } = assignment;
  const steps = stepsOf(assignment).map((it) => ({
    step: it,
    title: it === "close" ? assignments[assignment.host === "git" ? "closeBranch" : "closePull"] : texts.steps[it].label,
    run: () => setStep(it),
  }));
  useCommands(steps.map(({ title, run }) => ({ title, run, needs: "supervisor" })));
  return (
    <>
      {steps.map(({ step, title, run }) => (
        <Button key={step} size="sm" kind={step === next_action ? "primary" : "plain"} needs="supervisor" onClick={run}>
          {title}
        </Button>
      ))}
      {step && <StepDialog step={step} targets={[{ id, repository, isChosen: true }]} onClose={() => setStep(undefined)} />}
    </>
  );
}

/** What its pull request waits for, and since when. */
export function Wait({ assignment: { state, waiting } }: { assignment: Assignment }) {
  if (!waiting || (state !== "in_review" && waiting.state !== "publishing" && waiting.state !== "paused")) return null;
  const mark = issueMark(waiting.state);
  return (
    <Callout tone={mark.state === "person" || mark.state === "failed" ? "person" : "info"} title={mark.label}>
      {waiting.reason && <p>{spelledOut(waiting.reason)}</p>}
      <p className="text-muted">
        {waiting.waits_for && `${texts.waitsFor(spelledOut(waiting.waits_for))}. `}
        {waiting.since && (
          <>
            {texts.since} <Time at={waiting.since} />
          </>
        )}
      </p>
    </Callout>
  );
}
