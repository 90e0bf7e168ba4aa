import { useQuery } from "@tanstack/react-query";
import { apiQuery, type Schemas } from "@/api";
import { devartCommand } from "@/lib/format";
import { texts } from "@/texts/settings";
import { Badge, Card, Code, type Column, ErrorState, Skeleton, Table } from "@/ui";

const { repositories: words } = texts;

/** The repositories of both hosts in which agents can work. */
export function Repositories() {
  const { data, error, refetch } = useQuery(apiQuery("/api/repositories"));
  return (
    <div className="flex flex-col gap-4 pb-6">
      <Card flush title={words.tab}>
        <p className="max-w-prose px-4 pt-1 pb-3 text-sm text-muted">{words.about}</p>
        {error && <ErrorState error={error} retry={() => void refetch()} />}
        {!error && !data && <Skeleton height={72} />}
        {data && data.items.length > 0 && <Table caption={words.tab} columns={columns} rows={data.items} rowKey={(it) => it.name} />}
      </Card>
      <Card title={words.add}>
        <p className="mb-2 max-w-prose text-sm text-muted">{words.addBody}</p>
        <Code text={devartCommand("repo", "add", "FOLDER_OR_URL")} />
      </Card>
    </div>
  );
}

const code = (text: string | null) => <span className="font-mono text-xs break-all">{text}</span>;

const columns: Column<Schemas["Repository"]>[] = [
  { id: "name", header: words.name, width: "", phone: "title", cell: (it) => code(it.name) },
  {
    id: "location",
    header: words.location,
    width: "",
    phone: "detail",
    cell: (it) => (it.location ? code(it.location) : words.hosts[it.host]),
  },
  { id: "base", header: words.base, width: "", phone: "detail", cell: (it) => code(it.base) },
  {
    id: "status",
    header: words.status,
    width: "",
    cell: ({ status, problem, is_assignable }) =>
      problem ?? <Badge>{status === "checking" ? words.checking : words[is_assignable ? "assignable" : "noRule"]}</Badge>,
  },
];
