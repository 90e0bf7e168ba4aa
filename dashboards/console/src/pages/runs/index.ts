import { Route } from "lucide-react";
import { definePage } from "@/app";
import { texts } from "@/texts/pages";

export const runs = definePage({
  path: "/runs",
  ...texts.runs,
  icon: Route,
  go: "r",
  under: "/workflows",
  listed: "with-agents",
  load: () => import("./RunsPage"),
  details: { run: { path: "/runs/$id", load: () => import("./RunDetails") } },
});
