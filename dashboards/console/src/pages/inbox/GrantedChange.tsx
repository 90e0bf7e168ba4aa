import { apiQuery, useQuery } from "@/api";
import { Section } from "@/app";
import { texts } from "@/texts/inbox";
import { Async, Callout, Skeleton } from "@/ui";
import type { Difference } from "./differences";
import { Entries } from "./ReplayAsked";

/** The words behind the pattern of a reworded system prompt, from a task that waits with it. */
export function GrantedChange({ pattern }: { pattern: string }) {
  const inbox = useQuery(apiQuery("/api/inbox", { query: { limit: 200 } }));
  return (
    <Section title={texts.grantedChange}>
      <Async query={inbox} skeleton={<Skeleton height={60} />}>
        {({ items }) => {
          const asking = items.find((it) => (it.approval?.detail as { changed?: Difference[] } | null)?.changed?.[0]?.grant === pattern);
          const lines = asking?.replay_question?.evidence.filter((it) => texts.labelsOfChange.includes(it.label));
          return lines ? <Entries entries={lines} /> : <Callout tone="person" title={texts.unknownChange} />;
        }}
      </Async>
    </Section>
  );
}
