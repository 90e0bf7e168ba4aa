// Load this module through useProposal, which keeps the viewer out of the pages' bundles.
import { Download } from "lucide-react";
import { type ReactNode, useEffect, useRef } from "react";
import { api } from "@/api/client";
import type { Schemas } from "@/api/types";
import { cx } from "@/lib/cx";
import { spelledOut } from "@/lib/hidden";
import { Account } from "@/routing/actor";
import { EntityLink, PageLink } from "@/routing/links";
import { texts as campaigns } from "@/texts/campaigns";
import { texts } from "@/texts/proposals";
import { useAction } from "./actions";
import { Badge } from "./badge";
import { IconButton } from "./button";
import { Callout } from "./callout";
import { FilesDiff } from "./diff";
import { entriesOf } from "./diff-model";
import { ExactText } from "./exact-text";
import { Money } from "./money";
import { IssueFacts, IssueLink } from "./proposal";
import { Size } from "./proposal-marks";
import { Fold, Paths, Prose } from "./review-parts";
import { Names } from "./review-tests";
import { Goal, Verification } from "./review-verification";
import { watchDiff } from "./seen-diffs";
import { useWidth } from "./use-width";

export { noteOf } from "./review-note";

const COLUMNS_WIDTH = 900;

type Proposal = Schemas["Proposal"];

interface ReviewProps {
  proposal: Proposal;
  /** The parts that the inbox adds. */
  request?: { edit: ReactNode; votes: ReactNode; notices: ReactNode; facts: ReactNode; mayComment: boolean; isEmbedded: boolean };
}

/** Everything that a proposal would publish. Each part above the diff takes one line until it is opened. */
export function Review({ proposal, request }: ReviewProps) {
  const { body, reply, files, merge_commit } = proposal;
  const frame = useRef<HTMLDivElement>(null);
  const hasColumns = useWidth(frame) >= COLUMNS_WIDTH && body !== "";
  const diff = useRef<HTMLDivElement>(null);
  useEffect(() => (diff.current ? watchDiff(diff.current, proposal.id) : undefined), [proposal.id, files]);
  const summary = body && (
    <Fold title={reply === body && !proposal.opens_pull_request ? texts.summaryAndReply : texts.summary} preview={body} startsOpen={hasColumns}>
      <Prose text={body} startsCut={hasColumns} />
    </Fold>
  );
  return (
    <div ref={frame} className="flex min-w-0 flex-col gap-2 sm:gap-3">
      <Head proposal={proposal} request={request} />
      {request?.notices}
      {proposal.changes_workflows && (
        <Callout tone="person" title={texts.workflowsWarning}>
          {texts.workflowsWarningBody}
        </Callout>
      )}
      <div className={cx("rounded border bg-surface", hasColumns && "grid grid-cols-2 divide-x")}>
        {hasColumns && summary}
        <div className="divide-y">
          <Checks {...proposal} />
          <Requests {...proposal} />
          {!hasColumns && summary}
          <Texts {...proposal} />
          <BeyondDiff {...proposal} />
          {request && <Origin proposal={proposal} facts={request.facts} />}
        </div>
      </div>
      {files && (
        <div ref={diff} data-diff className="scroll-mt-[calc(var(--header,0px)+8px)]">
          {files.length === 0 ? (
            <Callout tone="info" title={merge_commit ? texts.onlyMerge : texts.onlyTitle} />
          ) : (
            <FilesDiff files={files} proposal={proposal} mayComment={request?.mayComment} />
          )}
        </div>
      )}
    </div>
  );
}

/** All but the diff of a proposal whose change is shown with another one. `children` are notices. */
export function SameChange({ proposal, children }: { proposal: Proposal; children: ReactNode }) {
  const { issue, title, pull_request_title, body, files } = proposal;
  return (
    <section aria-label={issue.repository} className="divide-y rounded border bg-surface text-sm">
      <div className="flex flex-col gap-2 px-3 py-2">
        <h3 className="wrap-anywhere">
          <IssueLink issue={issue} /> <span className="ml-2 font-medium">{spelledOut(pull_request_title ?? title)}</span>
        </h3>
        {body && <Prose text={body} />}
        {children}
      </div>
      <Texts {...proposal} startsOpen />
      <Checks {...proposal} />
      <Requests {...proposal} />
      <BeyondDiff {...proposal} />
      <Fold title={campaigns.inContext} aside={<Flags proposal={proposal} />}>
        <FilesDiff files={files ?? []} proposal={proposal} />
      </Fold>
    </section>
  );
}

/** Equal lines can be in files that differ in what the lines do not show. */
function Flags({ proposal }: { proposal: Proposal }) {
  const flags = new Set(entriesOf(proposal.files ?? [], proposal).flatMap((it) => it.flags));
  return [...flags].map((flag) => (
    <Badge key={flag} tone="amber">
      {flag}
    </Badge>
  ));
}

function Checks({ verification, task_id }: Proposal) {
  return (
    <>
      <Verification verification={verification} taskId={task_id} />
      {verification.goal && <Goal goal={verification.goal} taskId={task_id} />}
    </>
  );
}

/** The comments and messages that a revised proposal answers. */
function Requests({ requests }: Proposal) {
  if (requests.length === 0) return null;
  const preview = requests.join(" ").replace(/^The approver requested changes:/, "");
  return (
    <Fold title={texts.requests} preview={preview.trim()}>
      {requests.map((text, at) => (
        <ExactText key={at} action={text.replaceAll("\r\n", "\n")} />
      ))}
    </Fold>
  );
}

