import { ScrollText } from "lucide-react";
import { definePage } from "@/app";
import { texts } from "@/texts/pages";

export const audit = definePage({
  path: "/audit",
  ...texts.audit,
  icon: ScrollText,
  go: "u",
  under: "/settings",
  needs: "admin",
  load: () => import("./AuditPage"),
  details: { change: { path: "/audit/$id", load: () => import("./ChangeDetails") } },
});
