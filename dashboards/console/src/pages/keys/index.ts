import { KeyRound } from "lucide-react";
import { definePage } from "@/app";
import { texts } from "@/texts/pages";

export const keys = definePage({
  path: "/keys",
  ...texts.keys,
  icon: KeyRound,
  go: "y",
  load: () => import("./KeysPage"),
});
