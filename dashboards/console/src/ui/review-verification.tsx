import { api } from "@/api/client";
import type { Schemas } from "@/api/types";
import { withoutColors } from "@/lib/colors";
import { formatDuration } from "@/lib/format";
import { spelledOut } from "@/lib/hidden";
import { texts } from "@/texts/proposals";
import { useAction } from "./actions";
import { Badge } from "./badge";
import { Button } from "./button";
import { ExactText } from "./exact-text";
import { Mark } from "./mark";
import { EditsTests, GoalVerdict, Verdict } from "./proposal-marks";
import { Fold, Paths } from "./review-parts";
import { Names, Tests } from "./review-tests";

type Result = Schemas["Proposal"]["verification"];
type Run = Result["commands"][number];

const hasFailed = ({ exit_code, problem }: Run) => exit_code !== 0 || problem != null;

/** The commands that the runner ran on the proposed tree. The verdict is the database's, and is never derived here. */
export function Verification({ verification, taskId }: { verification: Result; taskId: string }) {
  const { verdict, status, reason, agent, tree, commands, parent_commands, earlier_commands, edited_tests, is_flaky, repairs } = verification;
  const named = commands.filter(status === "failed" ? hasFailed : (it) => it.stage === "verify");
  const isRequesters = verification.commands_from === "assignment";
  const isInferred = verification.commands_from === "inferred";
  const { summary, failed_tests, missing_tests, old_test_commands } = verification;
  const alsoFails = verification.also_fails_without_change && verification.tests === null;
  const aside = (
    <>
      {is_flaky && <Badge tone="amber">{texts.flaky}</Badge>}
      {isInferred && <Badge tone="amber">{texts.inferredCommands}</Badge>}
      {isRequesters && <Badge tone="amber">{texts.requestersCommands}</Badge>}
      {alsoFails && <Badge>{texts.alsoFails}</Badge>}
      <EditsTests count={edited_tests.length} />
      {repairs > 0 && <Badge>{texts.repairs(repairs)}</Badge>}
    </>
  );
  return (
    <Fold
      title={<Verdict verdict={verdict} />}
      preview={reason ?? (verification.tests && summary) ?? named.map((it) => it.name).join(", ")}
      aside={aside}
      startsOpen={verdict === "tests_changed" || failed_tests.some((it) => it.is_new) || missing_tests.length > 0}
    >
      {reason && <p>{spelledOut(reason)}</p>}
      <Tests {...verification} />
      <Paths hint={texts.editedTestsHint} paths={edited_tests} />
      <Paths hint={texts.uncoveredHint} paths={verification.uncovered_paths} />
      {verdict === "no_new_failures" && <p>{texts.noNewFailuresHint}</p>}
      {isInferred && <p>{texts.inferredCommandsHint}</p>}
      <Names title={texts.notCovered} names={verification.not_covered} />
      {isRequesters && <p>{texts.requestersCommandsHint}</p>}
      {alsoFails && <p>{texts.alsoFailsHint}</p>}
      {tree && commands.length > 0 && <p className="text-muted">{texts.ranOn(agent, tree.slice(0, 7))}</p>}
      <Runs runs={commands} taskId={taskId} opensFailed />
      {old_test_commands.length > 0 && <p className="font-medium">{texts.oldTestsRun}</p>}
      <Runs runs={old_test_commands} taskId={taskId} opensFailed={verification.failed_old_tests.length === 0} />
      {earlier_commands && <p className="font-medium">{texts.earlierRun}</p>}
      <Runs runs={earlier_commands ?? []} taskId={taskId} opensFailed />
      {!!parent_commands?.length && <p className="font-medium">{texts.withoutChange}</p>}
      <Runs runs={parent_commands ?? []} taskId={taskId} opensFailed={false} />
      <Paths hint={texts.repairedHint} paths={verification.repaired_paths} />
    </Fold>
  );
}

function Runs({ runs, taskId, opensFailed }: { runs: Run[]; taskId: string; opensFailed: boolean }) {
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
            <Output {...run} taskId={taskId} />
          </Fold>
        );
      })}
    </div>
  );
}

/** The assignment's goal, which has a status of its own. */
export function Goal({ goal, taskId }: { goal: NonNullable<Result["goal"]>; taskId: string }) {
  const { status, command, is_required } = goal;
  return (
    <Fold title={<GoalVerdict status={status} />} preview={command} aside={<Facts {...goal} />} startsOpen={status === "failed"}>
      {!is_required && <p className="text-muted">{texts.goalReported}</p>}
      <Output {...goal} taskId={taskId} hasRun={status !== "not_run"} />
    </Fold>
  );
}

function Facts({ exit_code, seconds }: { exit_code?: number | null; seconds: number | null }) {
  const facts = [exit_code && texts.exitCode(exit_code), seconds !== null && formatDuration(seconds * 1000)];
  return <span className="tabular text-xs text-muted">{facts.filter(Boolean).join(" · ")}</span>;
}

type OutputProps = Pick<Run, "command" | "problem" | "output" | "output_file"> & { taskId: string; hasRun?: boolean };

function Output({ command, problem, output, output_file, taskId, hasRun = true }: OutputProps) {
  return (
    <>
      {problem && <p className="wrap-anywhere text-failed first-letter:uppercase">{spelledOut(problem)}</p>}
      {command && <ExactText action={command.trimEnd()} />}
      {output ? (
        // The reversed column starts at the end, where test runners report.
        <div className="scroll-slim flex max-h-80 flex-col-reverse overflow-y-auto">
          <ExactText action={withoutColors(output).replace(/\r\n?/g, "\n")} />
        </div>
      ) : (
        hasRun && <p className="text-muted">{output === "" ? texts.noOutput : texts.outputRestricted}</p>
      )}
      {output && output_file && <WholeOutput id={taskId} name={output_file} />}
    </>
  );
}

function WholeOutput({ id, name }: { id: string; name: string }) {
  const download = useAction({
    run: async () => {
      const { items } = await api.get("/api/tasks/{id}/files", { path: { id } });
      const file = items.find((it) => it.kind === "output" && it.name === name);
      if (!file) throw new Error(texts.noWholeOutput);
      await api.download(name, "/api/tasks/{id}/files/{file_id}", { path: { id, file_id: file.id } });
    },
    touches: [],
  });
  return (
    <Button size="sm" className="self-start" isBusy={download.isBusy} onClick={() => download.start()}>
      {texts.wholeOutput}
    </Button>
  );
}
