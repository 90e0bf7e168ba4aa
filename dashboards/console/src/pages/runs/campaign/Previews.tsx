import { useState } from "react";
import { api, type Schemas, useQuery } from "@/api";
import { texts } from "@/texts/campaigns";
import { Async, FoldButton } from "@/ui";
import { ProposedChange, useProposal } from "@/ui/proposal";

/** The diffs that a dry run has kept, each distinct change once. They are read again when `count` changes. */
export function Previews({ name, count }: { name: string; count: number }) {
  const query = useQuery({
    queryKey: ["previews", name, count],
    queryFn: ({ signal }) => api.get("/api/campaigns/{name}/changes", { path: { name }, signal }),
    placeholderData: (before) => before,
  });
  return (
    <Async query={query}>
      {({ items }) => (
        <div className="flex flex-col gap-3 pb-4">
          {items
            .filter((it) => it.state === "previewed")
            .map((it, at) => (
              <Group key={it.members[0]?.proposal_id} group={it} startsOpen={at === 0} />
            ))}
        </div>
      )}
    </Async>
  );
}

function Group({ group: { members }, startsOpen }: { group: Schemas["ChangeGroup"]; startsOpen: boolean }) {
  const [isOpen, setOpen] = useState(startsOpen);
  const proposal = useProposal(isOpen ? (members[0]?.proposal_id ?? null) : null);
  return (
    <section className="flex flex-col gap-2 rounded border p-3 text-sm">
      <FoldButton isOpen={isOpen} setOpen={setOpen} className="gap-1 font-medium">
        {texts.previewOf(members.length)}
      </FoldButton>
      <p className="wrap-anywhere text-muted">{members.map((it) => it.repository).join(", ")}</p>
      {isOpen && <Async query={proposal}>{(it) => <ProposedChange {...it} />}</Async>}
    </section>
  );
}
