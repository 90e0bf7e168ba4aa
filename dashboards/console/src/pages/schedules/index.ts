import { CalendarClock } from "lucide-react";
import { definePage } from "@/app";
import { texts } from "@/texts/pages";

export const schedules = definePage({
  path: "/schedules",
  ...texts.schedules,
  icon: CalendarClock,
  go: "d",
  under: "/workflows",
  listed: "with-agents",
  load: () => import("./SchedulesPage"),
  details: { schedule: { path: "/schedules/$id", load: () => import("./ScheduleDetails") } },
});
