import { texts } from "@/texts/api";

/** A refusal of the API (`application/problem+json`), or that it cannot be reached (status 0). */
export class ApiError extends Error {
  readonly status: number;
  /** Stable: `invalid_argument`, `wrong_state`, `budget_exceeded`, `unreachable`, ... */
  readonly code: string;
  /** A sentence for people. */
  readonly detail: string;
  /** The argument that is wrong. */
  readonly field: string | null;
  /** The document's other members. */
  readonly more: Record<string, unknown>;

  constructor(status: number, document: Record<string, unknown>) {
    const { code, detail, field, ...more } = document;
    const sentence = typeof detail === "string" ? asSentence(detail) : texts.answered(status);
    super(sentence);
    this.name = "ApiError";
    this.status = status;
    this.code = typeof code === "string" ? code : "unknown";
    this.detail = sentence;
    this.field = typeof field === "string" ? field : null;
    this.more = more;
  }

  /** Whether the same question may be answered in a moment. */
  get isTemporary(): boolean {
    return this.status === 0 || this.status === 429 || this.status >= 502;
  }
}

export function unreachable(): ApiError {
  return new ApiError(0, {
    code: "unreachable",
    detail: texts.unreachable,
  });
}

/** What went wrong, in a sentence, whatever was thrown. */
export function explain(error: unknown): string {
  if (error instanceof ApiError) return error.field ? withLabel(error.detail, error.field, inWords(error.field)) : error.detail;
  return error instanceof Error ? asSentence(error.message) : texts.failed;
}

/** An argument's name for users: `budget_usd` is "Budget". A path is left as it is written. */
export function inWords(name: string): string {
  if (!/^[a-z_]+$/.test(name)) return name;
  const words = name.replace(/_(usd|id)$/, "").replaceAll("_", " ");
  return words.charAt(0).toUpperCase() + words.slice(1);
}

/** A message that begins with an argument's name, with a label in its place. */
export function withLabel(message: string, name: string, label: string): string {
  const rest = message.slice(name.length);
  return message.slice(0, name.length).toLowerCase() === name && /^[: ]/.test(rest) ? label + rest : message;
}

/** The API's details begin small and end open, as error messages do. */
export function asSentence(text: string): string {
  const trimmed = text.trim();
  // Names of arguments stay as they are: `run_at must be ...`.
  const first = /^[a-z]+_/.test(trimmed) ? trimmed.charAt(0) : trimmed.charAt(0).toUpperCase();
  const end = /[.!?:]$/.test(trimmed) ? "" : ".";
  return `${first}${trimmed.slice(1)}${end}`;
}

export function interrupted(): ApiError {
  return new ApiError(502, { code: "interrupted", detail: texts.interrupted });
}
