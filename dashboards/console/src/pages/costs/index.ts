import { ChartColumn } from "lucide-react";
import { definePage } from "@/app";
import { texts } from "@/texts/pages";

export const costs = definePage({
  path: "/costs",
  ...texts.costs,
  icon: ChartColumn,
  go: "c",
  load: () => import("./CostsPage"),
});
