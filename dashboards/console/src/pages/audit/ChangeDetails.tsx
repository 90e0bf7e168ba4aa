import { apiQuery, useCan, useMe, useQuery } from "@/api";
import { Details, type DetailsProps, EntityLink, PageLink, Section } from "@/app";
import { rowOf } from "@/live";
import { texts } from "@/texts/audit";
import { formatExactTime, Json, KeyValues, ShortId, Time } from "@/ui";
import { type Change, kinds } from "./change";
import { differences } from "./difference";
import { DifferenceView } from "./DifferenceView";

export default function ChangeDetails({ id }: DetailsProps) {
  // The list goes back by id: this one is the first before the one after it.
  const query = { cursor: Number(id) + 1, limit: 1, all_projects: useCan()("installation") };
  const change = useQuery({
    ...apiQuery("/api/audit", { query }),
    select: (page) => rowOf(page, id),
  });
  return (
    <Details
      query={change}
      title={({ summary }) => summary}
      subtitle={({ actor_name, at }) => (
        <>
          <span>{actor_name}</span> <span>{formatExactTime(at)}</span>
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

function About({ change }: { change: Change }) {
  const { table_name, row_id, name, action, actor, actor_name, project, at } = change;
  const isHere = project === useMe()?.project;
  const kind = isHere && action !== "delete" ? kinds[table_name] : undefined;
  const scope: Record<string, string> = isHere ? {} : { projects: "all" };
  return (
    <KeyValues
      items={[
        [
          kind ? texts.resource : texts.row,
          kind ? (
            <EntityLink key="thing" kind={kind} id={row_id} className="text-accent-ink hover:underline">
              {name}
            </EntityLink>
          ) : (
            <ShortId key="thing" id={row_id} />
          ),
        ],
        [texts.project, project],
        [texts.when, <Time key="when" at={at} />],
        [
          texts.more,
          <span key="more" className="flex flex-wrap gap-x-4">
            <PageLink to="/audit" search={{ table_name, row_id, ...scope }}>
              {texts.all}
            </PageLink>
            <PageLink to="/audit" search={{ actor: actor.startsWith("role:") ? actor_name : actor, ...scope }}>
              {texts.allBy}
            </PageLink>
          </span>,
        ],
      ]}
    />
  );
}

const titles: Record<string, string> = { insert: texts.made, delete: texts.content };

function Content({ change: { action, before, after, names } }: { change: Change }) {
  return (
    <>
      <Section title={titles[action] ?? texts.changed}>
        <DifferenceView differences={differences(before, after)} names={names} isUpdate={!!before && !!after} />
      </Section>
      <Section title={texts.whole}>
        <Json value={after ?? before} open={0} />
      </Section>
    </>
  );
}
