import { spelledOut } from "@/lib/hidden";
import { texts } from "@/texts/campaigns";
import { type Column, Mark, Money, safeUrl } from "@/ui";
import type { CampaignRow } from "@/ui/campaign";
import { assignmentState, issueMark } from "@/ui/issue-state";
import { EditsTests, GoalVerdict, Size, Verdict } from "@/ui/proposal-marks";
import { causeOf } from "./campaign";

/** `hasKeys`: a repository can have an assignment of each of several templates. */
export function columnsOf(hasKeys: boolean, hasGoals: boolean, editsTests: boolean): Column<CampaignRow>[] {
  const columns: Column<CampaignRow>[] = [
    {
      id: "repository",
      header: texts.repository,
      width: "minmax(140px, 3fr)",
      phone: "title",
      sort: (it) => it.repository.toLowerCase(),
      cell: ({ repository, key }) => (
        <span className="truncate" title={repository}>
          {repository} {hasKeys && <span className="text-xs text-muted">{key}</span>}
        </span>
      ),
    },
    {
      id: "state",
      header: texts.state,
      width: "minmax(140px, 4fr)",
      phone: "detail",
      cell: (it) => <State row={it} />,
    },
    {
      id: "goal",
      header: texts.goal,
      width: "84px",
      sort: (it) => it.goal,
      cell: (it) => <Goal row={it} />,
    },
    {
      id: "verification",
      header: texts.verification,
      width: editsTests ? "188px" : "104px",
      phone: "detail",
      sort: (it) => (it.is_flaky ? "flaky" : it.verification),
      cell: ({ verification: status, is_flaky, edited_tests }) =>
        status && (
          <span className="flex gap-1">
            <Verdict status={status} label={texts.verdicts[status]} isFlaky={is_flaky} />
            <EditsTests count={edited_tests} />
          </span>
        ),
    },
    {
      id: "size",
      header: texts.size,
      width: "128px",
      from: 920,
      sort: (it) => it.files && (it.additions ?? 0) + (it.deletions ?? 0),
      cell: ({ files, additions, deletions }) =>
        files !== null && (
          <Size files={files} additions={additions ?? 0} deletions={deletions ?? 0} />
        ),
    },
    {
      id: "cost",
      header: texts.cost,
      width: "76px",
      align: "right",
      sort: (it) => it.cost_usd,
      cell: ({ cost_usd }) => (
        <Money usd={cost_usd} className={cost_usd === 0 ? "text-faint" : ""} />
      ),
    },
    {
      id: "pull",
      header: texts.pull,
      width: "80px",
      from: 740,
      phone: "detail",
      align: "right",
      sort: (it) => it.pull_request?.number,
      cell: ({ pull_request: pull }) =>
        pull && (
          <a
            href={safeUrl(pull.url)}
            target="_blank"
            rel="noreferrer"
            className="text-accent-ink hover:underline"
          >
            #{pull.number}
          </a>
        ),
    },
  ];
  return columns.filter(({ id }) => hasGoals || id !== "goal");
}

/** The state, and the cause of a failure or of a skipped assignment. */
function State({ row }: { row: CampaignRow }) {
  const { line, whole } = causeOf(row);
  return (
    <>
      <Mark {...issueMark(assignmentState(row))} className="shrink-0" />
      {line && (
        <span title={spelledOut(whole)} className="ml-2 truncate text-muted">
          {spelledOut(line)}
        </span>
      )}
    </>
  );
}

/** A goal that fails on the base is the reason for the work, and no failure. */
function Goal({ row: { goal, proposal_id } }: { row: CampaignRow }) {
  if (goal === null) return null;
  if (proposal_id !== null) return <GoalVerdict status={goal} label={texts.goals[goal]} />;
  return (
    <span className="px-2 text-muted">
      {goal === "failed" ? texts.unmetOnBase : texts.goals[goal]}
    </span>
  );
}
