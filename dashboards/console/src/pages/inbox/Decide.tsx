import { type KeyboardEvent, type ReactNode, useId, useLayoutEffect, useRef, useState } from "react";
import { isSameJson, type Schemas, useMe, useQuery } from "@/api";
import { isSendKey, useCommands, useKeys } from "@/app";
import { spelledOut } from "@/lib/hidden";
import { texts } from "@/texts/inbox";
import { texts as proposals } from "@/texts/proposals";
import { texts as ui } from "@/texts/ui";
import { Badge, Button, Combobox, JsonInput, KeysOnButton, Labelled, MoneyInput, SchemaFields, Textarea } from "@/ui";
import { variablesOf } from "@/ui/variables";
import { type InboxItem, proposalOf } from "@/ui/waiting";
import { answerForm } from "./answer-form";
import { refusalOf } from "./budget";
import { type Choice, needsTask } from "./choices";
import { peopleQuery } from "./inbox";
import { laterTimes } from "./order";
import type { Answer } from "./send";
import { stepResult } from "./step-result";
import { useServices } from "./TaskContent";
import type { Review } from "./use-review";

/** The database's limit on a decision's comment. */
const LONGEST_NOTE = 20_000;

export interface DecideProps {
  item: InboxItem;
  task: Schemas["Task"] | undefined;
  choices: readonly Choice[];
  /** What is being said, before it is sent. */
  open: Choice | null;
  isBusy: boolean;
  /** Why nothing can be approved yet. */
  blocked: string | null;
  /** Why nothing can be decided any longer. */
  frozen: string | false;
  review: Review;
  /** The text of the open choice. */
  note: string;
  setNote: (text: string) => void;
  hasKeys: boolean;
  choose: (choice: Choice | null) => void;
  answer: (answer: Answer) => void;
}

/** The decisions, each with its key; or what has to be said with one. */
export function Decide(props: DecideProps) {
  const { item, choices, open, isBusy, blocked, frozen, review, hasKeys, choose } = props;
  if (open) return <Said key={open.wish} {...props} choice={open} />;
  // Where two answers are as likely, none is suggested.
  const primary = choices.some(({ wish }) => wish === "happened") ? null : item.question ? "answer" : "yes";
  return (
    <div className="flex flex-wrap items-center gap-2">
      {choices.map((choice) => (
        <Button
          key={choice.wish}
          kind={choice.wish === primary ? "primary" : "plain"}
          isBusy={isBusy && choice.wish === "yes"}
          blocked={frozen || (choice.objection ? sentence(choice.objection) : needsTask(choice) && blocked)}
          onClick={() => choose(choice)}
          className="max-sm:grow"
        >
          {choice.label}
          {choice.wish === "back" && review.comments.length > 0 && <Badge tone="amber">{review.comments.length}</Badge>}
          {hasKeys && <KeysOnButton keys={choice.keys} isFilled={choice.wish === primary} />}
        </Button>
      ))}
      {objectionsTo(item, choices).map((text) => (
        <p key={text} className="text-sm text-muted">
          {text}
        </p>
      ))}
    </div>
  );
}

/** Why the user cannot approve, or cannot give some of the named answers. */
function objectionsTo(item: InboxItem, choices: readonly Choice[]): string[] {
  if (!item.replay_question) return item.objection && !item.lacks_approvers ? [sentence(item.objection)] : [];
  const reasons = new Set(choices.flatMap(({ objection }) => objection ?? []));
  return [...reasons].map((reason) => {
    const labels = choices.filter(({ objection }) => objection === reason).map(({ label }) => label);
    return `${texts.cannotAnswer(labels)} ${sentence(reason)}`;
  });
}

function sentence(text: string): string {
  return `${text.charAt(0).toUpperCase()}${text.slice(1).replace(/\.$/, "")}.`;
}

function Said(props: DecideProps & { choice: Choice }) {
  if (props.choice.wish === "back" && proposalOf(props.item)) return <Changes {...props} />;
  switch (props.choice.asks) {
    case "reason":
    case "maybe-reason":
      return <Reason {...props} />;
    case "person":
      return <Person {...props} />;
    case "service":
      return <Service {...props} />;
    case "payload":
      return <Payload {...props} />;
    case "answer":
      return <QuestionAnswer {...props} />;
    case "amount":
      return <Amount {...props} />;
    case "result":
      return <StepResult {...props} />;
    default:
      return <Time {...props} />;
  }
}

interface FrameProps {
  props: DecideProps & { choice: Choice };
  /** Why it cannot be sent yet. */
  missing: string | false;
  send: () => void;
  /** On the button. Default: the label of the choice. */
  action?: string;
  children: ReactNode;
}

