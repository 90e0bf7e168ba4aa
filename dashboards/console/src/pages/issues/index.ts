import { CircleDot } from "lucide-react";
import { definePage } from "@/routing/registry";
import { texts } from "@/texts/pages";

export const issues = definePage({
  path: "/issues",
  ...texts.issues,
  icon: CircleDot,
  go: "g",
  under: "/tasks",
  listed: "with-agents",
  load: () => import("./IssuesPage"),
});
