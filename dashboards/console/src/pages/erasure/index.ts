import { Eraser } from "lucide-react";
import { definePage } from "@/app";
import { texts } from "@/texts/pages";

export const erasure = definePage({
  path: "/erasure",
  ...texts.erasure,
  icon: Eraser,
  go: "j",
  under: "/settings",
  needs: "admin",
  load: () => import("./ErasurePage"),
});
