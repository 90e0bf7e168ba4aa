import { useQuery } from "@tanstack/react-query";
import { useId, useState } from "react";
import { spelledOut } from "@/lib/hidden";
import { texts } from "@/texts/campaigns";
import { texts as ui } from "@/texts/ui";
import { useAction } from "./actions";
import { type Method, type Outcome, sendStep, type Step, type Target } from "./assignment-steps";
import { Button } from "./button";
import { Select } from "./choice";
import { Dialog } from "./dialog";
import { Labelled } from "./field";
import { Mark } from "./mark";

/** A step, and its assignments as they were when the user chose it. */
export interface StepRequest {
  step: Step;
  targets: readonly Target[];
  /** For a step on a whole campaign: its words, and the one request with which devart does it all. */
  whole?: { title: string; about: string; action: string; send: () => Promise<unknown> };
}

const MARKS = { accepted: "done", skipped: "off", failed: "failed" } as const;
const ORDER = ["failed", "accepted", "skipped"];

/** Lists what a step would do in each repository, sends it to those where it is possible, and shows each result. */
export function StepDialog({ step, targets, whole, onClose }: StepRequest & { onClose: () => void }) {
  const [method, setMethod] = useState<Method>();
  const [progress, setProgress] = useState({ done: 0, count: 0 });
  const [results, setResults] = useState<readonly Outcome[]>();
  const plan = useQuery({
    queryKey: ["plan", useId(), method],
    queryFn: ({ signal }) => sendStep(targets, { step, method, isDryRun: true, signal }),
    staleTime: Infinity,
    gcTime: 0,
  }).data;
  const possible = plan?.filter((it) => it.result === "accepted") ?? [];
  const send = useAction({
    run: async () => {
      if (whole) return whole.send().then(() => plan ?? []);
      const sent = await sendStep(possible, { step, method, isDryRun: false, onProgress: (done) => setProgress({ done, count: possible.length }) });
      return [...sent, ...(plan ?? []).filter((it) => it.result !== "accepted")];
    },
    touches: ["campaigns", "assignments", "workflow-runs", "tasks", "inbox", "schedules"],
    onDone: setResults,
  });
  const { label, about } = texts.steps[step];
  const blocked = plan ? !whole && possible.length === 0 && texts.nothingPossible : texts.checking;
  const footer = results ? (
    <Button kind="primary" onClick={onClose}>
      {texts.done}
    </Button>
  ) : (
    <>
      <span role="status" className="mr-auto text-sm text-muted">
        {plan ? progress.count > 0 && texts.sending(progress.done, progress.count) : texts.checking}
      </span>
      {!send.isBusy && <Button onClick={onClose}>{ui.cancel}</Button>}
      <Button kind="primary" blocked={blocked} isBusy={send.isBusy} onClick={() => send.start()}>
        {whole?.action ?? texts.forEach(label, possible.length)}
      </Button>
    </>
  );
  return (
    <Dialog
      open
      wide
      onOpenChange={onClose}
      closedBy={send.isBusy && !results ? "none" : "any"}
      title={whole?.title ?? texts.stepTitle(label, targets.length)}
      description={whole?.about ?? about}
      footer={footer}
    >
      <div className="flex flex-col gap-3">
        {step === "merge" && !results && <MethodSelect value={method} onChange={setMethod} />}
        <Outcomes outcomes={results ?? plan ?? []} words={results ? texts.results : texts.plan} />
      </div>
    </Dialog>
  );
}

export function MethodSelect({ value, onChange }: { value: Method | undefined; onChange: (method: Method | undefined) => void }) {
  const id = useId();
  const options = (["default", "squash", "merge", "rebase"] as const).map((it) => ({ value: it, label: texts.methods[it] }));
  return (
    <Labelled id={id} label={texts.method} error={null}>
      <Select id={id} options={options} value={value ?? "default"} onChange={(it) => onChange(it === "default" ? undefined : it)} />
    </Labelled>
  );
}

function Outcomes({ outcomes, words }: { outcomes: readonly Outcome[]; words: Record<Outcome["result"], string> }) {
  const sorted = outcomes.toSorted((one, other) => ORDER.indexOf(one.result) - ORDER.indexOf(other.result));
  return (
    <ul className="divide-y rounded border text-sm empty:hidden">
      {sorted.map(({ id, repository, result, message }) => (
        <li key={id} className="grid gap-x-3 gap-y-1 px-3 py-2 wrap-anywhere sm:grid-cols-[96px_minmax(0,1fr)_minmax(0,2fr)]">
          <Mark state={MARKS[result]} label={words[result]} className="self-start" />
          <span className="font-medium">{repository}</span>
          <span className="text-muted">{spelledOut(message)}</span>
        </li>
      ))}
    </ul>
  );
}