/** Ctrl+Enter sends, Escape goes back. */
function Frame({ props, missing, send, action, children }: FrameProps) {
  const back = () => props.choose(null);
  useKeys({ escape: back });
  const ref = useRef<HTMLDivElement>(null);
  // A key that is pressed before the next paint already belongs in the box.
  useLayoutEffect(() => {
    const box = ref.current?.querySelector<HTMLElement>("textarea, input, [role=combobox]");
    box?.focus();
    if (box instanceof HTMLTextAreaElement) box.setSelectionRange(box.value.length, box.value.length);
  }, []);
  const onKeyDown = (event: KeyboardEvent) => {
    if (!isSendKey(event)) return;
    event.preventDefault();
    if (!props.frozen && !missing && !props.isBusy) send();
  };
  return (
    // What is in it is used; the frame hears the keys that end it.
    // eslint-disable-next-line jsx-a11y/no-static-element-interactions
    <div ref={ref} className="flex flex-col gap-2" onKeyDown={onKeyDown}>
      {children}
      <div className="flex items-center gap-2">
        <Button
          kind="primary"
          isBusy={props.isBusy}
          blocked={props.frozen || missing}
          onClick={send}
          keys="mod+enter"
        >
          {action ?? props.choice.label}
        </Button>
        <Button kind="quiet" onClick={back} keys="escape">
          {texts.back}
        </Button>
      </div>
    </div>
  );
}

function Reason(props: DecideProps & { choice: Choice }) {
  const { choice, item, answer, note: comment, setNote } = props;
  const id = useId();
  const isOptional = choice.asks === "maybe-reason";
  const question = isOptional
    ? texts.reasonCancel
    : choice.wish === "back"
      ? texts.reasonBack
      : item.objection
        ? texts.reasonWithdraw
        : texts.reasonNo;
  const hint = choice.wish === "back" ? texts.reasonBackHint : texts.reasonNoHint;
  return (
    <Frame
      props={props}
      missing={!isOptional && comment.trim() === "" && texts.reasonMissing}
      send={() => answer({ item, wish: choice.wish, comment: comment.trim() })}
    >
      <Labelled id={id} label={question} hint={isOptional ? undefined : hint} error={null}>
        <Textarea id={id} maxLength={2000} value={comment} onChange={setNote} />
      </Labelled>
    </Frame>
  );
}

/** A request for changes to a proposal, with the comments on its lines. */
function Changes(props: DecideProps & { choice: Choice }) {
  const { choice, item, review, answer, note, setNote } = props;
  const id = useId();
  const comment = review.noteWith(note);
  const tooLong = comment.length > LONGEST_NOTE && proposals.noteTooLong(comment.length, LONGEST_NOTE);
  const hasLines = review.comments.length > 0;
  return (
    <Frame
      props={props}
      missing={(hasLines && review.blocked) || (comment === "" ? texts.reasonMissing : tooLong)}
      send={() => answer({ item, wish: choice.wish, comment })}
    >
      <Labelled id={id} label={texts.reasonBack} optional={hasLines} hint={proposals.reviseHint} error={tooLong || null}>
        <Textarea id={id} value={note} onChange={setNote} />
      </Labelled>
      <ul className="scroll-slim max-h-28 overflow-y-auto text-sm empty:hidden">
        {review.comments.map((it, at) => (
          <li key={at} className="line-clamp-2 wrap-anywhere">
            <span className="text-muted">{spelledOut(proposals.place(it.path, it))}</span> {it.text}
          </li>
        ))}
      </ul>
    </Frame>
  );
}

function Amount(props: DecideProps & { choice: Choice }) {
  const { choice, item, answer } = props;
  const id = useId();
  const [usd, setUsd] = useState((item.approval && refusalOf(item.approval).needed_usd) ?? item.cost_usd ?? null);
  const hint = item.approval?.subject === "allowance" ? texts.memberAmountHint : texts.amountHint;
  return (
    <Frame
      props={props}
      action={texts.approveAmount(usd || 0)}
      missing={(!usd || usd < 0) && texts.amountMissing}
      send={() => usd !== null && answer({ item, wish: choice.wish, usd })}
    >
      <Labelled id={id} label={texts.amountLabel} hint={hint} error={Number.isNaN(usd) ? ui.notNumber : null}>
        <MoneyInput id={id} value={usd} onChange={setUsd} onFocus={({ target }) => target.select()} className="w-40" />
      </Labelled>
    </Frame>
  );
}

function StepResult(props: DecideProps & { choice: Choice }) {
  const { choice, item, answer, note: text, setNote: setText } = props;
  const id = useId();
  const { kind, value } = stepResult(text);
  return (
    <Frame props={props} missing={false} send={() => answer({ item, wish: choice.wish, value })}>
      <Labelled id={id} label={texts.resultLabel} optional hint={texts.resultHints[kind]} error={null}>
        <Textarea id={id} aria-describedby={`${id}-note`} spellCheck={false} value={text} onChange={setText} />
      </Labelled>
    </Frame>
  );
}

