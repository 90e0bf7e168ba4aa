import { useState } from "react";
import { cx } from "@/lib/cx";
import { readJson, writeJson } from "@/lib/json";
import { texts } from "@/texts/ui";
import { Textarea } from "./input";

interface JsonInputProps {
  value: unknown;
  /** Only with what is JSON; `isValid` false: what is written is none. */
  onChange: (value: unknown, isValid: boolean) => void;
  id?: string;
  name?: string;
  invalid?: boolean;
  rows?: number;
  "aria-describedby"?: string;
}

/** JSON, with what is wrong with it. A `FormDialog` is not submitted before it is right. */
export function JsonInput({ value, onChange, invalid, rows = 6, ...rest }: JsonInputProps) {
  const [text, setText] = useState(() => (value === undefined ? "" : writeJson(value, 2)));
  const [problem, setProblem] = useState<string | null>(null);
  return (
    <div className="flex flex-col gap-1">
      <Textarea
        {...rest}
        rows={rows}
        spellCheck={false}
        invalid={invalid || problem !== null}
        data-broken={problem !== null || undefined}
        value={text}
        className={cx("font-mono text-xs leading-5")}
        onChange={(next) => {
          setText(next);
          const { parsed, error } = parse(next);
          setProblem(error);
          onChange(error === null ? parsed : value, error === null);
        }}
      />
      {problem && (
        <p role="alert" className="text-xs text-failed">
          {texts.notJson(problem)}
        </p>
      )}
    </div>
  );
}

/** An empty text is null. */
export function parse(text: string): { parsed: unknown; error: string | null } {
  if (text.trim() === "") return { parsed: null, error: null };
  try {
    return { parsed: readJson(text), error: null };
  } catch (error) {
    return { parsed: null, error: error instanceof Error ? error.message : String(error) };
  }
}
