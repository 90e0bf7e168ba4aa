import { isObject, isSameJson } from "@/lib/json";
import type { LiveTable } from "./tables";

export type Row = Record<string, unknown>;

/** A committed change of one row. */
export interface Change {
  table: LiveTable;
  type: "INSERT" | "UPDATE" | "DELETE";
  id: string;
  /** Of a deleted row: what is known of it, often its id alone. */
  row: Row;
}

export function changeOf(table: LiveTable, type: Change["type"], row: Row): Change {
  if (table === "system_settings") return { table, type, id: String(row.key), row };
  if (table !== "user_roles") return { table, type, id: String(row.id), row };
  // Lists show people, by their own ids. Who loses a role is still one of them.
  const isGone = type === "DELETE";
  const role = isGone ? null : row.role;
  return { table, type: isGone ? "UPDATE" : type, id: String(row.user_id), row: { role } };
}

/**
 * The row with what a change says of it. Members that only the API knows stay, and so do large values
 * that the change left out because they are as they were.
 */
export function merged(row: Row, change: Change): Row {
  const news = Object.entries(change.row)
    .map(([name, value]) => [name, isNever(value, row[name]) ? null : value] as const)
    .filter(
      ([name, value]) => name in row && value !== undefined && !isSame(row[name], value),
    );
  return news.length === 0 ? row : { ...row, ...Object.fromEntries(news) };
}

/** A time that never comes: the API says null where the database says so. */
function isNever(value: unknown, before: unknown): boolean {
  return value === "infinity" && (before === null || isTime(before));
}

function isTime(value: unknown): value is string {
  return typeof value === "string" && /^\d{4}-\d\d-\d\dT/.test(value);
}

function isSame(one: unknown, other: unknown): boolean {
  if (one === other) return true;
  if (typeof one === "object" && typeof other === "object") {
    return isSameJson(one, other);
  }
  // The same moment is written `Z` by the API and `+00:00` by the database.
  return isTime(one) && typeof other === "string" && Date.parse(one) === Date.parse(other);
}

/**
 * The same answer with the change in it: a row, a list, or the pages of one. What does not show the row
 * comes back as it is, so nothing is drawn again for it.
 */
export function patched(data: unknown, change: Change): unknown {
  if (!isObject(data)) return data;
  if (data.id === change.id) return change.type === "DELETE" ? data : merged(data, change);
  for (const name of ["items", "pages"] as const) {
    const list = data[name];
    if (!Array.isArray(list)) continue;
    let next = list.map((entry) => patched(entry, change));
    if (change.type === "DELETE") next = next.filter((it) => !isObject(it) || it.id !== change.id);
    const isChanged = next.length !== list.length || next.some((it, at) => it !== list[at]);
    return isChanged ? { ...data, [name]: next } : data;
  }
  return data;
}

/** Whether an answer shows the row. */
export function shows(data: unknown, id: string): boolean {
  if (!isObject(data)) return false;
  if (data.id === id) return true;
  const lists = [data.items, data.pages].filter(Array.isArray) as unknown[][];
  return lists.some((list) => list.some((entry) => shows(entry, id)));
}

/** Whether a row belongs to a list with these filters, as far as its own columns tell. */
export function matches(row: Row, query: Row | undefined): boolean {
  return Object.entries(query ?? {}).every(([name, wanted]) => {
    if (wanted === undefined || wanted === null || wanted === "") return true;
    if (name === "q") return includesWords(row.title, String(wanted)) || includesWords(row.id, String(wanted).trim(), 8);
    if (name === "flagged") return String(row.is_flagged) === String(wanted);
    return !(name in row) || String(row[name]) === String(wanted);
  });
}

function includesWords(title: unknown, words: string, leastLength = 0): boolean {
  return typeof title === "string" && words.length >= leastLength && title.toLowerCase().includes(words.toLowerCase());
}
