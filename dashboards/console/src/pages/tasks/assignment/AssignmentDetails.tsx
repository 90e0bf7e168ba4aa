import { ArrowDown, RotateCcw, X } from "lucide-react";
import { useRef } from "react";
import { apiQuery, useCan, useQuery } from "@/api";
import { Details, type DetailsProps, Embedded, EntityLink, Section, useCommands } from "@/app";
import { spelledOut } from "@/lib/hidden";
import { texts } from "@/texts/assignments";
import { texts as campaigns } from "@/texts/campaigns";
import { texts as proposals } from "@/texts/proposals";
import { texts as tasks } from "@/texts/tasks";
import { Button, Callout, Code, devartCommand, ErrorText, KeyValues, Mark, Money, ShortId, Skeleton, Time } from "@/ui";
import { AssignProblems } from "@/ui/assign-problems";
import { issueMark } from "@/ui/issue-state";
import { PullLink } from "@/ui/proposal";
import { Verdict } from "@/ui/proposal-marks";
import { Proposal } from "../Issue";
import { obstacles } from "../task";
import { useReadsCode } from "../use-issue";
import { useTaskActions } from "../use-task-actions";
import { type Assignment, canRetry, currentTurn, isActive, type Turn, turnWithDiff } from "./assignment";
import { MessageBox } from "./MessageBox";
import { PullActions, Wait } from "./PullActions";
import { Turns } from "./Turns";

/** Charges and the state of a pull request change no task, so realtime does not report them. */
const POLL_MS = 5_000;

/** An assignment from its prompt to its pull request. */
export default function AssignmentDetails({ id }: DetailsProps) {
  const query = useQuery({
    ...apiQuery("/api/assignments/{id}", { path: { id } }),
    refetchInterval: ({ state }) => state.data !== undefined && isActive(state.data) && POLL_MS,
  });
  const change = useRef<HTMLDivElement>(null);
  const review = () => {
    change.current?.scrollIntoView();
    // On a small screen, the texts above the diff can fill it.
    const diff = change.current?.querySelector("[data-diff]");
    if (diff && diff.getBoundingClientRect().top > innerHeight) diff.scrollIntoView();
  };
  return (
    <Details<Assignment>
      query={query}
      title={({ title }) => title}
      mark={(it) => <Mark state={issueMark(it.shown_state).state} title={issueMark(it.shown_state).label} />}
      subtitle={(it) => (
        <>
          <span>{issueMark(it.shown_state).label}</span>
          <ShortId id={it.id} />
          <Time at={it.created_at} />
          <EntityLink kind="task" id={it.id} className="text-accent-ink">
            {texts.openTask}
          </EntityLink>
          {it.campaign && (
            <EntityLink kind="campaign" id={it.campaign} asPage className="text-accent-ink">
              {campaigns.open}
            </EntityLink>
          )}
        </>
      )}
      actions={(it) => <Actions assignment={it} review={review} />}
    >
      {(assignment) => {
        const turn = turnWithDiff(assignment);
        return (
          <>
            <Notices assignment={assignment} />
            <Facts assignment={assignment} />
            <Section title={texts.conversation}>
              <Turns assignment={assignment} />
              {assignment.host === "github" && !assignment.gets_webhooks && assignment.pull_request?.state === "open" && assignment.can_continue && (
                <Callout tone="info" title={texts.noWebhooks}>
                  <p>{texts.noWebhooksBody}</p>
                  <Code wraps text={devartCommand("assign", "--continue", id, "MESSAGE")} />
                </Callout>
              )}
              <MessageBox assignment={assignment} review={review} />
            </Section>
            {turn && (
              <div ref={change} className="scroll-mt-[calc(var(--header)+8px)]">
                <Section title={texts.change}>
                  <Change id={id} turn={turn} />
                </Section>
              </div>
            )}
          </>
        );
      }}
    </Details>
  );
}

