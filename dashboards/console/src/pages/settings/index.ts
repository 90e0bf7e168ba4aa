import { Settings } from "lucide-react";
import { definePage } from "@/app";
import { texts } from "@/texts/pages";

export const settings = definePage({
  path: "/settings",
  ...texts.settings,
  icon: Settings,
  go: ",",
  listed: "supervisor",
  load: () => import("./SettingsPage"),
});
