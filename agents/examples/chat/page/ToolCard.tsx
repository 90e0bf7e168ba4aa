import { type DynamicToolUIPart, getToolName, type ToolUIPart } from "ai";
import { show } from "./show";

export function ToolCard({ part }: { part: ToolUIPart | DynamicToolUIPart }) {
  const state = part.state === "output-available" ? "Done" : part.state === "output-error" ? "Not completed" : "In progress";
  return (
    <details className="tool">
      <summary>{getToolName(part).replaceAll("_", " ")}: {state}</summary>
      <pre>{show({ input: part.input, output: part.output ?? part.errorText }, 2)}</pre>
    </details>
  );
}
