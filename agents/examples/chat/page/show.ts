/** Returns a value as JSON. A large integer arrives as a `bigint`, which `JSON.stringify` refuses. */
export function show(value: unknown, indent?: number): string {
  return JSON.stringify(value, (_, it: unknown) => (typeof it === "bigint" ? String(it) : it), indent);
}
