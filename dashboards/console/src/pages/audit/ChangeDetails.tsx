import { apiQuery, useQuery } from "@/api";
import { Actor, Details, type DetailsProps, EntityLink, PageLink, Section } from "@/app";
import { rowOf } from "@/live";
import { texts } from "@/texts/audit";
import { formatExactTime, Json, KeyValues, ShortId, Time } from "@/ui";
import { type Change, thingOf } from "./change";
import { differences } from "./difference";
import { DifferenceView } from "./DifferenceView";

export default function ChangeDetails({ id }: DetailsProps) {
  // The list goes back by id: this one is the first before the one after it.
  const query = { cursor: Number(id) + 1, limit: 1 };
  const change = useQuery({
    ...apiQuery("/api/audit", { query }),
    select: (page) => rowOf(page, id),
  });
  return (
    <Details
      query={change}
      title={titleOf}
      subtitle={({ actor, at }) => (
        <>
          <Actor who={actor} /> <span>{formatExactTime(at)}</span>
        </>
      )}
    >
      {(change) => (
        <>
          <About change={change} />
          <Content change={change} />
        </>
      )}
    </Details>
  );
}

function titleOf(change: Change): string {
  const { word, name } = thingOf(change);
  return [texts.actions[change.action] ?? change.action, word, name].filter(Boolean).join(" ");
}

function About({ change: { table_name, row_id, actor, at, ...rest } }: { change: Change }) {
  const { word, name, kind } = thingOf({ table_name, ...rest });
  return (
    <KeyValues
      items={[
        [
          word.charAt(0).toUpperCase() + word.slice(1),
          kind ? (
            <EntityLink key="thing" kind={kind} id={row_id} className="text-accent-ink hover:underline">
              {name ?? undefined}
            </EntityLink>
          ) : (
            <ShortId key="thing" id={row_id} />
          ),
        ],
        [texts.when, <Time key="when" at={at} />],
        [
          texts.more,
          <span key="more" className="flex flex-wrap gap-x-4">
            <PageLink to="/audit" search={{ table_name, row_id }}>
              {texts.all}
            </PageLink>
            <PageLink to="/audit" search={{ actor }}>
              {texts.allBy}
            </PageLink>
          </span>,
        ],
      ]}
    />
  );
}

const titles: Record<string, string> = { insert: texts.made, delete: texts.content };

function Content({ change: { action, before, after } }: { change: Change }) {
  return (
    <>
      <Section title={titles[action] ?? texts.changed}>
        <DifferenceView differences={differences(before, after)} isUpdate={action === "update"} />
      </Section>
      <Section title={texts.whole}>
        <Json value={after ?? before} open={0} />
      </Section>
    </>
  );
}
