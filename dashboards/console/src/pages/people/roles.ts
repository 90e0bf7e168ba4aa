import { type Schemas, useCan, useProjects } from "@/api";
import { texts } from "@/texts/people";

/** What people can be, the least first. */
export const roleOptions = (["viewer", "supervisor", "admin"] as const).map((value) => ({
  value,
  label: texts.roles[value] ?? value,
  detail: texts.roleHints[value],
}));

/** Admins of the installation see and set the role in `default` here, whatever the current project. */
export function useRoleLabel(): string {
  const isAdmin = useCan()("installation");
  return useProjects().length > 1 && isAdmin ? texts.defaultRole : texts.role;
}

/** "Admin in sales, Viewer in support", as admins of the installation see it. */
export function rolesOf({ role, projects }: Schemas["Person"]): string {
  if (role === "admin") return texts.adminOfAll;
  return listRoles(projects ?? []) || texts.noRole;
}

/** The roles outside `default`, or an empty string. */
export function otherRolesOf({ projects }: Schemas["Person"]): string {
  return listRoles(projects?.filter(({ project }) => project !== "default") ?? []);
}

function listRoles(projects: readonly Schemas["UserProject"][]): string {
  return projects.flatMap((it) => (it.role ? texts.grants(texts.roles[it.role] ?? it.role, it.project) : [])).join(", ");
}
