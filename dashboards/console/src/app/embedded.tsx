import { type ComponentType, lazy, type ReactNode, Suspense } from "react";
import { allPages, type DetailsProps } from "@/routing/registry";

const loaded = new Map<string, ComponentType<DetailsProps>>();

/** A thing inside another page, as the page that has its kind in `embeds` shows it. */
export function Embedded({ kind, id, skeleton, children }: DetailsProps & { kind: string; skeleton: ReactNode }) {
  const load = allPages().find((page) => page.embeds?.[kind])?.embeds?.[kind];
  if (load && !loaded.has(kind)) loaded.set(kind, lazy(load));
  const Shown = loaded.get(kind);
  return <Suspense fallback={skeleton}>{Shown && <Shown key={id} id={id}>{children}</Shown>}</Suspense>;
}
