import type { Schemas } from "@/api/types";
import { formatDuration } from "@/lib/format";
import { spelledOut } from "@/lib/hidden";
import { texts } from "@/texts/proposals";
import { Badge } from "./badge";
import { ExactText } from "./exact-text";
import { Mark } from "./mark";
import { GoalVerdict, Verdict } from "./proposal-marks";
import { Fold, Paths } from "./review-parts";

type Result = Schemas["Proposal"]["verification"];
type Run = Result["commands"][number];

const TERMINAL_COLOR = /\u001b\[[\d;]*m/g;

const hasFailed = ({ exit_code, problem }: Run) => exit_code !== 0 || problem != null;

/** The commands that the runner ran on the proposed tree. The status is the database's, and is never derived here. */
export function Verification({ verification }: { verification: Result }) {
  const { status, reason, agent, tree, commands, parent_commands, repairs } = verification;
  const named = commands.filter(status === "failed" ? hasFailed : (it) => it.stage === "verify");
  const isRequesters = verification.commands_from === "assignment";
  const aside = (
    <>
      {isRequesters && <Badge tone="amber">{texts.requestersCommands}</Badge>}
      {verification.also_fails_without_change && <Badge>{texts.alsoFails}</Badge>}
      {repairs > 0 && <Badge>{texts.repairs(repairs)}</Badge>}
    </>
  );
  return (
    <Fold title={<Verdict status={status} />} preview={reason ?? named.map((it) => it.name).join(", ")} aside={aside}>
      {reason && <p>{spelledOut(reason)}</p>}
      {isRequesters && <p>{texts.requestersCommandsHint}</p>}
      {tree && commands.length > 0 && <p className="text-muted">{texts.ranOn(agent, tree.slice(0, 7))}</p>}
      <Runs runs={commands} opensFailed />
      {!!parent_commands?.length && <p className="font-medium">{texts.withoutChange}</p>}
      <Runs runs={parent_commands ?? []} opensFailed={false} />
      <Paths hint={texts.repairedHint} paths={verification.repaired_paths} />
    </Fold>
  );
}

function Runs({ runs, opensFailed }: { runs: Run[]; opensFailed: boolean }) {
  return (
    <div className="divide-y rounded border empty:hidden">
      {runs.map((run, at) => {
        const mark = hasFailed(run) ? <Mark state="failed" title={texts.failed} /> : <Mark state="done" title={texts.passed} />;
        return (
          <Fold
            key={at}
            title={<>{mark} {spelledOut(run.name)}</>}
            preview={run.command}
            aside={<Facts {...run} />}
            startsOpen={opensFailed && hasFailed(run)}
          >
            <Output {...run} />
          </Fold>
        );
      })}
    </div>
  );
}

/** The assignment's goal, which has a status of its own. */
export function Goal({ goal }: { goal: NonNullable<Result["goal"]> }) {
  const { status, command, is_required } = goal;
  return (
    <Fold title={<GoalVerdict status={status} />} preview={command} aside={<Facts {...goal} />} startsOpen={status === "failed"}>
      {!is_required && <p className="text-muted">{texts.goalReported}</p>}
      <Output {...goal} hasRun={status !== "not_run"} />
    </Fold>
  );
}

function Facts({ exit_code, seconds }: { exit_code?: number | null; seconds: number | null }) {
  const facts = [exit_code && texts.exitCode(exit_code), seconds !== null && formatDuration(seconds * 1000)];
  return <span className="tabular text-xs text-muted">{facts.filter(Boolean).join(" · ")}</span>;
}

function Output({ command, problem, output, hasRun = true }: Pick<Run, "command" | "problem" | "output"> & { hasRun?: boolean }) {
  return (
    <>
      {problem && <p className="wrap-anywhere text-failed first-letter:uppercase">{spelledOut(problem)}</p>}
      {command && <ExactText action={command.trimEnd()} />}
      {output ? (
        // The reversed column starts at the end, where test runners report.
        <div className="scroll-slim flex max-h-80 flex-col-reverse overflow-y-auto">
          <ExactText action={output.replace(TERMINAL_COLOR, "").replace(/\r\n?/g, "\n")} />
        </div>
      ) : (
        hasRun && <p className="text-muted">{output === "" ? texts.noOutput : texts.outputRestricted}</p>
      )}
    </>
  );
}
