import { useQuery } from "@tanstack/react-query";
import { apiQuery } from "@/api/queries";
import type { Schemas } from "@/api/types";
import { EntityLink } from "@/routing/links";
import { texts } from "@/texts/ui";
import type { Column } from "./data-table";
import { Mark } from "./mark";
import { Money } from "./money";
import { sandboxMark, sandboxWord } from "./sandbox-mark";
import { Async } from "./states";
import { Table } from "./table";
import { Time } from "./time";

type Sandbox = Schemas["Sandbox"];

/** Whose: an agent's, or a task's. */
interface Whose {
  agent_id?: string;
  task_id?: string;
  live?: boolean;
}

interface SandboxTableProps {
  query: Whose;
  /** What is said when there are none. */
  none: string;
}

export function useSandboxes(query: Whose) {
  return useQuery(apiQuery("/api/sandboxes", { query: { ...query, limit: 20 } }));
}

/** A few sandboxes, beside what they belong to. */
export function SandboxTable({ query, none }: SandboxTableProps) {
  return (
    <Async query={useSandboxes(query)}>
      {({ items }) =>
        items.length === 0 ? (
          <p className="text-sm text-muted">{none}</p>
        ) : (
          <Table caption={texts.sandboxes} columns={columns} rows={items} rowKey={({ id }) => id} />
        )
      }
    </Async>
  );
}

const columns: readonly Column<Sandbox>[] = [
  {
    id: "image",
    header: texts.image,
    width: "100%",
    phone: "title",
    cell: (sandbox) => (
      <EntityLink kind="sandbox" id={sandbox.id} className="flex">
        <Mark
          state={sandboxMark(sandbox.status)}
          title={sandboxWord(sandbox.status)}
          label={sandbox.image}
        />
      </EntityLink>
    ),
  },
  {
    id: "ends",
    header: texts.ends,
    width: "90px",
    align: "right",
    phone: "detail",
    cell: (sandbox) => <Time at={sandbox.ended_at ?? sandbox.expires_at} />,
  },
  {
    id: "cost",
    header: texts.cost,
    width: "80px",
    align: "right",
    phone: "detail",
    cell: (sandbox) => <Money usd={sandbox.cost_usd} />,
  },
];
