import { HeartPulse } from "lucide-react";
import { definePage } from "@/app";
import { texts } from "@/texts/pages";

export const health = definePage({
  path: "/health",
  ...texts.health,
  icon: HeartPulse,
  go: "h",
  under: "/",
  listed: "supervisor",
  load: () => import("./HealthPage"),
  details: { message: { path: "/health/messages/$id", load: () => import("./MessageDetails") } },
});
