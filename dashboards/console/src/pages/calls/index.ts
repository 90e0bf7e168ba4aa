import { MessagesSquare } from "lucide-react";
import { definePage } from "@/app";
import { texts } from "@/texts/pages";

export const calls = definePage({
  path: "/calls",
  ...texts.calls,
  icon: MessagesSquare,
  go: "l",
  under: "/models",
  load: () => import("./CallsPage"),
  details: { call: { path: "/calls/$id", load: () => import("./CallDetails") } },
});
