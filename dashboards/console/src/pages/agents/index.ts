import { Bot } from "lucide-react";
import { definePage } from "@/app";
import { texts } from "@/texts/pages";

export const agents = definePage({
  path: "/agents",
  ...texts.agents,
  icon: Bot,
  go: "a",
  listed: "with-agents",
  load: () => import("./AgentsPage"),
  details: { agent: { path: "/agents/$id", load: () => import("./AgentDetails") } },
});
