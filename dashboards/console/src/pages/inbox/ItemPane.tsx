import { ArrowDown, ChevronLeft, Maximize2 } from "lucide-react";
import { type ReactNode, useEffect, useRef, useState } from "react";
import { apiQuery, type Schemas, useCan, useQuery } from "@/api";
import { Account, useCommands, useOpen, usePlace } from "@/app";
import { spelledOut } from "@/lib/hidden";
import { texts as campaigns } from "@/texts/campaigns";
import { texts } from "@/texts/inbox";
import { askToDiscard, Badge, Button, Callout, cx, Mark, Money, Time, useNow, useUnsaved } from "@/ui";
import { isAssignment } from "@/ui/is-assignment";
import { useLacksPrompt } from "@/ui/lacks-prompt";
import { useProposal } from "@/ui/proposal";
import { callLimitOf, type InboxItem, isAlsoMerged, itemTitle, matterMark, matterWord, policiesOf, proposalOf, toolOf } from "@/ui/waiting";
import { type Choice, choicesOf, needsTask } from "./choices";
import { Content } from "./Content";
import { Decide } from "./Decide";
import { isAboutTask, taskIdOf } from "./matters";
import { NoApprovers } from "./NoApprovers";
import { endsSoon } from "./order";
import { Outdated } from "./Outdated";
import { PoliciesAsking } from "./PoliciesAsking";
import { ProposalAsked } from "./ProposalAsked";
import { ReplayAsked } from "./ReplayAsked";
import type { Answer } from "./send";
import { UnsentText } from "./UnsentText";
import { type Begun, useDraft } from "./use-draft";
import { useReview } from "./use-review";
import { useToolCall } from "./use-tool-call";
import type { Newer } from "./versions";
import { warningsOf } from "./warnings";

interface ItemPaneProps {
  item: InboxItem;
  isBusy: boolean;
  answer: (answer: Answer, isOnePress?: boolean) => void;
  /** Opens the request that has replaced this one. */
  show: (id: string) => void;
  /** It can no longer be decided. Without a newer version, `nothing` takes its place unless the user has written something. */
  outdated: { newer: Newer | null; nothing: ReactNode } | false;
  /** On another page, which does the scrolling. It can appear there at any moment, so its decisions have no keys. */
  isEmbedded?: boolean;
  /** Among a campaign's diffs: an answer covers the approvals `ids`, which `notice` and `below` show. */
  group?: { ids: readonly string[]; merges: boolean; notice: ReactNode; below: ReactNode; begun: Begun | null };
}

const FILLED_IN: readonly Choice["asks"][] = ["payload", "answer", "amount"];

