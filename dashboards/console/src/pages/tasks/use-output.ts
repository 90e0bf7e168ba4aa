import { useEffect, useState } from "react";
import { api, ApiError } from "@/api";
import { outputReader, type Streamed } from "./output";
import { isFinished, type Task } from "./task";

const RECONNECT_MS = 1_000;

/** Follows a task's output. Each connection reads it from the start, and is shown once it has caught up. */
export function useOutput({ id, status }: Task) {
  const [state, setState] = useState<{ output?: Streamed; error?: ApiError }>({});
  // The stream of a task that is retried starts again.
  const isOver = isFinished(status);
  useEffect(() => {
    const leaving = new AbortController();
    const { signal } = leaving;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const connect = async () => {
      const read = outputReader();
      try {
        await api.follow("/api/tasks/{id}/stream", { path: { id }, signal }, (piece) => {
          const output = read(piece);
          if (output.isCaughtUp) setState({ output });
          if (output.hasEnded) leaving.abort();
        });
      } catch (error) {
        // Other errors mean that the connection was closed.
        if (error instanceof ApiError) {
          setState((old) => ({ ...old, error }));
          if (!error.isTemporary) return;
        }
      }
      if (!signal.aborted) timer = setTimeout(() => void connect(), RECONNECT_MS);
    };
    void connect();
    return () => {
      leaving.abort();
      clearTimeout(timer);
    };
  }, [id, isOver]);
  return state;
}
