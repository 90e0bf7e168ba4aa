import { Ban, FileDiff, GitFork, Pause, Play, RotateCcw } from "lucide-react";
import { useState } from "react";
import { api, type Schemas } from "@/api";
import { useCommands, usePlace, useSetSearch } from "@/app";
import { texts as campaigns } from "@/texts/campaigns";
import { texts } from "@/texts/runs";
import { Button, useAction, useConfirm } from "@/ui";
import { type Campaign, isOpenRun } from "@/ui/campaign";
import { ForkForm } from "./ForkForm";

const touches = ["workflow-runs", "tasks", "inbox", "overview", "campaigns"];

/** What can be done with a run as it stands. */
export function RunActions({ run, campaign }: { run: Schemas["RunDetail"]; campaign: Campaign | null | undefined }) {
  const setSearch = useSetSearch();
  const isOnPage = usePlace() === "page";
  const [isForking, setForking] = useState(false);
  const confirm = useConfirm();
  const path = { id: run.id };
  const pause = useAction({
    run: (_, key) => api.post("/api/workflow-runs/{id}/pause", { path, body: {}, key }),
    touches,
    done: texts.paused,
  });
  const resume = useAction({
    run: (_, key) => api.post("/api/workflow-runs/{id}/resume", { path, key }),
    touches,
    done: texts.resumed,
  });
  const retry = useAction({
    run: (_, key) => api.post("/api/workflow-runs/{id}/retry", { path, key }),
    touches,
    done: texts.retried,
  });
  const cancel = useAction({
    run: (reason: string, key) =>
      api.post("/api/workflow-runs/{id}/cancel", { path, body: { reason: reason || null }, key }),
    touches,
    done: texts.cancelled,
  });

  async function askToCancel() {
    const confirmed = await confirm({
      title: texts.cancelTitle(run.workflow),
      body: texts.cancelBody(run.cost_usd),
      action: texts.cancel,
      back: texts.cancelBack,
      ask: { label: texts.cancelReason, optional: true },
    });
    if (confirmed) cancel.start(confirmed.answer);
  }

  const isOpen = isOpenRun(run.status);
  const diffs = campaign?.assignments.filter((it) => it.has_waiting_diff && !it.has_voted) ?? [];
  const review = () => setSearch({ item: diffs[0]?.approval_id ?? undefined, open: undefined }, { push: true });
  const actions = [
    isOnPage && diffs.length > 0 && {
      title: campaigns.review(diffs.length), icon: FileDiff, keys: "v", kind: "primary" as const, run: review,
    },
    run.status === "RUNNING" && {
      title: texts.pause, icon: Pause, keys: "p", isBusy: pause.isBusy, run: () => pause.start(),
    },
    run.status === "PAUSED" && {
      title: texts.resume, icon: Play, keys: "p", isBusy: resume.isBusy, run: () => resume.start(),
    },
    (run.status === "FAILED" || run.status === "CANCELLED" || campaign?.can_retry === true) && {
      title: texts.retry, icon: RotateCcw, keys: "r", isBusy: retry.isBusy, run: () => retry.start(),
    },
    {
      title: texts.fork, icon: GitFork, keys: "f", isBusy: false, run: () => setForking(true),
    },
    isOpen && {
      title: texts.cancel, icon: Ban, keys: "shift+c", isBusy: cancel.isBusy, run: () => void askToCancel(),
    },
  ].filter((it) => it !== false);
  useCommands(actions.map(({ title, keys, run }) => ({ title, keys, run, needs: "supervisor" })));

  return (
    <>
      {actions.map(({ title, run, ...rest }) => (
        <Button key={title} needs="supervisor" onClick={run} {...rest}>
          {title}
        </Button>
      ))}
      {isForking && <ForkForm run={run} onClose={() => setForking(false)} />}
    </>
  );
}
