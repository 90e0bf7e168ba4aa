import { Wrench } from "lucide-react";
import { definePage } from "@/app";
import { texts } from "@/texts/pages";

export const tools = definePage({
  path: "/tools",
  ...texts.tools,
  icon: Wrench,
  go: "n",
  load: () => import("./ToolsPage"),
});
