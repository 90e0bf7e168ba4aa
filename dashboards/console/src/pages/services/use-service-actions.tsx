import { CircleOff, Clock, Pause, Pencil, Play, Power, Share2, Tag, TrendingUp } from "lucide-react";
import { type ReactNode, useState } from "react";
import { api } from "@/api";
import { texts } from "@/texts/services";
import { type MenuItem, useAction, useConfirm } from "@/ui";
import { RaiseBudgetDialog } from "@/ui/raise-budget";
import { DeferDialog } from "./DeferDialog";
import { isPutOff } from "./marks";
import { PriceDialog } from "./PriceDialog";
import { ServiceForm } from "./ServiceForm";
import { ShareDialog } from "./ShareDialog";
import type { ServiceStatus } from "./types";
import { useIsShared } from "./use-is-shared";

type Dialog = "raise" | "defer" | "price" | "edit" | "share";
export type ServiceAction = MenuItem & { label: string };

const touches = ["services", "stop", "overview", "analytics"];

/** What people do to a service, as its state allows; `dialog` is what one of it has opened. */
export function useServiceActions(service: ServiceStatus, isPaused: boolean) {
  const [dialog, setDialog] = useState<Dialog | null>(null);
  const confirm = useConfirm();
  const { isShared, canShare } = useIsShared(service);
  const supervisor = isShared ? "installation" : "supervisor";
  const admin = isShared ? "installation" : "admin";
  const path = { id: service.id };
  const pause = useAction({
    run: (reason: string, key) =>
      api.post("/api/services/{id}/pause", { path, body: { reason: reason || null }, key }),
    touches,
    done: texts.pausedNow(service.name),
  });
  const resume = useAction({
    run: (_, key) => api.post("/api/services/{id}/resume", { path, key }),
    touches,
    done: texts.resumed(service.name),
  });
  const serve = useAction({
    run: (_, key) => api.post("/api/services/{id}/defer", { path, body: { seconds: 0 }, key }),
    touches,
    done: texts.servesNow,
  });
  const enable = useAction({
    run: (isUsed: boolean, key) =>
      api.put("/api/services/{id}", { path, body: { status: isUsed ? "ACTIVE" : "DISABLED" }, key }),
    touches,
    done: (_, isUsed) => (isUsed ? texts.enabled : texts.disabled)(service.name),
  });
  const askPause = async () => {
    const asked = await confirm({
      title: texts.pauseTitle(service.name),
      body: texts.pauseBody,
      action: texts.pause,
      isHarmless: true,
      ask: { label: texts.reason, optional: true },
    });
    if (asked) pause.start(asked.answer);
  };

  const hasLimit = service.budget_usd !== null;
  const raise: ServiceAction = {
    label: texts.raise,
    icon: TrendingUp,
    needs: supervisor,
    blocked: !hasLimit && texts.noLimit,
    run: () => setDialog("raise"),
  };
  const toggle: ServiceAction = isPaused
    ? { label: texts.resume, icon: Play, needs: supervisor, run: () => resume.start() }
    : { label: texts.pause, icon: Pause, needs: supervisor, run: () => void askPause() };
  const defer: ServiceAction = isPutOff(service)
    ? { label: texts.serveNow, icon: Clock, needs: supervisor, run: () => serve.start() }
    : { label: texts.defer, icon: Clock, needs: supervisor, run: () => setDialog("defer") };
  const price: ServiceAction = {
    label: texts.setPrice,
    icon: Tag,
    needs: "installation",
    apart: true,
    run: () => setDialog("price"),
  };
  const edit: ServiceAction = {
    label: texts.edit,
    icon: Pencil,
    needs: admin,
    run: () => setDialog("edit"),
  };
  const isUsed = service.status !== "DISABLED";
  const power: ServiceAction = {
    label: isUsed ? texts.disable : texts.enable,
    icon: isUsed ? CircleOff : Power,
    needs: admin,
    run: () => enable.start(!isUsed),
  };
  const share: ServiceAction = { label: texts.shareService, icon: Share2, run: () => setDialog("share") };
  return {
    raise,
    items: [raise, toggle, defer, price, edit, ...(canShare ? [share] : []), power],
    isBusy: [pause, resume, serve, enable].some((action) => action.isBusy),
    dialog: dialog && dialogOf(dialog, service, () => setDialog(null)),
  };
}

function dialogOf(dialog: Dialog, service: ServiceStatus, onClose: () => void): ReactNode {
  switch (dialog) {
    case "raise":
      return (
        <RaiseBudgetDialog
          name={service.name}
          budget={service}
          raise={(budget_usd, key) =>
            api.post("/api/services/{id}/increase-budget", { path: { id: service.id }, body: { budget_usd }, key })
          }
          touches={["services", "analytics"]}
          onClose={onClose}
        />
      );
    case "defer":
      return <DeferDialog service={service} onClose={onClose} />;
    case "price":
      return <PriceDialog service={service} onClose={onClose} />;
    case "share":
      return <ShareDialog service={service} onClose={onClose} />;
    case "edit":
      return <ServiceForm service={service} onClose={onClose} />;
  }
}
