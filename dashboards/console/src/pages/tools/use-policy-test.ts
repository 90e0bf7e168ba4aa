import { useEffect, useRef, useState } from "react";
import { api, type Schemas } from "@/api";
import { definitionIn } from "./policy-text";

export interface PolicyTest {
  /** Counts the tests of an editor. */
  number: number;
  /** The definition that is tested. */
  text: string;
  hasTotal: boolean;
  isRunning: boolean;
  report?: Schemas["PolicyTest"];
  error?: unknown;
}

/**
 * Tests a policy on recorded calls, one batch after another, until it is done, another test starts or the editor
 * closes. `showsError` returns whether it has shown an error itself.
 */
export function usePolicyTest(showsError: (text: string, error: unknown) => boolean) {
  const [test, setTest] = useState<PolicyTest | null>(null);
  const running = useRef<AbortController | null>(null);
  useEffect(() => () => running.current?.abort(), []);

  async function start(name: string, text: string): Promise<void> {
    running.current?.abort();
    running.current = new AbortController();
    const { signal } = running.current;
    const definition = definitionIn(text);
    const begun = { number: (test?.number ?? 0) + 1, text, hasTotal: "total" in definition };
    setTest({ ...begun, isRunning: true });
    try {
      let report = await api.post("/api/policy-tests", { body: { policies: { [name]: definition } }, signal });
      while (!report.done) {
        setTest({ ...begun, isRunning: true, report });
        report = await api.post("/api/policy-tests/{id}/continue", { path: { id: report.id }, signal });
      }
      setTest({ ...begun, isRunning: false, report });
    } catch (error) {
      if (!signal.aborted) setTest(showsError(text, error) ? null : { ...begun, isRunning: false, error });
    }
  }
  return { test, start };
}
