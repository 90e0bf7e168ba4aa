import { BookOpen } from "lucide-react";
import { definePage } from "@/app";
import { texts } from "@/texts/pages";

export const knowledge = definePage({
  path: "/knowledge",
  ...texts.knowledge,
  icon: BookOpen,
  go: "k",
  under: "/agents",
  listed: "with-agents",
  load: () => import("./KnowledgePage"),
  details: { document: { path: "/knowledge/$id", load: () => import("./DocumentDetails") } },
});
