import { Wrench } from "lucide-react";
import { type ReactNode, useState } from "react";
import type { Answer, Schemas } from "@/api";
import { EntityLink } from "@/app";
import { spelledOut } from "@/lib/hidden";
import { resultText } from "@/lib/tool-text";
import { texts as callTexts } from "@/texts/calls";
import { texts } from "@/texts/tasks";
import { texts as toolTexts } from "@/texts/tools";
import { Badge, Button, Cost, cx, formatDuration, Mark, Money } from "@/ui";
import { LongText, PartView } from "@/ui/message-list";
import { callMark, callTitle, callWord, tokensOf } from "@/ui/model-call";
import { toolName } from "./spans";
import { statusOf, ToolCallDetail, ToolCallSummary } from "./ToolCall";
import { isInstruction, type Line, type Turn } from "./turns";

type ToolCall = Schemas["ToolCall"];

const TOOL_CHARACTERS = 500;

const { thread: words } = texts;

const reveal = (element: HTMLElement | null) => element?.scrollIntoView({ block: "center" });

interface ThreadTurnProps {
  call: Answer<"/api/model-calls/{id}", "get">;
  turn: Turn;
  isFocus: boolean;
}

/** The new messages of a model call, then its reply with its cost. */
export function ThreadTurn({ call, turn: { sent, reply, isRepeat }, isFocus }: ThreadTurnProps) {
  const input = tokensOf(call, "input");
  return (
    <>
      {call.route !== "embeddings" && sent.map((line, at) => <Sent key={at} line={line} />)}
      <div
        ref={isFocus ? reveal : undefined}
        className={cx("flex flex-col gap-2 rounded border bg-surface p-3", isFocus && "border-accent")}
      >
        <div className="tabular flex flex-wrap items-center gap-x-3 gap-y-1 text-xs text-muted">
          <span className="flex min-w-0 grow basis-40 items-center gap-2">
            <Mark state={callMark(call)} title={callWord(call)} />
            <EntityLink kind="call" id={call.id}>
              {callTitle(call)}
            </EntityLink>
          </span>
          {isRepeat && <Badge>{words.repeat}</Badge>}
          {call.outcome !== "succeeded" && <Badge>{callWord(call)}</Badge>}
          {input !== null && <span>{words.tokens(input, tokensOf(call, "output"))}</span>}
          {!!call.duration_ms && <span>{formatDuration(call.duration_ms)}</span>}
          <span className="text-ink">
            <Cost usd={call.cost_usd} presumed={call.presumed} />
          </span>
        </div>
        {reply.map((line, at) => (
          <LineView key={at} line={line} />
        ))}
        {call.error && <LongText text={call.error} className="text-failed" />}
        {call.cut_by_cap && <p className="text-xs text-person">{callTexts.cutTitle(call.output_cap)}</p>}
        {call.request == null && call.outcome === "succeeded" && (
          <p className="text-muted">{call.erased_at ? callTexts.erased : words.noBodies}</p>
        )}
      </div>
    </>
  );
}

function Sent({ line }: { line: Line }) {
  const role = callTexts.roles[line.kind === "tool_result" ? "tool" : line.role] ?? line.role;
  if (isInstruction(line)) return <Folded label={role} text={line.text} />;
  const isUsers = line.role === "user" && line.kind !== "tool_result";
  return (
    <div className={cx("flex flex-col gap-1 rounded px-3 py-2", isUsers ? "max-w-[85%] self-end bg-sunken" : "border")}>
      <span className="text-xs text-muted">{role}</span>
      <LineView line={line} />
    </div>
  );
}

function LineView({ line }: { line: Line }) {
  const { kind, name = "", text, result, record } = line;
  if (kind === "thinking") return <Folded label={callTexts.parts.thinking} text={text} />;
  if (kind === "text" && line.role === "assistant") return <LongText isMarkdown text={text} />;
  if (kind !== "tool_call") return <PartView part={line} />;
  const fields = { [toolTexts.arguments]: resultText(text, false), [toolTexts.result]: result ?? record?.error };
  return (
    <Tool name={spelledOut(name)} status={record && statusOf(record)} record={record}>
      <dl className="grid grid-cols-[auto_minmax(0,1fr)] gap-x-3 gap-y-1 text-xs">
        {Object.entries(fields).map(
          ([label, value]) =>
            value != null && (
              <div key={label} className="contents">
                <dt className="text-muted">{label}</dt>
                <dd>
                  <LongText text={value} most={TOOL_CHARACTERS} className="font-mono" />
                </dd>
              </div>
            ),
        )}
      </dl>
    </Tool>
  );
}

/** A tool call that no reply asked for with these arguments. */
export function RecordedTool({ call }: { call: ToolCall }) {
  return (
    <Tool name={toolName(call)} record={call}>
      <ToolCallSummary call={call} />
    </Tool>
  );
}

function Tool({ name, status, record, children }: { name: string; status?: string; record?: ToolCall; children: ReactNode }) {
  const [isOpen, setOpen] = useState(false);
  return (
    <div role="group" aria-label={name} className="flex flex-col gap-1 rounded border px-3 py-2">
      <div className="flex flex-wrap items-center gap-2 text-xs text-muted">
        <Wrench aria-hidden className="size-4 shrink-0" />
        <code className="mr-auto font-mono font-medium wrap-anywhere text-ink">{name}</code>
        {status}
        {!!record?.cost_usd && <Money usd={record.cost_usd} />}
        {record && (
          <Button kind="quiet" size="sm" pressed={isOpen} onClick={() => setOpen(!isOpen)}>
            {words.details}
          </Button>
        )}
      </div>
      {record && isOpen ? <ToolCallDetail call={record} /> : children}
    </div>
  );
}

function Folded({ label, text }: { label: string | undefined; text: string }) {
  return (
    <details className="group">
      <summary className="cursor-pointer truncate rounded text-xs text-muted">
        {label}
        <span className="group-open:hidden">: {text.slice(0, 200)}</span>
      </summary>
      <LongText text={text} className="pt-1" />
    </details>
  );
}
