import { lazy, type ComponentType, type LazyExoticComponent, Suspense, useEffect, useRef } from "react";
import { useKeys } from "@/lib/keys";
import { useOpen } from "@/routing/open";
import { type DetailsProps, detailsOf } from "@/routing/registry";
import { PlaceContext } from "./page";

const loaded = new Map<string, LazyExoticComponent<ComponentType<DetailsProps>>>();

/** The component that shows a kind of thing, loaded once. */
export function detailsComponent(kind: string) {
  const known = loaded.get(kind);
  const definition = detailsOf(kind);
  if (known || !definition) return known ?? null;
  const component = lazy(definition.load);
  loaded.set(kind, component);
  return component;
}

/** What is open, over the page that it was opened from. The keys of the page go on working. */
export function Drawer() {
  const { current, close, openPage } = useOpen();
  const ref = useRef<HTMLElement>(null);
  const before = useRef<Element | null>(null);
  const isOpen = current !== null;
  useEffect(() => {
    if (!isOpen) return;
    before.current = document.activeElement;
    ref.current?.focus({ preventScroll: true });
    return () => {
      if (before.current instanceof HTMLElement) before.current.focus({ preventScroll: true });
    };
  }, [isOpen]);
  useKeys(
    { escape: close, enter: () => current && openPage(current.kind, current.id) },
    isOpen,
  );
  const Shown = current && detailsComponent(current.kind);
  if (!current || !Shown) return null;
  return (
    <aside
      ref={ref}
      tabIndex={-1}
      aria-label={current.kind}
      className="scroll-slim fixed inset-0 z-30 overflow-y-auto bg-surface outline-none slides-in md:absolute md:left-auto md:z-20 md:w-[560px] md:border-l md:shadow-float"
    >
      <PlaceContext value="drawer">
        <Suspense>
          <Shown key={`${current.kind}:${current.id}`} id={current.id} />
        </Suspense>
      </PlaceContext>
    </aside>
  );
}
