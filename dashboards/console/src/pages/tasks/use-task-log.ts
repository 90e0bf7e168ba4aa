import { useEffect, useRef, useState } from "react";
import { api, ApiError, type Schemas } from "@/api";
import type { Task } from "./task";

const PAGE_LINES = 1_000;
const POLL_MS = 1_000;

export interface TaskLog {
  /** Undefined until the first response. */
  lines?: Schemas["LogLine"][];
  isTruncated: boolean;
  error?: ApiError;
}

/** One task's log. It is polled while the task runs, and read once more when its state changes. */
export function useTaskLog({ id, status, attempt }: Task): TaskLog {
  const [log, setLog] = useState<TaskLog>({ isTruncated: false });
  const after = useRef(0);
  useEffect(() => {
    const leaving = new AbortController();
    const { signal } = leaving;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const readIn = (ms: number) => {
      timer = setTimeout(() => void read(), ms);
    };
    const read = async () => {
      try {
        const query = { after: after.current, limit: PAGE_LINES };
        const { items, truncated } = await api.get("/api/tasks/{id}/logs", { path: { id }, query, signal });
        if (signal.aborted) return;
        after.current = items.at(-1)?.seq ?? after.current;
        setLog((old) =>
          items.length === 0 && old.lines && !old.error && old.isTruncated === truncated
            ? old
            : { lines: [...(old.lines ?? []), ...items], isTruncated: truncated },
        );
        if (items.length === PAGE_LINES) readIn(0);
        else if (status === "IN_PROGRESS" && !truncated) readIn(POLL_MS);
      } catch (error) {
        if (signal.aborted) return;
        if (!(error instanceof ApiError)) throw error;
        setLog((old) => ({ ...old, error }));
        if (error.isTemporary) readIn(POLL_MS);
      }
    };
    void read();
    return () => {
      leaving.abort();
      clearTimeout(timer);
    };
  }, [id, status, attempt]);
  return log;
}
