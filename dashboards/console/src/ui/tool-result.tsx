import { useMemo } from "react";
import { resultText } from "@/lib/tool-text";
import { Code } from "./copy";

/** A tool call's complete result. `isMcp`: it came from a tool server. */
export function ToolResult({ json, isMcp }: { json: string; isMcp: boolean }) {
  const text = useMemo(() => resultText(json, isMcp, 2), [json, isMcp]);
  return <Code wraps text={text} />;
}
