import { Inbox } from "lucide-react";
import { definePage } from "@/app";
import { texts } from "@/texts/pages";

export const inbox = definePage({
  path: "/inbox",
  ...texts.inbox,
  icon: Inbox,
  go: "i",
  listed: "supervisor",
  load: () => import("./InboxPage"),
  embeds: {
    approval: () => import("./EmbeddedApproval"),
    diffs: () => import("./CampaignReview"),
    namedDiffs: () => import("./CampaignReview").then((it) => ({ default: it.NamedCampaignReview })),
  },
});
