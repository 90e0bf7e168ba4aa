import type { ReactNode } from "react";
import { cx } from "@/lib/cx";
import { PageLink } from "@/routing/links";

interface CardProps {
  title?: ReactNode;
  actions?: ReactNode;
  /** Its content goes to its edges: a table. */
  flush?: boolean;
  className?: string;
  children: ReactNode;
}

export function Card({ title, actions, flush = false, className, children }: CardProps) {
  return (
    <section className={cx("min-w-0 rounded border bg-surface", className)}>
      {(title !== undefined || actions !== undefined) && (
        <header className="flex min-h-11 items-center justify-between gap-2 px-4 pt-2">
          <h2 className="min-w-0 truncate text-sm font-medium">{title}</h2>
          <div className="flex items-center gap-1">{actions}</div>
        </header>
      )}
      <div className={cx(!flush && "p-4", !flush && title !== undefined && "pt-2")}>{children}</div>
    </section>
  );
}

interface StatProps {
  label: string;
  value: ReactNode;
  detail?: ReactNode;
  /** The page that shows more. */
  to?: string;
  search?: Record<string, string>;
  tone?: "failed" | "person";
}

/** One number that matters. */
export function Stat({ label, value, detail, to, search, tone }: StatProps) {
  const body = (
    <>
      <span className="text-xs text-muted">{label}</span>
      <span
        className={cx(
          "tabular text-xl font-medium",
          tone === "failed" && "text-failed",
          tone === "person" && "text-person",
        )}
      >
        {value}
      </span>
      {detail && <span className="text-xs text-muted">{detail}</span>}
    </>
  );
  const look = "flex min-w-0 flex-col gap-1 rounded border bg-surface px-4 py-3";
  if (to === undefined) return <div className={look}>{body}</div>;
  return (
    <PageLink to={to} search={search} className={cx(look, "transition-colors hover:bg-hover")}>
      {body}
    </PageLink>
  );
}

interface KeyValuesProps {
  /** A falsy entry is left out. */
  items: readonly (readonly [label: string, value: ReactNode] | false | "" | null | undefined)[];
}

export function KeyValues({ items }: KeyValuesProps) {
  if (!items.some(Boolean)) return null;
  return (
    <dl className="grid grid-cols-[minmax(96px,auto)_minmax(0,1fr)] gap-x-4 gap-y-2 text-sm">
      {items.map(
        (item) =>
          item && (
            <div key={item[0]} className="contents">
              <dt className="text-muted">{item[0]}</dt>
              <dd className="min-w-0 break-words">{item[1]}</dd>
            </div>
          ),
      )}
    </dl>
  );
}
