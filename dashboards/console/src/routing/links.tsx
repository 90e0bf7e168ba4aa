import { Link } from "@tanstack/react-router";
import type { MouseEvent, ReactNode } from "react";
import { withBase } from "@/lib/base-path";
import { cx } from "@/lib/cx";
import { EntityName } from "./names";
import { useOpen } from "./open";
import { hasPage, pathOf } from "./registry";

interface PageLinkProps {
  to: string;
  search?: Record<string, string> | undefined;
  className?: string;
  children: ReactNode;
}

/** To another page; its children alone when there is no such page. */
export function PageLink({ to, search = {}, className, children }: PageLinkProps) {
  if (!hasPage(to)) return <span className={className}>{children}</span>;
  return (
    <Link to={to} search={search} className={className ?? "rounded text-accent-ink hover:underline"}>
      {children}
    </Link>
  );
}

interface EntityLinkProps {
  /** "task", "agent", "service", "run", ... */
  kind: string;
  id: string;
  className?: string;
  tabIndex?: number;
  /** It is the whole of a card or row, whose look it takes on. */
  isTitle?: boolean;
  /** It is what the drawer shows. */
  isOpen?: boolean;
  /** Opens its page instead of the drawer. */
  asPage?: boolean;
  children?: ReactNode;
}

/** Whether a click wants another tab. */
export function wantsTab(event: Pick<MouseEvent, "ctrlKey" | "metaKey" | "shiftKey" | "button">) {
  return event.ctrlKey || event.metaKey || event.shiftKey || event.button !== 0;
}

/** A thing's name: opens it over this page, or as a page of its own with Ctrl. */
export function EntityLink({ kind, id, children, ...more }: EntityLinkProps) {
  const { open, openPage } = useOpen();
  const { className, tabIndex, isTitle, isOpen, asPage } = more;
  const path = pathOf(kind, id);
  const label = children ?? <EntityName kind={kind} id={id} />;
  if (path === null) return <span className={className}>{label}</span>;
  return (
    <a
      href={withBase(path)}
      tabIndex={tabIndex}
      data-title={isTitle}
      aria-current={isOpen || undefined}
      className={cx("min-w-0 rounded", !isTitle && "inline-block max-w-full truncate align-bottom hover:underline", className)}
      onClick={(event) => {
        if (wantsTab(event)) return;
        event.preventDefault();
        event.stopPropagation();
        (asPage ? openPage : open)(kind, id);
      }}
    >
      {label}
    </a>
  );
}
