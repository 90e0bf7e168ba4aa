import { Sparkles } from "lucide-react";
import { definePage } from "@/app";
import { texts } from "@/texts/pages";

export const models = definePage({
  path: "/models",
  ...texts.models,
  icon: Sparkles,
  go: "e",
  load: () => import("./ModelsPage"),
});
