import type { Schemas } from "@/api";
import { texts } from "@/texts/tools";
import { type Column, Mark } from "@/ui";

const marks = { allow: "done", ask: "person", deny: "off" } as const;

export const actionColumn: Column<{ action: Schemas["ToolAction"] }> = {
  id: "action",
  header: texts.action,
  width: "auto",
  phone: "detail",
  cell: ({ action }) => <Mark state={marks[action]} label={texts.actions[action]} className="align-middle" />,
};