/** One version of a thing that waits: what somebody has to know about it, and what they can do. */
export function ItemPane(props: ItemPaneProps) {
  const item = useWithoutVainRequest(props.item);
  const { isBusy, show, outdated, isEmbedded = false, group } = props;
  const scroller = useRef<HTMLDivElement>(null);
  const can = useCan();
  const { task, isLoading, blocked: byTask } = useTaskOf(item);
  const hasFixedPayload = !!task && isAssignment(task);
  const maySnooze = !isEmbedded && !group;
  const ids = group?.ids ?? [item.id];
  const merges = group?.merges ?? isAlsoMerged(item);
  const choices = choicesOf(item, can("supervisor"), merges)
    .filter(({ wish, asks }) => (maySnooze || !wish.endsWith("snooze")) && !(hasFixedPayload && asks === "payload"))
    .map((it) => (ids.length > 1 ? { ...it, label: campaigns.forEach(it.label, ids.length) } : it));
  const draft = useDraft(ids, choices, group?.begun);
  // Its label counts the group as it is now, which a second user can have made smaller.
  const open = choices.find(({ wish }) => wish === draft.open?.wish) ?? draft.open;
  const [isInBox, setInBox] = useState(false);
  // A payload, an answer or an amount is kept only by its box, unlike a note.
  const [hasFilledIn, setFilledIn] = useState(false);
  const proposalId = proposalOf(item);
  const review = useReview(item, (given, isOnePress) => void send(given, isOnePress), { isForGroup: ids.length > 1, merges });
  const answer = proposalId ? review.answer : (given: Answer, isOnePress?: boolean) => void send(given, isOnePress);
  const place = usePlace();
  // Line comments are stored, but only a proposal that waits shows them again.
  const strandedComments = outdated && review.comments.length > 0 ? [review.noteWith("")] : [];
  const hasText = hasFilledIn || draft.written().length > 0 || strandedComments.length > 0;
  const release = useUnsaved({ hasText, shownBy: isEmbedded ? (place === "drawer" ? ["open"] : []) : ["item", "part"] });
  const tool = toolOf(item);
  const call = useToolCall(proposalId ? undefined : tool?.callId);
  const frozen = outdated && (outdated.newer ? texts.changedBlocks : texts.noLongerWaits);
  const blocked = byTask ?? review.blocked ?? (tool && !proposalId && !call.data ? texts.argumentsNotRead : null);
  const question = item.replay_question;
  const warnings = tool && !question && item.approval ? warningsOf(item.approval) : [];
  const noApprovers = item.lacks_approvers && <NoApprovers quorum={item.approval?.quorum ?? 1} />;
  const drawer = useOpen();
  // What lies over it hides what would be decided.
  const isInSight = drawer.current === null || (isEmbedded && place === "drawer");

  function clear(): void {
    release();
    draft.clear();
    setFilledIn(false);
    setInBox(false);
  }
  async function send(given: Answer, isOnePress?: boolean): Promise<void> {
    if (draft.written(given.wish).length > 0 && !(await askToDiscard())) return;
    const onSent = () => {
      given.onSent?.();
      clear();
    };
    props.answer({ ...given, onSent }, isOnePress);
  }
  async function choose(choice: Choice | null): Promise<void> {
    if (choice?.asks === "nothing") {
      answer({ item, wish: choice.wish }, true);
      return;
    }
    if (hasFilledIn && !(await askToDiscard())) return;
    setFilledIn(false);
    // A box that is removed reports no blur.
    if (choice === null) setInBox(false);
    draft.setOpen(choice);
  }
  async function showNewer({ id, proposalId: next }: Newer): Promise<void> {
    if (hasFilledIn && !(await askToDiscard())) return;
    // Line comments belong to their proposal. For another one they become the note.
    const becomeNote = next !== proposalId && review.comments.length > 0;
    const back = choices.find(({ wish }) => wish === "back") ?? null;
    draft.passTo(id, becomeNote ? { open: open ?? back, notes: { ...draft.notes, back: review.noteWith(draft.notes.back ?? "") } } : {});
    if (becomeNote) review.discardComments();
    clear();
    show(id);
  }
  function discard(): void {
    if (outdated) review.discardComments();
    clear();
  }
  const scroll = (by: number) =>
    scroller.current?.scrollBy({ top: by * scroller.current.clientHeight * 0.85 });

  const hasKeys = !isEmbedded;
  useCommands([
    ...choices.map((choice) => {
      const isBlocked = isBusy || !!frozen || !!choice.objection || (needsTask(choice) && blocked !== null);
      // What is half written is not overtaken by a key that sends at once.
      const isOn = !isBlocked && (open === null || choice.asks !== "nothing");
      return isInSight && isOn && { title: choice.label, keys: hasKeys ? choice.keys : undefined, run: () => void choose(choice) };
    }),
    outdated && outdated.newer && { title: texts.showNewer, run: () => outdated.newer && void showNewer(outdated.newer) },
    !isEmbedded && task && { title: texts.openTask, keys: "o", run: () => drawer.open("task", task.id) },
    !isEmbedded && { title: texts.scrollDown, keys: "pagedown", run: () => scroll(1) },
    !isEmbedded && { title: texts.scrollUp, keys: "pageup", run: () => scroll(-1) },
  ]);

  const notices = (
    <>
      {group?.notice}
      {warnings.map(({ title, text }) => (
        <Callout key={title} tone="person" title={title}>
          <p className="wrap-anywhere">{spelledOut(text)}</p>
        </Callout>
      ))}
      {question && item.approval && <ReplayAsked question={question} approval={item.approval} />}
      {/* In the footer, it would cover the evidence on a phone. */}
      {choices.some(({ objection }) => objection) && noApprovers}
      {item.approval && policiesOf(item).length > 0 && <PoliciesAsking approval={item.approval} />}
    </>
  );
  const cost_usd = review.query.data?.proposal.cost_usd ?? item.cost_usd;
  const facts = item.approval && <Facts item={{ ...item, cost_usd }} approval={item.approval} task={task} />;
  if (outdated && !outdated.newer && open === null && !isInBox && !hasText) return outdated.nothing;
  return (
    <article
      aria-label={itemTitle(item)}
      className="flex min-h-0 grow flex-col"
      onFocusCapture={({ target }) => setInBox(target.closest("textarea, [role=dialog]") !== null)}
      onBlurCapture={({ relatedTarget }) => setInBox(!!relatedTarget?.closest("textarea, [role=dialog]"))}
    >
      <div ref={scroller} className={isEmbedded ? "-mb-112" : "scroll-slim min-h-0 grow overflow-y-auto"}>
        {proposalId ? (
          <ProposalAsked item={item} query={review.query} notices={notices} facts={facts} isEmbedded={isEmbedded} onEdited={(id) => void showNewer({ id, proposalId })} />
        ) : (
          <div className="flex max-w-3xl flex-col gap-6 px-4 py-5 sm:px-6">
            <Head item={item} />
            {notices}
            {facts}
            {item.trust === "external" && (
              <Callout tone="person" title={texts.externalTitle}>
                {texts.externalBody(task?.repository)}
              </Callout>
            )}
            <Content item={item} task={task} isLoading={isLoading} />
          </div>
        )}
        {group?.below}
      </div>
      {/* The two margins cancel out. They keep the sticky decisions out of view until the diff is near. */}
      <footer className={cx("shrink-0 border-t py-3", isEmbedded ? "sticky bottom-0 mt-112 bg-[var(--ground,var(--surface))]" : "relative bg-surface px-4 sm:px-6")}>
        {!proposalId && <MoreBelow scroller={scroller} onPress={() => scroll(1)} />}
        <div
          className={cx((!proposalId || open !== null) && "max-w-3xl")}
          onInput={() => open && FILLED_IN.includes(open.asks) && setFilledIn(true)}
        >
          {outdated && (
            <div className="mb-3 max-w-3xl">
              <Outdated before={review.query.data?.proposal} newer={outdated.newer} show={(it) => void showNewer(it)} />
            </div>
          )}
          {!question && open === null && noApprovers}
          {open === null && <UnsentText notes={[...draft.written(), ...(outdated && !outdated.newer ? strandedComments : [])]} discard={discard} />}
          <Decide
            item={item}
            task={task}
            choices={choices}
            open={open}
            isBusy={isBusy}
            blocked={blocked}
            frozen={frozen}
            review={review}
            note={(open && draft.notes[open.wish]) ?? ""}
            setNote={draft.setNote}
            hasKeys={hasKeys}
            choose={(it) => void choose(it)}
            answer={answer}
          />
          {choices.length === 1 && !item.objection && !can("supervisor") && (
            <p className="mt-2 text-sm text-muted">{texts.onlySupervisors}</p>
          )}
        </div>
      </footer>
    </article>
  );
}

