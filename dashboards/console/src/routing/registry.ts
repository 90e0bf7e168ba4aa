import type { LucideIcon } from "lucide-react";
import type { ComponentType, ReactNode } from "react";
import type { Need } from "@/api/roles";

export interface DetailsProps {
  id: string;
  /** For an embedded thing: what the page shows while there is none. */
  children?: ReactNode;
}

interface DetailsDefinition {
  /** With `$id`: "/tasks/$id". */
  path: string;
  load: () => Promise<{ default: ComponentType<DetailsProps> }>;
}

export interface PageDefinition {
  path: string;
  title: string;
  /** What it is about, for who sees it for the first time; beside its title. */
  about?: string;
  icon: LucideIcon;
  /** The letter after `g` that leads here. */
  go?: string;
  /** The path of the page whose entry in the navigation this one shares, as a tab. */
  under?: string;
  /** Who sees it at all. */
  needs?: Need;
  /**
   * Hides it from a viewer's navigation: always, or until the project has agents or tasks. Links and the
   * palette still open it.
   */
  listed?: "supervisor" | "with-agents";
  /** Former tabs that are pages now: the path of each, by the value of `?tab=`. */
  movedTabs?: Record<string, string>;
  /** Asked once, when /config.json is known: false, and there is no such page. */
  exists?: () => boolean;
  load: () => Promise<{ default: ComponentType }>;
  /** The things that it shows one by one, by kind: "task", "agent". */
  details?: Record<string, DetailsDefinition>;
  /** The things that other pages can show inside themselves with `Embedded`, by kind. */
  embeds?: Record<string, DetailsDefinition["load"]>;
}

export function definePage(page: PageDefinition): PageDefinition {
  return page;
}

let pages: readonly PageDefinition[] = [];

/** Says which pages there are; once, before anything is drawn. */
export function registerPages(all: readonly PageDefinition[]): void {
  pages = all;
}

export function allPages(): readonly PageDefinition[] {
  return pages;
}

export function hasPage(path: string): boolean {
  return pages.some((page) => page.path === path);
}

export function aboutPage(path: string): string | undefined {
  return pages.find((page) => page.path === path)?.about;
}

export function detailsOf(kind: string): DetailsDefinition | undefined {
  return pages.find((page) => page.details?.[kind])?.details?.[kind];
}

/** Where a thing has its page; null when no page shows its kind. */
export function pathOf(kind: string, id: string): string | null {
  return detailsOf(kind)?.path.replace("$id", encodeURIComponent(id)) ?? null;
}