function QuestionAnswer(props: DecideProps & { choice: Choice }) {
  const { choice, item, answer } = props;
  const { schema, initial } = answerForm(item.question?.schema);
  const [values, setValues] = useState(initial);
  const fields = useRef<HTMLDivElement>(null);
  const send = () => {
    // A field with invalid JSON still has its last valid value.
    const broken = fields.current?.querySelector<HTMLElement>("[data-broken]");
    if (broken) broken.focus();
    else answer({ item, wish: choice.wish, value: values.answer });
  };
  return (
    <Frame props={props} action={texts.sendAnswer} missing={values.answer === undefined && texts.answerMissing} send={send}>
      <div ref={fields} className="scroll-slim -m-1 max-h-[40vh] overflow-y-auto p-1">
        <SchemaFields schema={schema} value={values} onChange={(next) => setValues(variablesOf(next))} />
      </div>
    </Frame>
  );
}

function Person(props: DecideProps & { choice: Choice }) {
  const { choice, item, answer } = props;
  const id = useId();
  const [to, setTo] = useState<string | null>(null);
  const me = useMe();
  const people = useQuery(peopleQuery).data?.items ?? [];
  const options = people
    .filter((it) => it.id !== me?.id && ["admin", "supervisor"].includes(it.role ?? ""))
    .map((it) => ({ value: it.id, label: it.email, detail: it.role ?? "" }));
  const hint = options.length === 0 ? texts.noPeople : undefined;
  return (
    <Frame
      props={props}
      missing={to === null && texts.personMissing}
      send={() => to && answer({ item, wish: choice.wish, to })}
    >
      <Labelled id={id} label={texts.personLabel} hint={hint} error={null}>
        <Combobox id={id} options={options} value={to} onChange={setTo} />
      </Labelled>
    </Frame>
  );
}

function Service(props: DecideProps & { choice: Choice }) {
  const { choice, item, answer } = props;
  const id = useId();
  const [to, setTo] = useState<string | null>(null);
  const detail = item.approval?.detail as { service_id?: string } | null | undefined;
  const options = (useServices() ?? [])
    .filter((it) => it.id !== detail?.service_id && it.status === "ACTIVE")
    .map((it) => ({ value: it.id, label: it.name, detail: texts.left(it.remaining_usd) }));
  return (
    <Frame
      props={props}
      missing={to === null && texts.serviceMissing}
      send={() => to && answer({ item, wish: choice.wish, to })}
    >
      <Labelled id={id} label={texts.serviceLabel} error={null}>
        <Combobox id={id} options={options} value={to} onChange={setTo} />
      </Labelled>
    </Frame>
  );
}

function Payload(props: DecideProps & { choice: Choice }) {
  const { choice, item, task, answer } = props;
  const id = useId();
  const [before] = useState<unknown>(task?.payload ?? {});
  const [payload, setPayload] = useState(before);
  const [isValid, setValid] = useState(true);
  return (
    <Frame
      props={props}
      missing={!isValid && texts.payloadMissing}
      // Others may have edited what was not edited here.
      send={() =>
        answer({ item, wish: choice.wish, ...(!isSameJson(payload, before) && { payload: payload ?? {} }) })
      }
    >
      <Labelled id={id} label={texts.payloadLabel} error={null}>
        <JsonInput
          id={id}
          value={payload}
          rows={8}
          onChange={(next, isJson) => {
            setPayload(next);
            setValid(isJson);
          }}
        />
      </Labelled>
    </Frame>
  );
}

function Time({ choice, item, answer, choose }: DecideProps & { choice: Choice }) {
  const [times] = useState(() => laterTimes(new Date()));
  const pick = (at: Date) => answer({ item, wish: choice.wish, until: at.toISOString() });
  useCommands(times.map((time, at) => ({ title: texts.snoozeUntil(texts.later[time.name]), keys: String(at + 1), run: () => pick(time.at) })));
  useKeys({ escape: () => choose(null) });
  const group = useRef<HTMLDivElement>(null);
  // With the focus on a time, a space would choose it.
  useLayoutEffect(() => group.current?.focus(), []);
  return (
    <div ref={group} role="group" tabIndex={-1} aria-label={texts.timeLabel} className="flex flex-wrap items-center gap-2 outline-none">
      <span className="text-sm text-muted max-sm:w-full">{texts.timeLabel}</span>
      {times.map((time, at) => (
        <Button key={time.name} title={texts.moment(time.at)} onClick={() => pick(time.at)}>
          {texts.later[time.name]}
          <KeysOnButton keys={String(at + 1)} />
        </Button>
      ))}
      <Button kind="quiet" onClick={() => choose(null)} keys="escape">
        {texts.back}
      </Button>
    </div>
  );
}
