import { spelledOut } from "@/lib/hidden";
import { PageLink } from "@/routing/links";
import { texts } from "@/texts/search";
import type { Column } from "./data-table";

/** A customer's id, linked to their tasks or calls. */
export function CustomerLink({ customer, to = "/tasks" }: { customer: string; to?: "/tasks" | "/calls" }) {
  return (
    <PageLink to={to} search={{ customer, ...(to === "/tasks" && { view: "table" }) }}>
      {spelledOut(customer)}
    </PageLink>
  );
}

/** The columns with the customer after the first, if any row has one. */
export function withCustomer<T extends { customer?: string | null }>(columns: readonly Column<T>[], rows: readonly T[]) {
  const column: Column<T> = {
    id: "customer",
    header: texts.customer,
    width: "minmax(90px, 160px)",
    from: 640,
    phone: "detail",
    cell: ({ customer }) => customer && <span className="truncate">{spelledOut(customer)}</span>,
  };
  return rows.some(({ customer }) => customer) ? [...columns.slice(0, 1), column, ...columns.slice(1)] : columns;
}
