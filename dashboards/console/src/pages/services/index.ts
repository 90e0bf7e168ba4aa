import { Gauge, Wallet } from "lucide-react";
import { definePage } from "@/app";
import { texts } from "@/texts/pages";

export const services = definePage({
  path: "/services",
  ...texts.services,
  icon: Gauge,
  go: "s",
  under: "/budgets",
  movedTabs: { budgets: "/budgets", "rate-limits": "/rate-limits" },
  load: () => import("./ServicesPage"),
  details: { service: { path: "/services/$id", load: () => import("./ServiceDetails") } },
});

export const budgets = definePage({
  path: "/budgets",
  ...texts.budgets,
  icon: Wallet,
  go: "q",
  load: () => import("./BudgetsPage"),
});

export const rateLimits = definePage({
  path: "/rate-limits",
  ...texts.rateLimits,
  icon: Gauge,
  go: "z",
  under: "/budgets",
  load: () => import("./RateLimitsPage"),
});
