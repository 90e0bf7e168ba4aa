import { ListTodo } from "lucide-react";
import { definePage } from "@/routing/registry";
import { texts } from "@/texts/pages";

export const tasks = definePage({
  path: "/tasks",
  ...texts.tasks,
  icon: ListTodo,
  go: "t",
  listed: "with-agents",
  load: () => import("./TasksPage"),
  details: {
    task: { path: "/tasks/$id", load: () => import("./TaskDetails") },
    assignment: { path: "/assignments/$id", load: () => import("./assignment/AssignmentDetails") },
  },
});
