import { spelledOut } from "@/lib/hidden";
import { texts } from "@/texts/campaigns";
import { Badge, type Column, cx, Mark, Money, safeUrl, Time } from "@/ui";
import type { CampaignRow } from "@/ui/campaign";
import { issueMark } from "@/ui/issue-state";
import { EditsTests, EditsWorkflows, GoalVerdict, Size, Verdict } from "@/ui/proposal-marks";
import { causeOf } from "./campaign";

/** What some row of the table has. */
interface Contents {
  /** A repository can have an assignment of each of several templates. */
  hasKeys: boolean;
  hasGoals: boolean;
  hasTests: boolean;
  /** A change edits tests or workflows. */
  hasMarks: boolean;
  /** A verdict has more than one word. */
  hasDoubts: boolean;
  /** A state has a cause beside it. */
  hasCauses: boolean;
}

export function columnsOf({ hasKeys, hasGoals, hasTests, hasMarks, hasDoubts, hasCauses }: Contents): Column<CampaignRow>[] {
  const columns: Column<CampaignRow>[] = [
    {
      id: "repository",
      header: texts.repository,
      width: "minmax(120px, 1fr)",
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
      width: `minmax(${hasCauses ? 260 : 160}px, 3fr)`,
      phone: "detail",
      cell: (it) => <State row={it} />,
    },
    {
      id: "since",
      header: texts.since,
      width: "72px",
      from: 900,
      sort: (it) => it.waiting?.since,
      cell: ({ waiting }) => waiting?.since && <Time at={waiting.since} />,
    },
    {
      id: "goal",
      header: texts.goal,
      width: "76px",
      sort: (it) => it.goal,
      cell: (it) => <Goal row={it} />,
    },
    {
      id: "verdict",
      header: texts.verdict,
      width: `${(hasDoubts ? 148 : 104) + (hasMarks ? 64 : 0)}px`,
      phone: "detail",
      sort: (it) => it.verdict,
      cell: ({ verdict, edited_tests, changes_workflows }) =>
        verdict && (
          <span className="flex gap-1">
            <Verdict verdict={verdict} />
            {changes_workflows && <EditsWorkflows />}
            {verdict !== "tests_changed" && <EditsTests count={edited_tests} />}
          </span>
        ),
    },
    {
      id: "tests",
      header: texts.tests,
      width: "minmax(88px, 1fr)",
      from: 1040,
      sort: (it) => it.tests?.passed,
      cell: ({ tests }) =>
        tests && (
          <span className="truncate" title={texts.testCounts(tests)}>
            {texts.testCounts(tests)}
          </span>
        ),
    },
    {
      id: "maker",
      header: texts.madeBy,
      width: "60px",
      from: 820,
      sort: (it) => it.made_by,
      cell: ({ made_by }) => made_by && texts.makers[made_by],
    },
    {
      id: "size",
      header: texts.size,
      width: "112px",
      from: hasTests ? 1400 : 1040,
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
        pull?.url && (
          <a
            href={safeUrl(pull.url)}
            target="_blank"
            rel="noreferrer"
            className="text-accent-ink hover:underline"
          >
            {pull.number ? `#${pull.number}` : texts.openBranch}
          </a>
        ),
    },
  ];
  return columns.filter(({ id }) => (hasGoals || id !== "goal") && (hasTests || id !== "tests"));
}

/** The state, and the cause of a failure or of a skipped assignment. */
function State({ row }: { row: CampaignRow }) {
  const { line, whole } = causeOf(row);
  return (
    <>
      <Mark {...issueMark(row.shown_state)} className="shrink-0" />
      {row.has_earlier_instructions && (
        <span className="ml-2 shrink-0 max-sm:hidden">
          <Badge tone="amber">{texts.earlier}</Badge>
        </span>
      )}
      {line && (
        <span title={spelledOut(whole)} className={cx("ml-2 line-clamp-2 leading-4 wrap-anywhere whitespace-normal text-muted max-sm:line-clamp-1", row.verdict && "max-sm:hidden")}>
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
