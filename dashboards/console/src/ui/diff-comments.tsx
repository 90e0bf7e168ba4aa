import { Pencil, Trash2 } from "lucide-react";
import { type KeyboardEvent, useCallback, useRef, useState } from "react";
import { type ChangeData, type DiffProps, getChangeKey, type HunkData, type RenderGutter } from "react-diff-view";
import { isSendKey } from "@/lib/keys";
import { texts } from "@/texts/proposals";
import { Badge } from "./badge";
import { Button, IconButton } from "./button";
import { covers, numberOn } from "./diff-model";
import { Textarea } from "./input";
import type { LineComment, UpdateComments } from "./line-comments";

export interface Commenting {
  comments: readonly LineComment[];
  /** Absent if the user cannot request changes. */
  update?: UpdateComments | undefined;
}

const LINE_BUTTON = ".diff-gutter button:not([aria-hidden])";

/** A comment stands below its last line, which has at most one. */
function isSamePlace(one: LineComment, other: LineComment): boolean {
  return one.path === other.path && one.side === other.side && one.end === other.end;
}

function blankAt(path: string, change: ChangeData): LineComment {
  const side = change.type === "delete" ? "old" : "new";
  return { path, side, start: numberOn(side, change), end: numberOn(side, change), text: "" };
}

/** The viewer's properties that show a file's comments, and start one from a line's number. */
export function useCommenting(path: string, hunks: HunkData[], { comments, update }: Commenting): Partial<DiffProps> {
  const [open, setOpen] = useState<LineComment | null>(null);
  const opener = useRef<HTMLElement>(null);
  const renderGutter = useCallback<RenderGutter>(
    ({ change, side, renderDefault }) => {
      const line = blankAt(path, change);
      // A line has two numbers for the pointer, and one button for the keyboard and screen readers.
      const isTwin = side !== line.side;
      return (
        <button
          type="button"
          aria-label={texts.commentOn(line)}
          aria-hidden={isTwin || undefined}
          tabIndex={!isTwin && change === hunks[0]?.changes[0] ? 0 : -1}
          onKeyDown={moveFocus}
          onClick={({ shiftKey, currentTarget }) => {
            opener.current = isTwin ? (currentTarget.closest("tr")?.querySelector<HTMLElement>(LINE_BUTTON) ?? null) : currentTarget;
            // A comment that stays open gets the focus back, or its next letters would act as the inbox's shortcuts.
            currentTarget.closest("table")?.querySelector("textarea")?.focus({ preventScroll: true });
            setOpen((from) =>
              shiftKey && from?.side === line.side
                ? { ...line, start: Math.min(from.start, line.start), end: Math.max(from.end, line.end) }
                : line,
            );
          }}
        >
          {renderDefault()}
        </button>
      );
    },
    [path, hunks],
  );
  const close = () => {
    setOpen(null);
    opener.current?.focus({ preventScroll: true });
  };
  const changes = hunks.flatMap((it) => it.changes);
  const shown = open && !comments.some((it) => isSamePlace(it, open)) ? [...comments, open] : comments;
  const widgets = shown.flatMap((comment) => {
    const last = changes.find((it) => numberOn(comment.side, it) === comment.end);
    const save = (text: string) => {
      // A blank comment is only open, and not stored.
      setOpen({ ...comment, text: text.trim() ? "" : text });
      update?.((all) => [...all.filter((it) => !isSamePlace(it, comment)), ...(text.trim() ? [{ ...comment, text }] : [])]);
    };
    const card = <Comment comment={comment} isOpen={!!open && isSamePlace(comment, open)} save={update && save} close={close} />;
    return last ? [[getChangeKey(last), card] as const] : [];
  });
  return {
    ...(update && { renderGutter }),
    widgets: Object.fromEntries(widgets),
    selectedChanges: changes.filter((change) => shown.some((it) => covers(it, change))).map(getChangeKey),
  };
}

/** Tab stops once in a file, and the arrows reach its other lines. */
function moveFocus(event: KeyboardEvent<HTMLElement>): void {
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  if (!step) return;
  event.preventDefault();
  const all = [...(event.currentTarget.closest("table")?.querySelectorAll<HTMLElement>(LINE_BUTTON) ?? [])];
  all[all.indexOf(event.currentTarget) + step]?.focus();
}

interface CommentProps {
  comment: LineComment;
  isOpen: boolean;
  /** Stores the text, and opens the comment. */
  save: ((text: string) => void) | undefined;
  close: () => void;
}

function Comment({ comment, isOpen, save, close }: CommentProps) {
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.key !== "Escape" && !isSendKey(event)) return;
    event.preventDefault();
    close();
  };
  const remove = () => {
    save?.("");
    close();
  };
  return (
    <div className="m-2 flex max-w-2xl flex-col gap-2 rounded border border-line-strong bg-raised px-3 py-2 font-sans text-sm">
      <div className="flex items-center gap-2">
        <span className="text-xs text-muted">{texts.commentOn(comment)}</span>
        <Badge tone="amber">{texts.unsent}</Badge>
        {save && (
          <span className="ml-auto flex">
            {!isOpen && <IconButton size="sm" icon={Pencil} label={texts.editComment} onClick={() => save(comment.text)} />}
            <IconButton size="sm" icon={Trash2} label={texts.deleteComment} onClick={remove} />
          </span>
        )}
      </div>
      {isOpen ? (
        <>
          <Textarea autoFocus aria-label={texts.commentOn(comment)} value={comment.text} onChange={save} onKeyDown={onKeyDown} />
          <div className="flex items-center gap-2 text-xs text-muted">
            <Button size="sm" keys="mod+enter" onClick={close}>
              {texts.done}
            </Button>
            <p>
              {texts.commentHint} {!comment.text && <span className="pointer-coarse:hidden">{texts.rangeHint}</span>}
            </p>
          </div>
        </>
      ) : (
        <p className="wrap-anywhere whitespace-pre-wrap">{comment.text}</p>
      )}
    </div>
  );
}
