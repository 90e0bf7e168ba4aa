import { X } from "lucide-react";
import type { Schemas } from "@/api";
import { EntityLink } from "@/app";
import { texts } from "@/texts/models";
import { Callout, IconButton, Mark, type State, Time } from "@/ui";

export type Test = Schemas["ModelTest"] & { name: string };

const marks: Record<Schemas["ModelHealth"], State> = {
  ok: "done",
  untested: "queued",
  failing: "failed",
  no_provider: "failed",
  no_gateway: "person",
};

/** Whether a model works, and its last error. */
export function Health({ model: { health, last_error, last_error_at } }: { model: Pick<Schemas["Model"], "health" | "last_error" | "last_error_at"> }) {
  return (
    <div className="flex max-w-80 flex-col gap-1 py-2">
      <Mark state={marks[health]} label={texts.healths[health]} />
      {last_error && (
        <p className="line-clamp-4 text-xs wrap-anywhere text-muted" title={last_error}>
          {last_error_at && (
            <>
              {texts.lastError} <Time at={last_error_at} />:{" "}
            </>
          )}
          {last_error}
        </p>
      )}
    </div>
  );
}

export function TestResult({ test, onClose }: { test: Test; onClose: () => void }) {
  return (
    <Callout
      tone={test.ok ? "info" : "failed"}
      title={test.ok ? texts.testPassed(test.name, test.duration_ms, test.cost_usd) : texts.testFailed(test.name)}
      action={<IconButton size="sm" icon={X} label={texts.dismiss} onClick={onClose} />}
    >
      {test.error && <p className="wrap-anywhere">{test.error}</p>}
      {test.call_id && (
        <EntityLink kind="call" id={test.call_id} className="underline">
          {texts.viewCall}
        </EntityLink>
      )}
    </Callout>
  );
}
