import { useCan } from "@/api/roles";
import { PageLink } from "@/routing/links";
import { texts } from "@/texts/calls";

/** Leads an admin to the erasure of a task's or a call's content. */
export function EraseLink({ kind, id }: { kind: "task" | "call"; id: string }) {
  return (
    useCan()("admin") && (
      <PageLink to="/erasure" search={{ [kind]: id }} className="rounded px-2 py-1 text-sm text-muted hover:bg-hover">
        {texts.erase}
      </PageLink>
    )
  );
}
