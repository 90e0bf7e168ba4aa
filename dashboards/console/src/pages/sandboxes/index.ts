import { Container } from "lucide-react";
import { definePage } from "@/app";
import { texts } from "@/texts/pages";

export const sandboxes = definePage({
  path: "/sandboxes",
  ...texts.sandboxes,
  icon: Container,
  go: "b",
  under: "/agents",
  listed: "with-agents",
  load: () => import("./SandboxesPage"),
  details: { sandbox: { path: "/sandboxes/$id", load: () => import("./SandboxDetails") } },
});
