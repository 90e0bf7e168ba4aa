import { spelledOut } from "@/lib/hidden";
import { PageLink } from "@/routing/links";

/** A customer's id, linked to their tasks or calls. */
export function CustomerLink({ customer, to = "/tasks" }: { customer: string; to?: "/tasks" | "/calls" }) {
  return (
    <PageLink to={to} search={{ customer, ...(to === "/tasks" && { view: "table" }) }}>
      {spelledOut(customer)}
    </PageLink>
  );
}
