import { Users } from "lucide-react";
import { definePage } from "@/app";
import { texts } from "@/texts/pages";

export const people = definePage({
  path: "/people",
  ...texts.people,
  icon: Users,
  go: "p",
  under: "/settings",
  listed: "supervisor",
  load: () => import("./PeoplePage"),
  details: { person: { path: "/people/$id", load: () => import("./PersonDetails") } },
});
