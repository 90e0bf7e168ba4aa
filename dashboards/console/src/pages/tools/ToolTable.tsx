import { Pencil } from "lucide-react";
import type { Schemas } from "@/api";
import { FilterBar, search, useFilters } from "@/app";
import { spelledOut } from "@/lib/hidden";
import { texts } from "@/texts/tools";
import { Card, type Column, IconButton, Table } from "@/ui";
import { actionColumn } from "./action-column";
import type { NewRule } from "./RuleForm";

type Tool = Schemas["Tool"];

const fields = { search: search(texts.search) };
const nameOf = ({ server, name }: Tool) => `${server}/${name}`;

/** The tools of all servers, each with the action that applies to it. */
export function ToolTable({ tools, onEdit }: { tools: readonly Tool[]; onEdit: (rule: NewRule) => void }) {
  const filters = useFilters(fields);
  const words = (filters.values.search ?? "").trim().toLowerCase();
  const shown = tools.filter((tool) => `${nameOf(tool)} ${tool.description ?? ""}`.toLowerCase().includes(words));
  const edit: Column<Tool> = {
    id: "edit",
    header: "",
    width: "auto",
    phone: "detail",
    cell: (tool) => (
      <IconButton
        size="sm"
        icon={Pencil}
        label={texts.setRule}
        needs="admin"
        onClick={() => onEdit({ pattern: nameOf(tool), action: tool.action })}
      />
    ),
  };
  return (
    <Card flush title={texts.title}>
      <div className="px-4 pb-2">
        <FilterBar filters={filters} />
      </div>
      <Table key={words} caption={texts.title} columns={[...columns, edit]} rows={shown} rowKey={nameOf} />
      {shown.length === 0 && <p className="p-4 text-sm text-muted">{texts.noMatch}</p>}
    </Card>
  );
}

const columns: Column<Tool>[] = [
  {
    id: "name",
    header: texts.tool,
    width: "100%",
    phone: "title",
    cell: (tool) => (
      <div className="flex flex-col gap-1 py-2 text-xs">
        <code className="font-mono wrap-anywhere">{spelledOut(nameOf(tool))}</code>
        {tool.description && (
          <span className="truncate text-muted" title={tool.description}>
            {tool.description}
          </span>
        )}
      </div>
    ),
  },
  {
    id: "effect",
    header: texts.effect,
    width: "auto",
    cell: ({ effect }) => <span className="whitespace-nowrap text-muted">{texts.effects[effect]}</span>,
  },
  {
    id: "rule",
    header: texts.rule,
    width: "auto",
    cell: ({ rule }) => (
      <span className="whitespace-nowrap text-muted">
        {rule === null ? texts.byDefault : <code className="font-mono text-xs">{rule}</code>}
      </span>
    ),
  },
  actionColumn,
];