function Cost({ cost_usd, issue }: Proposal) {
  if (issue.cost_usd === cost_usd) return <Money usd={cost_usd} />;
  return (
    <span>
      <Money usd={cost_usd} /> {texts.ownCost} <Money usd={issue.cost_usd} /> {texts.allCost}
    </span>
  );
}

function Head({ proposal, request }: ReviewProps) {
  const { task_id: id, patch_file_id: file, issue, files, pull_request_title, edited_by } = proposal;
  const download = useAction({
    run: () => api.download("proposal.patch", "/api/tasks/{id}/files/{file_id}", { path: { id, file_id: file ?? "" } }),
    touches: [],
  });
  return (
    <header className="flex flex-col gap-1">
      <div className="flex items-center gap-1">
        <h2 className={cx("grow font-medium wrap-anywhere", request && !request.isEmbedded && "sm:text-xl")}>{spelledOut(pull_request_title ?? proposal.title)}</h2>
        {request?.edit}
        {file && <IconButton size="sm" icon={Download} label={texts.download} isBusy={download.isBusy} onClick={() => download.start()} />}
      </div>
      <div className="flex flex-wrap items-center gap-x-3 text-sm text-muted">
        {pull_request_title && !proposal.opens_pull_request && <Badge tone="blue">{texts.newTitle}</Badge>}
        {request && !request.isEmbedded && (
          <span>
            {!issue.number && `${texts.assignedIn} `}
            <IssueLink issue={issue} />
          </span>
        )}
        {files && <Size files={files.length} additions={proposal.additions} deletions={proposal.deletions} />}
        {texts.makers[proposal.made_by] && <span>{texts.makers[proposal.made_by]}</span>}
        {proposal.models.length > 0 && <span>{proposal.models.join(", ")}</span>}
        <Cost {...proposal} />
        {request?.votes}
        {edited_by && (
          <span>
            {texts.editedBy} <Account id={edited_by} />
          </span>
        )}
        {request && (
          <EntityLink kind="task" id={id} className="text-accent-ink">
            {texts.activity}
          </EntityLink>
        )}
        {!request && proposal.state === "pending" && (
          <PageLink to="/inbox" search={{ item: id }}>
            {texts.openReview}
          </PageLink>
        )}
      </div>
    </header>
  );
}

/** The published texts besides the title and the summary. */
function Texts({ title, body, reply, commit_message, pull_request_title, files, merge_commit, labels, reviewers, startsOpen }: Proposal & { startsOpen?: boolean }) {
  const hasCommit = files?.length !== 0 || merge_commit !== null;
  const message = commit_message ?? (pull_request_title && title);
  return (
    <>
      {reply && reply !== body && (
        <Fold title={texts.reply} preview={reply} startsOpen={startsOpen}>
          <p className="text-muted">{texts.replyHint}</p>
          <Prose text={reply} />
        </Fold>
      )}
      {labels.length + reviewers.length > 0 && (
        <Fold title={texts.triage} preview={[...labels, ...reviewers].join(", ")} startsOpen={startsOpen}>
          <Names title={texts.labels} names={labels} />
          <Names title={texts.reviewers} names={reviewers} />
        </Fold>
      )}
      {hasCommit && message && (
        <Fold title={texts.commitMessage} preview={message} startsOpen={startsOpen}>
          <ExactText action={message} />
        </Fold>
      )}
    </>
  );
}

/** The files that matter because the diff does not have them. */
function BeyondDiff({ files, left_out, merge_commit, dropped_paths, changed_paths }: Proposal) {
  const shown = new Set(files?.flatMap((it) => [it.path, it.previous_path]));
  const reverted = (files && changed_paths?.filter((path) => !shown.has(path))) ?? [];
  return (
    <>
      {merge_commit && (
        <Fold title={texts.merge} aside={dropped_paths.length > 0 && <Badge tone="amber">{texts.dropped(dropped_paths.length)}</Badge>}>
          <p>{texts.mergeHint(merge_commit.slice(0, 7))}</p>
          <Paths hint={texts.droppedHint} paths={dropped_paths} />
        </Fold>
      )}
      {left_out.length > 0 && (
        <Fold title={texts.leftOut} preview={left_out.join(", ")} aside={<Badge tone="amber">{left_out.length}</Badge>}>
          <Paths hint={texts.leftOutHint} paths={left_out} />
        </Fold>
      )}
      {reverted.length > 0 && (
        <Fold title={texts.reverted} preview={reverted.join(", ")}>
          <Paths hint={texts.revertedHint} paths={reverted} />
        </Fold>
      )}
    </>
  );
}

/** The request that the agent was given. */
function Origin({ proposal, facts }: { proposal: Proposal; facts: ReactNode }) {
  const { issue, issue_text } = proposal;
  return (
    <Fold title={issue.number ? texts.details : texts.assignmentDetails} preview={issue.title}>
      <IssueFacts issue={issue} opensPull={proposal.opens_pull_request} />
      {facts}
      {issue_text && (
        <div>
          <h3 className="mb-1 font-medium">{issue.number ? texts.issueText : texts.prompt}</h3>
          <ExactText action={issue_text.replaceAll("\r\n", "\n")} />
        </div>
      )}
    </Fold>
  );
}
