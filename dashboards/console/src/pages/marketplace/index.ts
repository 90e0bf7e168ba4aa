import { Store } from "lucide-react";
import { definePage } from "@/app";
import { texts } from "@/texts/pages";

export const marketplace = definePage({
  path: "/marketplace",
  ...texts.marketplace,
  icon: Store,
  go: "m",
  under: "/workflows",
  listed: "supervisor",
  load: () => import("./MarketplacePage"),
  // An item's id is its name: acme/review.
  details: { item: { path: "/marketplace/$id", load: () => import("./ItemDetails") } },
});