function Actions({ assignment, review }: { assignment: Assignment; review: () => void }) {
  const actions = useTaskActions();
  const blocked = obstacles(assignment);
  const hasWaitingDiff = turnWithDiff(assignment)?.proposal_state === "pending";
  const retry = () => actions.retry(assignment);
  const cancel = () => void actions.cancel(assignment, texts.cancelBody);
  useCommands([
    hasWaitingDiff && { title: texts.review, run: review },
    canRetry(assignment) && { title: tasks.retry, needs: "supervisor", run: retry },
    !blocked.cancel && { title: tasks.cancelAction, needs: "supervisor", run: cancel },
  ]);
  return (
    <>
      {hasWaitingDiff && (
        <Button size="sm" icon={ArrowDown} onClick={review}>
          {texts.review}
        </Button>
      )}
      <PullActions assignment={assignment} />
      {canRetry(assignment) && (
        <Button size="sm" icon={RotateCcw} needs="supervisor" isBusy={actions.isBusy} onClick={retry}>
          {tasks.retry}
        </Button>
      )}
      {!blocked.cancel && (
        <Button size="sm" icon={X} needs="supervisor" isBusy={actions.isBusy} onClick={cancel}>
          {tasks.cancel}
        </Button>
      )}
    </>
  );
}

function Notices({ assignment }: { assignment: Assignment }) {
  const { status, error, needs_attention, next_id, repository, turns } = assignment;
  const outcome = assignment.why_not_needed ?? texts.outcomes[assignment.outcome ?? ""];
  const actions = useTaskActions();
  const mayAssign = useCan()("supervisor");
  const last = turns.at(-1);
  const retry = last?.status === "FAILED" && (
    <Button size="sm" needs="supervisor" isBusy={actions.isBusy} onClick={() => actions.retry({ id: last.task_id })}>
      {texts.retryTurn}
    </Button>
  );
  return (
    <>
      {status === "FAILED" && (
        <Callout tone="failed" title={texts.failed}>
          {error && <ErrorText isFolded error={error} />}
        </Callout>
      )}
      {(status === "CANCELLED" || status === "SKIPPED") && error && <Callout tone="info" title={spelledOut(error)} />}
      {outcome && <Callout tone="info" title={outcome} />}
      <Wait assignment={assignment} />
      {assignment.has_earlier_instructions && <Callout tone="person" title={campaigns.earlierOne} />}
      {needs_attention && (
        <Callout tone="person" title={texts.attention} action={retry}>
          {needs_attention}
        </Callout>
      )}
      {mayAssign && currentTurn(assignment)?.status === "TODO" && <AssignProblems repository={repository} />}
      {next_id && (
        <Callout tone="info" title={texts.continued}>
          <EntityLink kind="assignment" id={next_id} asPage className="text-accent-ink underline">
            {texts.openNext}
          </EntityLink>
        </Callout>
      )}
    </>
  );
}

function Facts({ assignment }: { assignment: Assignment }) {
  const { repository, base, branch, pull_request: pull, cost_usd, budget_usd, goal, dry_run, verdict } = assignment;
  const code = (text: string) => <code className="font-mono text-xs wrap-anywhere">{text}</code>;
  return (
    <div className="grid grid-cols-[repeat(auto-fit,minmax(min(100%,360px),1fr))] items-start gap-x-8 gap-y-2">
      <KeyValues
        items={[
          [texts.repository, repository],
          [assignment.host === "github" ? proposals.pull : texts.published, pull ? <PullLink {...pull} /> : proposals.noPull],
          verdict && [campaigns.verdict, <Verdict verdict={verdict} />],
          [proposals.total, <Money usd={cost_usd} />],
        ]}
      />
      <KeyValues
        items={[
          [texts.base, base ? code(base) : texts.defaultBranch],
          goal && [texts.form.goal, <span className="whitespace-pre-wrap">{code(spelledOut(goal))}</span>],
          dry_run && [texts.dryRun, texts.dryRunBody],
          budget_usd !== null && [texts.form.budget, <Money usd={budget_usd} />],
          pull && [proposals.branch, code(branch)],
          assignment.has_environment && [texts.commands, texts.givenCommands],
        ]}
      />
    </div>
  );
}

/** A diff that waits is shown as in the inbox, with its decisions. */
function Change({ id, turn: { proposal_id, proposal_state } }: { id: string; turn: Turn }) {
  const last = proposal_id && <Proposal key={proposal_id} id={proposal_id} state={proposal_state ?? undefined} />;
  if (!useReadsCode()) return last;
  return (
    <Embedded kind="approval" id={id} skeleton={<Skeleton height={240} />}>
      {last}
    </Embedded>
  );
}
