import { Ban, ChevronDown, FileDiff, GitMerge, Pencil, RotateCcw } from "lucide-react";
import { useState } from "react";
import { api } from "@/api";
import { useCommands, useSetSearch } from "@/app";
import { texts } from "@/texts/campaigns";
import { texts as runs } from "@/texts/runs";
import { Button, Menu, useAction } from "@/ui";
import { type Campaign, isOpenRun } from "@/ui/campaign";
import type { StepRequest } from "@/ui/step-dialog";
import { hasOnlyBranches, rowsFor } from "./campaign";
import { MergeOrderDialog } from "./MergeOrder";
import { ReviseForm } from "./ReviseForm";

/** What can be done with a whole campaign. */
export function CampaignActions({ campaign, begin }: { campaign: Campaign; begin: (request: StepRequest) => void }) {
  const { workflow: name, assignments: rows } = campaign;
  const setSearch = useSetSearch();
  const [dialog, setDialog] = useState<"revise" | "order">();
  const retried = campaign.runs.filter((it) => it.can_retry);
  const retry = useAction({
    run: async () => {
      for (const { id } of retried) await api.post("/api/workflow-runs/{id}/retry", { path: { id } });
    },
    touches: ["campaigns", "workflow-runs", "tasks", "inbox"],
    done: runs.retried,
  });
  const diffs = rows.filter((it) => it.has_waiting_diff && !it.has_voted);
  const review = () => setSearch({ item: diffs[0]?.approval_id ?? undefined, open: undefined }, { push: true });
  const isOpen = isOpenRun(campaign.status) || rowsFor("close", rows).length > 0;
  const merges = !hasOnlyBranches(rows);
  const buttons = [
    diffs.length > 0 && { title: texts.review(diffs.length), icon: FileDiff, keys: "v", kind: "primary" as const, run: review },
    { title: texts.revise.open, icon: Pencil, keys: "e", run: () => setDialog("revise") },
    isOpen && merges && !campaign.merge_order && { title: texts.order.open, icon: GitMerge, keys: "m", run: () => setDialog("order") },
    retried.length > 0 && { title: runs.retry, icon: RotateCcw, keys: "r", isBusy: retry.isBusy, run: () => retry.start() },
  ].filter((it) => it !== false);
  const items = [
    ...(merges ? (["ready", "update", "merge"] as const) : (["update"] as const)).map((step) => {
      const targets = rowsFor(step, rows);
      const label = texts.forEach(texts.steps[step].label, targets.length);
      return { label, blocked: targets.length === 0 && texts.noneOpen, run: () => begin({ step, targets }) };
    }),
    { label: texts.closeAll, icon: Ban, apart: true, blocked: false as const, run: () => begin(closing(campaign)) },
  ].map((it) => ({ ...it, needs: "supervisor" as const }));
  useCommands([
    ...buttons.map(({ title, keys, run }) => ({ title, keys, run, needs: "supervisor" as const })),
    ...items.map(({ label, run, needs, blocked }) => !blocked && { title: label, run, needs }),
  ]);
  return (
    <>
      {buttons.map(({ title, run, ...rest }) => (
        <Button key={title} needs="supervisor" onClick={run} {...rest}>
          {title}
        </Button>
      ))}
      <Menu trigger={<Button icon={ChevronDown}>{merges ? texts.pullRequests : texts.branches}</Button>} items={items} />
      {dialog === "revise" && <ReviseForm name={name} onClose={() => setDialog(undefined)} />}
      {dialog === "order" && <MergeOrderDialog name={name} onClose={() => setDialog(undefined)} />}
    </>
  );
}

function closing({ workflow: name, assignments }: Campaign): StepRequest {
  const targets = rowsFor("close", assignments);
  const send = () => api.post("/api/campaigns/{name}/close", { path: { name } });
  return { step: "close", targets, whole: { title: texts.closeAllTitle(name), about: texts.closeAllBody, action: texts.closeAll, send } };
}
