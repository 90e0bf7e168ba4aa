import { Folders } from "lucide-react";
import { definePage } from "@/app";
import { texts } from "@/texts/pages";

export const projects = definePage({
  path: "/projects",
  ...texts.projects,
  icon: Folders,
  go: "x",
  under: "/settings",
  listed: "supervisor",
  load: () => import("./ProjectsPage"),
});
