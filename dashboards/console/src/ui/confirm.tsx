import { type ReactNode, useState, useSyncExternalStore } from "react";
import { isSendKey } from "@/lib/keys";
import { texts } from "@/texts/ui";
import { Button } from "./button";
import { Dialog } from "./dialog";
import { Input, Textarea } from "./input";
import { KeysOnButton } from "./keys";

export interface Question {
  /** Names the thing: "Delete “Nightly report”?" */
  title: string;
  /** What it costs, and what stays. */
  body?: ReactNode;
  /** The verb: "Delete task". */
  action: string;
  /** What the other button says, when "Cancel" could be either: "Keep it". */
  back?: string;
  /** A text that goes with it: a label, and whether it may be left out. */
  ask?: { label: string; optional?: boolean };
  /** A name that must be typed first. */
  name?: string | undefined;
  /** It removes and ends nothing, so its button is not red. */
  isHarmless?: boolean;
  /** Ctrl+Enter confirms it, as it does one with `ask`. */
  hasShortcut?: boolean;
}

/** Null: no. `answer` is what was asked for, or empty. */
export type Confirmed = { answer: string } | null;

interface Asked extends Question {
  id: number;
  resolve: (confirmed: Confirmed) => void;
}

let asked: Asked | null = null;
let lastId = 0;
const watchers = new Set<() => void>();

function show(next: Asked | null): void {
  asked = next;
  for (const watcher of watchers) watcher();
}

export function confirm(question: Question): Promise<Confirmed> {
  asked?.resolve(null);
  return new Promise((resolve) => {
    lastId += 1;
    show({ ...question, id: lastId, resolve });
  });
}

/** Asks before what cannot be undone. */
export function useConfirm(): typeof confirm {
  return confirm;
}

function watch(watcher: () => void): () => void {
  watchers.add(watcher);
  return () => watchers.delete(watcher);
}

/** Where the question appears; once, in the frame. */
export function ConfirmHost() {
  const question = useSyncExternalStore(watch, () => asked);
  return question && <ConfirmDialog key={question.id} question={question} />;
}

function ConfirmDialog({ question }: { question: Asked }) {
  const [answer, setAnswer] = useState("");
  const [typed, setTyped] = useState("");
  const { ask, name } = question;
  const isUnnamed = name !== undefined && typed.trim() !== name;
  const isMissing = ask !== undefined && !ask.optional && answer.trim() === "";
  const hasShortcut = question.hasShortcut ?? ask !== undefined;
  const end = (confirmed: Confirmed) => {
    show(null);
    question.resolve(confirmed);
  };
  return (
    <Dialog
      open
      closedBy={answer === "" && typed === "" ? "any" : "none"}
      onOpenChange={(isOpen) => !isOpen && end(null)}
      title={question.title}
      description={question.body}
      onKeyDown={(event) => {
        if (!hasShortcut || !isSendKey(event)) return;
        event.preventDefault();
        if (!isMissing && !isUnnamed) end({ answer: answer.trim() });
      }}
      footer={
        <>
          <Button data-first={ask ? undefined : ""} onClick={() => end(null)}>
            {question.back ?? texts.cancel}
          </Button>
          <Button
            kind={question.isHarmless ? "primary" : "stop"}
            blocked={isUnnamed ? texts.typeName(name) : isMissing && `${ask.label}?`}
            onClick={() => end({ answer: answer.trim() })}
          >
            {question.action}
            {hasShortcut && <KeysOnButton keys="mod+enter" isFilled />}
          </Button>
        </>
      }
    >
      {name !== undefined && (
        <label className="flex flex-col gap-1 text-sm wrap-anywhere">
          {texts.typeName(name)}
          <Input value={typed} onChange={setTyped} autoComplete="off" />
        </label>
      )}
      {ask && (
        <label className="flex flex-col gap-1 text-sm">
          <span>
            {ask.label} {ask.optional && <span className="text-faint">{texts.optional}</span>}
          </span>
          <Textarea autoFocus value={answer} onChange={setAnswer} maxLength={1000} />
        </label>
      )}
    </Dialog>
  );
}