/** The database refuses a request for changes to an assignment without a prompt. */
function useWithoutVainRequest(item: InboxItem): InboxItem {
  const issue = useProposal(proposalOf(item), item.id).data?.proposal.issue;
  return useLacksPrompt(issue?.assignment_id) ? { ...item, decisions: item.decisions.filter((it) => it !== "revise") } : item;
}

/** The task that it is about. Nobody approves a task that they have not been shown as it is now. */
function useTaskOf(item: InboxItem) {
  const id = taskIdOf(item);
  const query = useQuery({
    ...apiQuery("/api/tasks/{id}", { path: { id: id ?? "" } }),
    enabled: id !== null,
    refetchOnMount: "always",
  });
  // What would be edited has to be there, too.
  const isNeeded = isAboutTask(item) || item.kind === "task";
  const isShown = !isNeeded || (query.isFetchedAfterMount && query.data !== undefined);
  const blocked = isShown ? null : query.isError ? texts.notReadable : texts.notRead;
  return { task: query.data, isLoading: id !== null && query.isPending && !query.isError, blocked };
}

function Head({ item }: { item: InboxItem }) {
  const question = item.replay_question;
  return (
    <header className="flex flex-col gap-2">
      <div className="flex flex-wrap items-center gap-x-3 gap-y-1 text-sm text-muted">
        <Mark state={matterMark(item)} label={matterWord(item)} />
        {item.trust === "external" && <Badge tone="amber">{texts.external}</Badge>}
        {item.since && <Time at={item.since} />}
        {!item.approval && !!item.cost_usd && (
          <span>
            {texts.costSoFar} <Money usd={item.cost_usd} />
          </span>
        )}
      </div>
      <h2 className={cx("text-xl font-medium wrap-anywhere", question && "max-sm:text-base")}>
        {question ? spelledOut(question.text) : itemTitle(item)}
      </h2>
      {question && item.title && <p className="truncate text-sm text-muted">{texts.inTask(item.title)}</p>}
    </header>
  );
}

