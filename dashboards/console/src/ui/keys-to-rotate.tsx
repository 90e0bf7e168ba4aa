import { apiQuery, type Schemas, useCan, useQuery } from "@/api";
import { inProject } from "@/lib/base-path";
import { texts } from "@/texts/keys-to-rotate";
import { Card } from "./card";
import type { Column } from "./data-table";
import { ErrorState } from "./states";
import { Table } from "./table";

type Key = Schemas["KeyToRotate"];

/** The page on which each kind of key is rotated. */
const pages: Record<string, string> = { agent: "/agents", application: "/keys", service_account: "/settings?tab=accounts" };

/** For admins: the keys that demoted, suspended or removed users created, or those of one user. */
export function KeysToRotate({ userId }: { userId?: string }) {
  return useCan()("admin") ? <List userId={userId} /> : null;
}

function List({ userId }: { userId: string | undefined }) {
  // Keys are rotated on other pages, which do not refetch this list.
  const keys = useQuery({ ...apiQuery("/api/users/keys-to-rotate"), staleTime: 0 });
  if (keys.isError && !keys.data) return <ErrorState error={keys.error} retry={() => void keys.refetch()} />;
  const rows = keys.data?.items.filter((key) => userId === undefined || key.user_id === userId) ?? [];
  if (rows.length === 0) return null;
  return (
    <Card flush title={texts.title} className="max-h-80 shrink-0 overflow-y-auto">
      <p className="px-4 pb-2 text-sm text-person">{texts.body}</p>
      <Table caption={texts.title} columns={columns} rows={rows} rowKey={(key) => `${key.key_id} ${key.user_id}`} />
    </Card>
  );
}

const columns: Column<Key>[] = [
  {
    id: "holder",
    header: texts.holder,
    width: "auto",
    phone: "title",
    cell: ({ project, kind, holder }) => (
      <a href={inProject(project, pages[kind] ?? "/")} className="rounded whitespace-nowrap text-accent-ink hover:underline">
        {holder}
      </a>
    ),
  },
  { id: "kind", header: texts.kind, width: "auto", cell: ({ kind }) => texts.kinds[kind] ?? kind },
  { id: "project", header: texts.project, width: "auto", cell: ({ project }) => project },
  {
    id: "key",
    header: texts.key,
    width: "auto",
    phone: "detail",
    cell: ({ key_id }) => <span className="font-mono text-xs">{key_id}</span>,
  },
  { id: "issuer", header: texts.issuer, width: "100%", phone: "detail", cell: ({ issued_by }) => issued_by },
];
