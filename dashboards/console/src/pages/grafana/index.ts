import { ChartSpline } from "lucide-react";
import { config, definePage } from "@/app";
import { texts } from "@/texts/pages";

export const grafana = definePage({
  path: "/grafana",
  ...texts.grafana,
  icon: ChartSpline,
  go: "f",
  under: "/",
  needs: "default-member",
  exists: () => config().grafana_url !== null,
  load: () => import("./GrafanaPage"),
});
