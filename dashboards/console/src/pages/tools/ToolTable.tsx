import { Pencil, ShieldPlus } from "lucide-react";
import { apiQuery, type Schemas, useQuery } from "@/api";
import { FilterBar, search, useFilters } from "@/app";
import { spelledOut } from "@/lib/hidden";
import { texts as policyTexts } from "@/texts/policies";
import { texts } from "@/texts/tools";
import { Async, Card, type Column, Count, EmptyState, IconButton, Skeleton, Table } from "@/ui";
import { PolicyLink } from "@/ui/policy-link";
import { ActionMark } from "./ActionMark";
import type { NewRule } from "./RuleForm";

type Activity = Schemas["ToolActivity"];

interface Row extends Activity {
  name: string;
  /** Missing for a function tool, and for one that its server no longer offers. */
  offer: Schemas["Tool"] | undefined;
}

interface ToolTableProps {
  offered: readonly Schemas["Tool"][];
  onSetRule: (rule: NewRule) => void;
  onWritePolicy: (tool: string) => void;
}

/** Each request adds up a week of calls. */
const POLL_MS = 30_000;
const FIGURES = ["calls", "approvals", "rejections", "denials"] as const;

const fields = { search: search(texts.search) };

/** Function tools and the tools of servers, each with its last week, its policies and its rule. */
export function ToolTable({ offered, onSetRule, onWritePolicy }: ToolTableProps) {
  const query = apiQuery("/api/tool-activity");
  const activity = useQuery({
    ...query,
    // A server's new tools appear without waiting for the next poll.
    queryKey: [...query.queryKey, offered.length],
    placeholderData: (before) => before,
    refetchInterval: POLL_MS,
  });
  const filters = useFilters(fields);
  const words = (filters.values.search ?? "").trim().toLowerCase();
  const offers = new Map(offered.map((tool) => [`${tool.server}/${tool.name}`, tool]));
  const rows = (activity.data?.items ?? [])
    .map((it): Row => {
      const name = it.server === null ? it.tool : `${it.server}/${it.tool}`;
      return { ...it, name, offer: it.server === null ? undefined : offers.get(name) };
    })
    .filter(({ name, offer }) => `${name} ${offer?.description ?? ""}`.toLowerCase().includes(words));
  const change: Column<Row> = {
    id: "change",
    header: "",
    width: "auto",
    phone: "detail",
    cell: ({ name, offer }) => (
      <span className="flex justify-end">
        {offer && (
          <IconButton
            size="sm"
            icon={Pencil}
            label={texts.setRule}
            needs="admin"
            onClick={() => onSetRule({ pattern: name, action: offer.action })}
          />
        )}
        <IconButton size="sm" icon={ShieldPlus} label={policyTexts.writeFor} needs="admin" onClick={() => onWritePolicy(name)} />
      </span>
    ),
  };
  const shownColumns = [...columns.filter(({ id }) => id !== "rule" || offered.length > 0), change];
  return (
    <Async query={activity} skeleton={<Skeleton height={144} />}>
      {({ items }) =>
        items.length === 0 ? (
          <EmptyState title={texts.noTools}>{texts.noToolsBody}</EmptyState>
        ) : (
          <div className="flex flex-col gap-3 pb-6">
            <FilterBar filters={filters}>
              <span className="text-xs text-muted">{texts.lastWeek}</span>
            </FilterBar>
            <Card flush>
              <Table key={words} caption={texts.title} columns={shownColumns} rows={rows} rowKey={keyOf} />
              {rows.length === 0 && <p className="p-4 text-sm text-muted">{texts.noMatch}</p>}
            </Card>
          </div>
        )
      }
    </Async>
  );
}

function keyOf({ server, tool }: Row): string {
  return `${server ?? ""}/${tool}`;
}

function Policies({ names }: { names: readonly string[] }) {
  return (
    <span className="flex flex-wrap gap-x-3 gap-y-1 text-xs empty:hidden sm:w-max sm:max-w-64 sm:py-2">
      {names.map((name) => (
        <PolicyLink key={name} name={name} />
      ))}
    </span>
  );
}

/** On a phone, this cell also has the contents of the columns that do not fit. */
function Name({ row }: { row: Row }) {
  const about = row.server === null ? texts.functionTool : row.offer?.description;
  const figures = FIGURES.filter((id) => id === "calls" || row[id] > 0);
  return (
    <div className="flex flex-col gap-1 py-2 text-xs">
      <code className="font-mono wrap-anywhere">{spelledOut(row.name)}</code>
      {about && (
        <span className="truncate text-muted" title={about}>
          {about}
        </span>
      )}
      <div className="flex flex-col gap-1 sm:hidden">
        <span>{figures.map((id) => texts.figure(texts.figures[id], row[id])).join(" · ")}</span>
        <Policies names={row.policies} />
        {row.offer && <ActionMark action={row.offer.action} />}
      </div>
    </div>
  );
}

const columns: Column<Row>[] = [
  { id: "name", header: texts.tool, width: "100%", phone: "title", cell: (row) => <Name row={row} /> },
  {
    id: "effect",
    header: texts.effect,
    width: "auto",
    cell: ({ effect }) => <span className="whitespace-nowrap text-muted">{texts.effects[effect]}</span>,
  },
  ...FIGURES.map(
    (id): Column<Row> => ({
      id,
      header: texts.figures[id],
      width: "auto",
      align: "right",
      cell: (row) => (
        <span className={row[id] === 0 ? "text-faint" : undefined}>
          <Count value={row[id]} />
        </span>
      ),
    }),
  ),
  { id: "policies", header: policyTexts.title, width: "auto", cell: ({ policies }) => <Policies names={policies} /> },
  {
    id: "rule",
    header: texts.rule,
    width: "auto",
    cell: ({ offer }) =>
      offer && (
        <span className="flex items-center gap-2 whitespace-nowrap">
          <ActionMark action={offer.action} />
          <span className="text-xs text-muted">{offer.rule === null ? texts.byDefault : <code className="font-mono">{offer.rule}</code>}</span>
        </span>
      ),
  },
];
