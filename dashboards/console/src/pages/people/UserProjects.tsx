import type { Schemas } from "@/api";
import { Section } from "@/app";
import { inProject } from "@/lib/base-path";
import { texts } from "@/texts/people";
import { Card, type Column, Count, Money, Table } from "@/ui";

type UserProject = Schemas["UserProject"];

/** Each project links to its members, where the role is changed. */
export function UserProjects({ projects }: { projects: readonly UserProject[] }) {
  if (projects.length === 0) return null;
  return (
    <Section title={texts.projectsAndRoles}>
      <Card flush>
        <Table caption={texts.projectsAndRoles} columns={columns} rows={projects} rowKey={({ project }) => project} />
      </Card>
    </Section>
  );
}

const columns: Column<UserProject>[] = [
  {
    id: "project",
    header: texts.project,
    width: "auto",
    phone: "title",
    cell: ({ project }) => (
      <a href={inProject(project, "/projects")} className="rounded text-accent-ink hover:underline">
        {project}
      </a>
    ),
  },
  { id: "role", header: texts.role, width: "auto", phone: "detail", cell: ({ role }) => texts.roles[role ?? ""] ?? texts.formerMember },
  { id: "keys", header: texts.keys, width: "auto", align: "right", cell: ({ keys }) => <Count value={keys} /> },
  { id: "spent", header: texts.spent, width: "auto", align: "right", phone: "detail", cell: ({ spent_usd }) => <Money usd={spent_usd} /> },
];
