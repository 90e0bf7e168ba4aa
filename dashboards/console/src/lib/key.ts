/**
 * A new Idempotency-Key. `crypto.randomUUID` is there only for pages that came over TLS or from this machine,
 * and people open the console in their own network, too.
 */
export function newKey(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}
