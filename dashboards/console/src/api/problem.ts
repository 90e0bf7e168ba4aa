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
  if (error instanceof ApiError) return error.detail;
  return error instanceof Error ? asSentence(error.message) : texts.failed;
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
