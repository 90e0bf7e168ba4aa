import { useQuery } from "@tanstack/react-query";
import { OctagonX, Play } from "lucide-react";
import { useState } from "react";
import { api } from "@/api/client";
import { apiQuery } from "@/api/queries";
import { useMe } from "@/api/roles";
import { Actor } from "@/routing/actor";
import { texts } from "@/texts/app";
import { useAction } from "@/ui/actions";
import { Button } from "@/ui/button";
import { useConfirm } from "@/ui/confirm";
import { FormDialog } from "@/ui/form-dialog";
import { Field } from "@/ui/field";
import { useForm } from "@/ui/form";
import { Textarea } from "@/ui/input";
import { Money } from "@/ui/money";
import { Time } from "@/ui/time";
import { useCommands } from "./commands";
import { useOverview } from "./overview";

/** What is stopped and paused. */
export function useStops() {
  return useQuery(apiQuery("/api/stop"));
}

/** The project that a stop is limited to; null in `default`, where it can be the total stop. */
function useStoppedProject(): string | null {
  const name = useMe()?.project ?? null;
  return name === "default" ? null : name;
}

/** Stops everything. It says so only when the database does. */
export function StopButton() {
  const [isOpen, setOpen] = useState(false);
  const stops = useStops();
  const title = useStoppedProject() ? texts.stopProject : texts.stopAction;
  const isStopped = stops.data?.stopped === true;
  useCommands([
    !isStopped && { title, needs: "supervisor", run: () => setOpen(true) },
  ]);
  // Without an answer it is there: better one stop too many.
  if (isStopped) return null;
  return (
    <>
      <Button
        kind="alarm"
        size="sm"
        needs="supervisor"
        icon={OctagonX}
        onClick={() => setOpen(true)}
      >
        <span className="max-sm:sr-only">{texts.stop}</span>
      </Button>
      {isOpen && <StopDialog onClose={() => setOpen(false)} />}
    </>
  );
}

function StopDialog({ onClose }: { onClose: () => void }) {
  const overview = useOverview();
  const project = useStoppedProject();
  const action = project ? texts.stopProject : texts.stopAction;
  const working = overview?.queue.find((it) => it.status === "IN_PROGRESS")?.tasks;
  const form = useForm({
    initial: { reason: "" },
    check: ({ reason }) => ({ reason: reason.trim() === "" ? `${texts.stopReason}?` : undefined }),
    submit: ({ reason }, key) => api.post("/api/stop", { body: { reason: reason.trim() }, key }),
    touches: ["stop", "overview", "inbox"],
    onDone: onClose,
  });
  return (
    <FormDialog
      open
      onOpenChange={onClose}
      form={form}
      kind="stop"
      title={project ? texts.stopProjectTitle(project) : texts.stopTitle}
      description={texts.stopBody}
      action={form.isBusy ? texts.stopping : action}
    >
      {overview && (
        <p className="text-sm">
          {working !== undefined && texts.stopInHand(working)}{" "}
          <Money usd={overview.held_usd} /> {texts.stopHeld}
        </p>
      )}
      <Field form={form} name="reason" label={texts.stopReason} hint={texts.stopReasonHint}>
        {(bind) => <Textarea autoFocus rows={2} maxLength={1000} {...bind} />}
      </Field>
    </FormDialog>
  );
}

/** That everything is stopped, why, and the way out. */
export function StopBanner() {
  const stops = useStops();
  const confirm = useConfirm();
  const release = useAction({
    run: (_: void, key) => api.post("/api/stop/release", { key }),
    touches: ["stop", "overview", "inbox", "tasks"],
    done: texts.released,
  });
  const letGo = async () => {
    const isSure = await confirm({
      title: texts.releaseTitle,
      body: texts.releaseBody,
      action: texts.release,
      isHarmless: true,
    });
    if (isSure) release.start();
  };
  const { stopped: isStopped = false, stops: all = [] } = stops.data ?? {};
  const stop = all.find((it) => it.scope === "all");
  // The total stop is released in `default`.
  const canRelease = useStoppedProject() === null || Boolean(stop?.project_id);
  useCommands([
    isStopped && canRelease && { title: texts.release, needs: "supervisor", run: () => void letGo() },
  ]);
  if (!isStopped) return null;
  return (
    <div
      role="alert"
      className="flex flex-wrap items-center gap-x-3 gap-y-1 bg-stop px-4 py-2 text-sm text-on-accent"
    >
      <OctagonX aria-hidden className="size-4 shrink-0" />
      <strong className="font-medium">{stop?.project_id ? texts.projectStopped : texts.stopped}</strong>
      {stop && (
        <span className="min-w-0 break-words">
          {stop.reason} · <Actor who={stop.stopped_by} />, <Time at={stop.stopped_at} />
        </span>
      )}
      <Button
        size="sm"
        needs="supervisor"
        icon={Play}
        isBusy={release.isBusy}
        blocked={!canRelease && texts.releaseElsewhere}
        className="ml-auto"
        onClick={() => void letGo()}
      >
        {texts.release}
      </Button>
    </div>
  );
}
