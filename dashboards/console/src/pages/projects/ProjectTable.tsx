import { type Schemas, useMe } from "@/api";
import { inProject } from "@/lib/base-path";
import { texts } from "@/texts/projects";
import { Badge, Card, type Column, MoneyBar, Table } from "@/ui";
import { useBudgets } from "./use-budgets";

type Project = Schemas["Project"];

export function ProjectTable({ projects }: { projects: readonly Project[] }) {
  const me = useMe();
  const budgets = useBudgets();
  const columns: Column<Project>[] = [
    {
      id: "name",
      header: texts.name,
      width: "40%",
      phone: "title",
      cell: ({ id, name, role, archived_at }) => (
        <span className="flex flex-wrap items-center gap-2">
          {role ? (
            <a href={inProject(name, "/projects")} className="text-accent-ink hover:underline">
              {name}
            </a>
          ) : (
            name
          )}
          {role && id === me?.project_id && <Badge>{texts.current}</Badge>}
          {archived_at && <Badge>{texts.archived}</Badge>}
        </span>
      ),
    },
    { id: "role", header: texts.yourRole, width: "20%", cell: ({ role }) => role && texts.roles[role] },
    {
      id: "budget",
      header: texts.budget,
      width: "40%",
      phone: "detail",
      cell: ({ id, name }) => {
        const it = budgets?.find(({ scope_id }) => scope_id === id);
        if (it) return <div className="py-2"><MoneyBar label={name} spent={it.spent_usd} held={it.held_usd} limit={it.budget_usd} /></div>;
        const isKnown = budgets && me && (me.reads_all_costs || id === me.project_id);
        return isKnown && <span className="text-muted">{texts.noBudget}</span>;
      },
    },
  ];
  return (
    <Card flush>
      <Table caption={texts.title} columns={columns} rows={projects} rowKey={({ id }) => id} />
    </Card>
  );
}
