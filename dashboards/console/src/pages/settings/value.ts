import { writeJson } from "@/api";
import { formatCount, formatDuration, formatMoney } from "@/lib/format";
import { texts } from "@/texts/settings";
import type { JsonSchema } from "@/ui";

/** A setting's value as people say it: `3 d`, `$5.00`, `Yes`. */
export function valueWords(value: unknown, unit: string | null | undefined): string {
  if (value === null || value === undefined) return "–";
  if (typeof value === "boolean") return value ? texts.yes : texts.no;
  if (Array.isArray(value)) return value.length === 0 ? texts.none : value.map(plain).join(", ");
  return typeof value === "number" ? numberWords(value, unit) : plain(value);
}

function numberWords(value: number, unit: string | null | undefined): string {
  if (unit === "seconds") {
    return value === 0 ? "0 s" : formatDuration(value * 1_000).replace(/\.0 s$/, " s");
  }
  if (unit === "US dollars") return formatMoney(value);
  if (unit === "percent") return `${formatCount(value)} %`;
  return unit ? `${formatCount(value)} ${unit}` : formatCount(value);
}

/** What may be set, as far as the schema says it in numbers and words. */
export function allowedWords(schema: JsonSchema & { maxItems?: number }, unit?: string | null): string {
  if (schema.enum) return texts.oneOf(schema.enum.map(plain).join(", "));
  if (schema.type === "boolean") return texts.yesOrNo;
  if (schema.maxItems !== undefined) return texts.atMost(formatCount(schema.maxItems));
  const { minimum: least, maximum: most } = schema;
  if (least === undefined || most === undefined) return "";
  const hasOwnWords = unit === "seconds" || unit === "US dollars";
  return texts.range(numberWords(least, hasOwnWords ? unit : null), numberWords(most, unit));
}

function plain(value: unknown): string {
  return typeof value === "string" ? value : writeJson(value);
}
