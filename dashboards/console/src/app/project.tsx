import { Navigate, useLocation } from "@tanstack/react-router";
import { Check, ChevronsUpDown, Folder } from "lucide-react";
import { type ReactNode, useEffect } from "react";
import { useMe, useMeQuery, useProjects } from "@/api/roles";
import { basePath, currentPath, inProject, projectName } from "@/lib/base-path";
import { texts } from "@/texts/app";
import { Button } from "@/ui/button";
import { Callout } from "@/ui/callout";
import { Menu } from "@/ui/menu";

const COST_REPORT = "/costs";

/** The pages of a billing user who has no role. */
export const BILLING_PAGES = [COST_REPORT, "/projects"];

/** Draws nothing for a user who has only `default`. */
export function ProjectSwitcher() {
  const current = useMe()?.project;
  const projects = useProjects().filter((it) => it.role && (!it.archived_at || it.name === current));
  if (!current || projects.every(({ name }) => name === "default")) return null;
  return (
    <Menu
      trigger={
        <Button kind="quiet" size="sm" icon={ChevronsUpDown} aria-label={texts.project(current)}>
          <span className="max-w-12 truncate sm:max-w-40">{current}</span>
        </Button>
      }
      items={projects.map(({ name }) => ({
        label: name,
        icon: name === current ? Check : Folder,
        // The same list: ids and filters mean nothing in another project.
        run: () => location.assign(inProject(name, currentPath().split("/", 2).join("/"))),
      }))}
    />
  );
}

/** Shows the page if the user can work in the URL's project, and otherwise says why not. */
export function InProject({ children }: { children: ReactNode }) {
  const { data: me, error } = useMeQuery();
  const path = useLocation({ select: (it) => it.pathname });
  const name = me?.project;
  const isArchived = useProjects().some((it) => it.name === name && it.archived_at);
  useEffect(() => {
    // Puts the project into the URL, so that a copied link works for other users.
    if (projectName === null && name && name !== "default") {
      location.replace(inProject(name, currentPath() + location.search + location.hash));
    }
  }, [name]);

  if (error?.field === "project") {
    return (
      <Notice title={error.detail}>
        <a href={`${basePath}/projects`} className="underline">
          {texts.toProjects}
        </a>
      </Notice>
    );
  }
  if (me?.role === null && me.reads_all_costs && !BILLING_PAGES.includes(path)) return <Navigate replace to={COST_REPORT} />;
  return (
    <>
      {isArchived && <Notice title={texts.archived} />}
      {children}
    </>
  );
}

function Notice({ title, children }: { title: string; children?: ReactNode }) {
  return (
    <div className="p-4">
      <Callout tone="person" title={title}>
        {children}
      </Callout>
    </div>
  );
}
