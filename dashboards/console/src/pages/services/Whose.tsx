import { type Schemas, useCan, useMe } from "@/api";
import { EntityLink, useNames } from "@/app";
import { texts } from "@/texts/services";
import { CustomerLink } from "@/ui/customer-link";

type Budget = Schemas["Budget"];

/** The API has no name for a service account, for a deleted subject, or for a user whom the caller may not see. */
export function useBudgetName({ scope, scope_id: id, name }: Budget): string {
  const me = useMe();
  const can = useCan();
  const [accounts, agents] = [useNames("script"), useNames("agent")];
  if (scope === "total") return texts.allSpending;
  if (name) return name;
  if (scope !== "user") return texts.deletedSubject(texts.scopes[scope]);
  if (id === me?.id) return texts.you;
  return accounts.get(id) ?? agents.get(id) ?? (can("admin") ? texts.unknownUser : texts.otherUser);
}

/** What a budget limits. */
export function Whose({ budget }: { budget: Budget }) {
  const label = useBudgetName(budget);
  const { scope, scope_id: id, name } = budget;
  if (scope === "total") return label;
  if (scope === "customer") return <span className="truncate"><CustomerLink customer={label} /></span>;
  return name && (scope === "agent" || scope === "task" || scope === "run") ? (
    <EntityLink kind={scope} id={id}>
      {label}
    </EntityLink>
  ) : (
    <span className="truncate" title={id}>
      {label}
    </span>
  );
}
