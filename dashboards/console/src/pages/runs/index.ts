import { Layers, Route } from "lucide-react";
import { definePage } from "@/app";
import { texts } from "@/texts/pages";

export const runs = definePage({
  path: "/runs",
  ...texts.runs,
  icon: Route,
  go: "r",
  under: "/workflows",
  listed: "with-agents",
  load: () => import("./RunsPage"),
  details: { run: { path: "/runs/$id", load: () => import("./RunDetails") } },
});

export const campaigns = definePage({
  path: "/campaigns",
  ...texts.campaigns,
  icon: Layers,
  go: ".",
  under: "/workflows",
  listed: "with-agents",
  load: () => import("./campaign/CampaignsPage"),
  details: { campaign: { path: "/campaigns/$id", load: () => import("./campaign/CampaignDetails") } },
});
