import { LayoutDashboard } from "lucide-react";
import { definePage } from "@/app";
import { texts } from "@/texts/pages";

export const overview = definePage({
  path: "/",
  ...texts.overview,
  icon: LayoutDashboard,
  go: "o",
  load: () => import("./OverviewPage"),
});
