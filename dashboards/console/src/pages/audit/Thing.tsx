import { EntityName } from "@/app";
import { texts } from "@/texts/audit";
import { type Change, thingOf } from "./change";
import { rowOf } from "./difference";

type Told = Pick<Change, "action" | "table_name" | "row_id" | "before" | "after">;

/** What was done to what: "Changed service big-model". */
export function Thing({ change }: { change: Told }) {
  const { word, name, kind } = thingOf(change);
  return (
    <span className="truncate">
      <span className="text-muted">
        {texts.actions[change.action] ?? change.action} {word}
      </span>{" "}
      {change.table_name === "budgets" ? (
        <BudgetSubject change={change} />
      ) : (
        (name ?? <EntityName kind={kind ?? ""} id={change.row_id} />)
      )}
    </span>
  );
}

function BudgetSubject({ change: { before, after } }: { change: Told }) {
  const { scope, scope_id } = { ...rowOf(before), ...rowOf(after) };
  if (scope === "total") return texts.forAll;
  return (
    <>
      {texts.forScope(String(scope))} <EntityName kind={scope === "user" ? "person" : String(scope)} id={String(scope_id)} />
    </>
  );
}
