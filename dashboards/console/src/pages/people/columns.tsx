import type { RowOf } from "@/live";
import { texts } from "@/texts/people";
import { Badge, type Column, Count, Mark, Money, Time } from "@/ui";
import { rolesOf } from "./roles";

type Person = RowOf<"/api/users">;

function sum({ projects }: Person, name: "keys" | "spent_usd"): number {
  return projects?.reduce((total, project) => total + project[name], 0) ?? 0;
}

const email: Column<Person> = {
  id: "email",
  header: texts.person,
  width: "minmax(200px, 2fr)",
  phone: "title",
  sort: ({ email }) => email,
  cell: ({ email }) => <span className="truncate">{email}</span>,
};

const role: Column<Person> = {
  id: "role",
  header: texts.role,
  width: "minmax(110px, 1fr)",
  phone: "detail",
  sort: ({ role }) => role,
  cell: ({ role }) =>
    role ? texts.roles[role] : <span className="text-muted">{texts.noRole}</span>,
};

const known: Column<Person> = {
  id: "known",
  header: texts.knownAt,
  width: "minmax(120px, 1fr)",
  from: 980,
  cell: ({ known_at }) => (
    <span className="flex gap-1">
      {known_at.map((system) => (
        <Badge key={system}>{texts.systems[system] ?? system}</Badge>
      ))}
    </span>
  ),
};

const seen: Column<Person> = {
  id: "seen",
  header: texts.since,
  width: "120px",
  align: "right",
  phone: "detail",
  sort: ({ last_sign_in_at }) => last_sign_in_at,
  cell: ({ invited_until, last_sign_in_at, suspended_at }) => {
    if (suspended_at) return <Mark state="off" label={texts.suspended} />;
    if (invited_until) return <Mark state="waiting" label={texts.invited} />;
    if (last_sign_in_at) return <Time at={last_sign_in_at} />;
    return <span className="text-muted">{texts.never}</span>;
  },
};

const projects: Column<Person> = {
  id: "projects",
  header: texts.projectsAndRoles,
  width: "minmax(180px, 2fr)",
  phone: "detail",
  sort: rolesOf,
  cell: (person) => (
    <span className="truncate" title={rolesOf(person)}>
      {rolesOf(person)}
    </span>
  ),
};

const keys: Column<Person> = {
  id: "keys",
  header: texts.keys,
  width: "64px",
  align: "right",
  from: 760,
  sort: (person) => sum(person, "keys"),
  cell: (person) => <Count value={sum(person, "keys")} />,
};

const spent: Column<Person> = {
  id: "spent",
  header: texts.spent,
  width: "130px",
  align: "right",
  phone: "detail",
  sort: (person) => sum(person, "spent_usd"),
  cell: (person) => <Money usd={sum(person, "spent_usd")} />,
};

export const ofInstallation = [email, projects, known, keys, spent, seen];
export const ofProject = [email, role, keys, spent];
export const ofSupervisors = [email, role];
