// Timers, the environment and signals. `process` is used only where the runtime has it.

/** Receives the SDK's own messages. `console` and most logging libraries fit. */
export interface Logger {
  warn(message: string): void;
}

const host = (globalThis as { process?: Partial<NodeJS.Process> }).process;

/** Returns an environment variable. An empty one counts as unset. */
export function variable(name: string): string | undefined {
  return host?.env?.[name]?.trim() || undefined;
}

/** Returns the variable that is the default of a constructor's option, or throws. */
export function required(name: string, option: string, className: string): string {
  const value = variable(name);
  if (value) return value;
  throw new Error(`${name} is not set. Set it, or pass ${option} to new ${className}().`);
}

/** Calls `listener` on SIGINT and SIGTERM until the returned function is called. */
export function onSignals(listener: () => void): () => void {
  const signals = ["SIGINT", "SIGTERM"] as const;
  for (const signal of signals) host?.on?.(signal, listener);
  return () => {
    for (const signal of signals) host?.off?.(signal, listener);
  };
}

/** Resolves after `seconds`, or as soon as `signal` aborts. */
export function sleep(seconds: number, signal?: AbortSignal): Promise<void> {
  if (signal?.aborted) return Promise.resolve();
  return new Promise((resolve) => {
    const wake = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener("abort", wake);
      resolve();
    };
    const timer = setTimeout(wake, seconds * 1000);
    signal?.addEventListener("abort", wake);
  });
}

/** Returns the seconds to wait before a retry: exponential with jitter, at most 5. */
export function backoff(attempt: number): number {
  return Math.min(0.2 * 2 ** attempt, 5) * (0.5 + Math.random() / 2);
}