interface FactsProps {
  item: InboxItem;
  approval: Schemas["Approval"];
  task: Schemas["Task"] | undefined;
}

/** What it costs, who asks, how many agree and until when: side by side, always in the same place. */
function Facts({ item, approval, task }: FactsProps) {
  // A task that asks whether it may run costs what it says.
  const estimate = isAboutTask(item) ? task?.estimated_cost_usd : null;
  const asked =
    approval.eligible_role === "admin"
      ? texts.onlyAdmins
      : approval.eligible_people && texts.onlyPeople(approval.eligible_people.length);
  const callLimit = callLimitOf(item);
  // Supervisors cannot list viewers, so a budget request carries the name.
  const member = approval.subject === "allowance" && (approval.detail as { member?: string } | null)?.member;
  const facts: [name: string, value: ReactNode, note?: string | null][] = [
    callLimit
      ? [texts.moreCalls, callLimit]
      : [["budget", "allowance"].includes(approval.subject) ? texts.amount : texts.cost, <Money usd={item.cost_usd ?? estimate} />],
    [texts.by, member ? <span title={member}>{member}</span> : <Account id={approval.requested_by} />],
    [texts.votes, texts.votesOf(item.votes, approval.quorum), asked],
    [texts.ends, <Ends approval={approval} />, item.replay_question ? texts.endsInFailure : texts.endsHint],
  ];
  return (
    <dl className="grid grid-cols-2 gap-px overflow-hidden rounded border bg-line lg:grid-cols-4">
      {facts.map(([name, value, note]) => (
        <div key={name} className="flex min-w-0 flex-col gap-1 bg-surface px-3 py-2">
          <dt className="text-xs text-muted">{name}</dt>
          <dd className="tabular truncate text-base font-medium">{value}</dd>
          {note && <dd className="text-xs text-muted">{note}</dd>}
        </div>
      ))}
    </dl>
  );
}

function Ends({ approval }: { approval: Schemas["Approval"] }) {
  const now = useNow(false);
  if (!approval.expires_at) return texts.endsNever;
  const isLate = endsSoon(approval.expires_at, now);
  return <Time at={approval.expires_at} className={cx(isLate && "text-person")} />;
}

/** Says that not all of it is in sight. */
function MoreBelow({ scroller, onPress }: { scroller: { current: HTMLElement | null }; onPress: () => void }) {
  const [isMore, setMore] = useState(false);
  useEffect(() => {
    const element = scroller.current;
    if (!element) return;
    const look = () =>
      setMore(element.scrollTop + element.clientHeight < element.scrollHeight - 24);
    const observer = new ResizeObserver(look);
    observer.observe(element);
    if (element.firstElementChild) observer.observe(element.firstElementChild);
    element.addEventListener("scroll", look, { passive: true });
    return () => {
      observer.disconnect();
      element.removeEventListener("scroll", look);
    };
  }, [scroller]);
  if (!isMore) return null;
  return (
    <div className="pointer-events-none absolute inset-x-0 bottom-full flex justify-end px-4 pb-2 sm:justify-center">
      <Button
        size="sm"
        icon={ArrowDown}
        keys="pagedown"
        onClick={onPress}
        className="pointer-events-auto shadow-float"
      >
        {texts.moreBelow}
      </Button>
    </div>
  );
}

interface PaneBarProps {
  place: string;
  /** What was decided last. */
  outcome: string | null;
  back: (() => void) | null;
  backLabel?: string;
  /** Hides the list. */
  fill: (() => void) | null;
  children?: ReactNode;
}

/** Above what is open: where one is, and what one has just done. */
export function PaneBar({ place, outcome, back, backLabel = texts.backToList, fill, children }: PaneBarProps) {
  return (
    <div className="flex h-10 shrink-0 items-center gap-3 border-b px-4 text-xs text-muted sm:px-6">
      {back && (
        <Button kind="quiet" size="sm" icon={ChevronLeft} className="-ml-2" onClick={back}>
          {backLabel}
        </Button>
      )}
      <span className="tabular shrink-0 max-sm:hidden">{place}</span>
      <span role="status" className="ml-auto min-w-0 truncate">
        {outcome && <Mark state="done" label={outcome} />}
      </span>
      {children}
      {fill && (
        <Button kind="quiet" size="sm" icon={Maximize2} keys="f" onClick={fill}>
          {texts.fullPage}
        </Button>
      )}
    </div>
  );
}
