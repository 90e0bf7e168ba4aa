import { writeJson } from "@/api";
import type { RowOf } from "@/live";
import { texts } from "@/texts/audit";
import { type Difference, differences, rowOf } from "./difference";

export type Change = RowOf<"/api/audit">;

/** What shows a row of a table, by its id. */
const kinds: Record<string, string> = {
  agents: "agent",
  models: "service",
  schedules: "schedule",
  service_registry: "service",
  tasks: "task",
  workflows: "workflow",
  user_roles: "person",
};

export interface Thing {
  word: string;
  /** Null: only its id tells. */
  name: string | null;
  kind: string | undefined;
}

/** What a change was about, by the names that rows have. */
export function thingOf({ table_name, before, after }: Pick<Change, "table_name" | "before" | "after">): Thing {
  const row = { ...rowOf(before), ...rowOf(after) };
  const name = [row.name, row.title, row.email, row.key, row.unit, row.reason, row.pattern, row.key_id].find(
    (it): it is string => typeof it === "string" && it !== "",
  );
  return {
    word: texts.things[table_name] ?? table_name.replaceAll("_", " "),
    name: name ?? null,
    kind: kinds[table_name],
  };
}

/** Its differences in one line: `budget usd 1 → 2, status ACTIVE → SUSPENDED`. */
export function summaryOf({ action, before, after }: Pick<Change, "action" | "before" | "after">): string {
  if (action !== "update") return "";
  return differences(before, after).map(oneLine).join(", ");
}

const MOST_LETTERS = 40;

function oneLine({ name, before, after }: Difference): string {
  const [old, next] = [short(before), short(after)];
  const isLong = old.length > MOST_LETTERS || next.length > MOST_LETTERS;
  return isLong ? memberName(name) : `${memberName(name)} ${old} → ${next}`;
}

/** `spent_usd` is `spent usd`. */
export function memberName(name: string): string {
  return name.replaceAll("_", " ");
}

function short(value: unknown): string {
  if (value === null || value === undefined || value === "") return texts.empty;
  return typeof value === "string" ? value : writeJson(value);
}
