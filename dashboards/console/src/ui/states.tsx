import { CircleAlert } from "lucide-react";
import type { ReactNode } from "react";
import { ApiError, explain } from "@/api/problem";
import { type Need, useCan } from "@/api/roles";
import { projectName } from "@/lib/base-path";
import { config } from "@/lib/config";
import { cx } from "@/lib/cx";
import { devartCommand } from "@/lib/format";
import { texts } from "@/texts/ui";
import { Button } from "./button";
import { Code } from "./copy";

interface EmptyStateProps {
  /** What would be here. */
  title: ReactNode;
  /** A command that works when pasted. */
  command?: string;
  /** Who can run it, and so sees it. Default: supervisors. */
  needs?: Need;
  /** Suggests the demo, where it would fill this page. */
  demo?: boolean;
  action?: ReactNode;
  children?: ReactNode;
}

export function EmptyState({ title, command, needs = "supervisor", demo, action, children }: EmptyStateProps) {
  const mayRun = useCan()(needs);
  return (
    <div className="mx-auto flex max-w-md flex-col items-center gap-3 self-center px-4 py-12 text-center">
      <h2 className="text-base font-medium">{title}</h2>
      {children && <div className="text-sm text-muted">{children}</div>}
      {mayRun && command && <Command text={command} />}
      {mayRun && demo && config().is_clone && projectName === null && (
        <>
          <p className="text-sm text-muted">{texts.demo}</p>
          <Command text={devartCommand("demo")} />
        </>
      )}
      {action}
    </div>
  );
}

function Command({ text }: { text: string }) {
  const { is_clone, api_url } = config();
  return (
    <div className="flex w-full flex-col gap-1 text-left">
      <Code text={text} wraps />
      {!is_clone && (
        <p className="text-xs wrap-anywhere text-muted">
          {texts.logInFirst} <code className="font-mono">{devartCommand("login", api_url)}</code>
        </p>
      )}
    </div>
  );
}

interface ErrorStateProps {
  error: unknown;
  retry?: () => void;
}

/** What happened, and a way on. */
export function ErrorState({ error, retry }: ErrorStateProps) {
  const isFinal = error instanceof ApiError && [403, 404].includes(error.status);
  return (
    <div role="alert" className="mx-auto flex max-w-md flex-col items-center gap-3 px-4 py-12 text-center">
      <CircleAlert aria-hidden className="size-5 text-failed" />
      <h2 className="text-base font-medium">{texts.failedTitle}</h2>
      <p className="text-sm break-words text-muted">{explain(error)}</p>
      {retry && !isFinal && <Button onClick={retry}>{texts.retry}</Button>}
    </div>
  );
}

interface SkeletonProps {
  width?: number | string;
  height?: number | string;
  className?: string;
}

/** Holds the place of what is loading. */
export function Skeleton({ width = "100%", height = 16, className }: SkeletonProps) {
  return <div aria-hidden className={cx("rounded bg-sunken", className)} style={{ width, height }} />;
}

interface AsyncProps<T> {
  query: { data: T | undefined; error: unknown; isError: boolean; refetch: () => unknown };
  /** Of the size of what will be there. */
  skeleton?: ReactNode;
  children: (data: T) => ReactNode;
}

/** Its child when there is data; until then, or instead, how it stands. */
export function Async<T>({ query, skeleton, children }: AsyncProps<T>) {
  // What was loaded once stays, also when asking again fails: the frame says that the connection is lost.
  if (query.data !== undefined) return children(query.data);
  if (query.isError) {
    return <ErrorState error={query.error} retry={() => void query.refetch()} />;
  }
  return (
    <div role="status" aria-label={texts.loading}>
      {skeleton ?? (
        <div className="flex flex-col gap-3">
          <Skeleton width="60%" />
          <Skeleton width="90%" />
          <Skeleton width="75%" />
        </div>
      )}
    </div>
  );
}
