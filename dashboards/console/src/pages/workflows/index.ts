import { Workflow } from "lucide-react";
import { definePage } from "@/app";
import { texts } from "@/texts/pages";

export const workflows = definePage({
  path: "/workflows",
  ...texts.workflows,
  icon: Workflow,
  go: "w",
  listed: "with-agents",
  load: () => import("./WorkflowsPage"),
  details: { workflow: { path: "/workflows/$id", load: () => import("./WorkflowDetails") } },
});
