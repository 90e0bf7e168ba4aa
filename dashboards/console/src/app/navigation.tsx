import { Link } from "@tanstack/react-router";
import { Ellipsis, PanelLeftClose, PanelLeftOpen } from "lucide-react";
import { useState } from "react";
import { basePath } from "@/lib/base-path";
import { cx } from "@/lib/cx";
import type { PageDefinition } from "@/routing/registry";
import { usePath } from "@/routing/url";
import { texts } from "@/texts/app";
import { IconButton } from "@/ui/button";
import { Dialog } from "@/ui/dialog";
import { Tooltip } from "@/ui/tooltip";
import { useEntries } from "./entries";

/** Entries that fit into the bar of a phone. */
const PHONE_ENTRIES = 3;

interface NavigationProps {
  isCollapsed: boolean;
  onToggle: () => void;
  counts: Record<string, number>;
}

export function Navigation({ isCollapsed, onToggle, counts }: NavigationProps) {
  const entries = useEntries();
  return (
    <nav
      aria-label={texts.navigation}
      className={cx(
        "hidden shrink-0 flex-col border-r bg-canvas md:flex",
        isCollapsed ? "w-13" : "w-52",
      )}
    >
      <div className={cx("flex h-11 items-center gap-2", isCollapsed ? "justify-center" : "px-4")}>
        <img src={`${basePath}/icon.svg`} alt="" className="size-5" />
        {!isCollapsed && <span className="text-base font-medium">devart</span>}
      </div>
      <ul className="scroll-slim flex grow flex-col gap-1 overflow-y-auto px-2 py-2">
        {entries.map(({ page, isHere }) => (
          <li key={page.path}>
            <Item page={page} isHere={isHere} isCollapsed={isCollapsed} count={counts[page.path] ?? 0} />
          </li>
        ))}
      </ul>
      <div className="flex p-2">
        <IconButton
          icon={isCollapsed ? PanelLeftOpen : PanelLeftClose}
          label={isCollapsed ? texts.expand : texts.collapse}
          keys="["
          onClick={onToggle}
        />
      </div>
    </nav>
  );
}

interface ItemProps {
  page: PageDefinition;
  isHere: boolean;
  isCollapsed: boolean;
  count: number;
}

function Item({ page, isHere, isCollapsed, count }: ItemProps) {
  const link = (
    <Link
      to={page.path}
      aria-label={isCollapsed ? page.title : undefined}
      aria-current={isHere ? "page" : undefined}
      className={cx("flex h-8 items-center gap-2 rounded px-2 text-sm transition-colors", linkLook(isHere))}
    >
      <page.icon aria-hidden className="size-4 shrink-0" />
      {!isCollapsed && <span className="truncate">{page.title}</span>}
      {!isCollapsed && count > 0 && <span className="tabular ml-auto text-xs">{count}</span>}
    </Link>
  );
  const keys = page.go && `g ${page.go}`;
  return (
    <Tooltip text={isCollapsed ? page.title : (page.about ?? "")} keys={keys}>
      {link}
    </Tooltip>
  );
}

/** The pages that share the current page's entry. */
export function PageTabs() {
  const path = usePath();
  const tabs = useEntries().find((entry) => entry.isHere)?.tabs ?? [];
  if (tabs.length < 2 || !tabs.some((page) => page.path === path)) return null;
  return (
    <nav aria-label={texts.relatedPages} className="flex shrink-0 flex-wrap gap-1 border-b px-3 py-1 md:px-4">
      {tabs.map((page) => (
        <Link
          key={page.path}
          to={page.path}
          className={cx("flex h-7 items-center rounded px-2 text-sm transition-colors", linkLook(page.path === path))}
        >
          {page.title}
        </Link>
      ))}
    </nav>
  );
}

function linkLook(isHere: boolean): string {
  return isHere ? "bg-selected text-accent-ink" : "text-muted hover:bg-hover hover:text-ink";
}

/** At the bottom of a phone: the first entries, and the rest behind a button. */
export function BottomBar({ counts }: Pick<NavigationProps, "counts">) {
  const entries = useEntries();
  const [isOpen, setOpen] = useState(false);
  const look = "relative flex min-w-0 grow basis-0 flex-col items-center gap-1 rounded py-2 text-xs";
  return (
    <nav
      aria-label={texts.navigation}
      className="flex shrink-0 border-t bg-canvas px-1 pb-[env(safe-area-inset-bottom)] md:hidden [:has([data-bare])>&>*]:hidden"
    >
      {entries.slice(0, PHONE_ENTRIES).map(({ page, isHere }) => (
        <Link
          key={page.path}
          to={page.path}
          aria-current={isHere ? "page" : undefined}
          className={cx(look, isHere ? "text-accent-ink" : "text-muted")}
        >
          <page.icon aria-hidden className="size-5" />
          <span className="max-w-full truncate">{page.title}</span>
          {(counts[page.path] ?? 0) > 0 && (
            <span className="tabular absolute top-1 left-1/2 ml-2 min-w-4 rounded bg-accent px-1 text-center text-xs text-on-accent">
              {counts[page.path]}
            </span>
          )}
        </Link>
      ))}
      <button type="button" className={cx(look, "text-muted")} onClick={() => setOpen(true)}>
        <Ellipsis aria-hidden className="size-5" />
        {texts.more}
      </button>
      <Dialog open={isOpen} onOpenChange={setOpen} title={texts.navigation}>
        <ul className="grid grid-cols-2 gap-1 pb-4">
          {entries.map(({ page }) => (
            <li key={page.path}>
              <Link
                to={page.path}
                onClick={() => setOpen(false)}
                className="flex h-11 items-center gap-3 rounded px-2 text-base hover:bg-hover"
              >
                <page.icon aria-hidden className="size-5 text-muted" />
                {page.title}
              </Link>
            </li>
          ))}
        </ul>
      </Dialog>
    </nav>
  );
}
