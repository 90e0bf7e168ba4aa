import type { Schemas } from "@/api";
import { texts } from "@/texts/tools";
import { Mark } from "@/ui";

const marks = { allow: "done", ask: "person", deny: "off" } as const;

export function ActionMark({ action }: { action: Schemas["ToolAction"] }) {
  return <Mark state={marks[action]} label={texts.actions[action]} className="align-middle" />;
}
