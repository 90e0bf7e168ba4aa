import { Webhook } from "lucide-react";
import { definePage } from "@/app";
import { texts } from "@/texts/pages";

export const webhooks = definePage({
  path: "/webhooks",
  ...texts.webhooks,
  icon: Webhook,
  go: "v",
  under: "/settings",
  needs: "admin",
  load: () => import("./WebhooksPage"),
  details: { webhook: { path: "/webhooks/$id", load: () => import("./WebhookDetails") } },
});
