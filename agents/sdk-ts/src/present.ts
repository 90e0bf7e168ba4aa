// Recognizes the current time in values, which differs between attempts at the same work.

// The clock may have been read a little before the attempt began, or be a little ahead.
const EARLIER_MS = 120_000;
const LATER_MS = 60_000;
const MINUTE_MS = 60_000;
const SECONDS = String.raw`(?::\d\d(?:\.\d+)?)?`;
/** An ISO date, with or without a time, or a time of day. */
export const TIME = new RegExp(
  String.raw`(?<![\d-])(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d)${SECONDS}(Z|[+-]\d\d:\d\d)?)?(?!\d)` +
    String.raw`|(?<![\d:-])(\d\d:\d\d)${SECONDS}(?![\d:])`,
  "g",
);
const IN_TEXT = new RegExp(String.raw`${TIME.source}|\b(?:\d{13}|\d{10})(?:\.\d+)?\b`, "g");

/** The time from the start of an attempt until now. */
export class Present {
  readonly #keepsDates: boolean;
  readonly #from: number;
  readonly #to = Date.now() + LATER_MS;

  /**
   * @param started when the attempt began, from `Date.now`.
   * @param options `keepsDates` treats a date without a time as data.
   */
  constructor(started: number, { keepsDates = false } = {}) {
    this.#keepsDates = keepsDates;
    this.#from = started - EARLIER_MS;
  }

  /** Puts a placeholder for each ISO date, time of day or Unix time that is the current one. */
  masked(value: string): string {
    const mask = (text: string, day?: string, clock?: string, zone?: string, alone?: string) =>
      this.#has(text, day, clock ?? alone, zone) ? "<now>" : text;
    return value.replace(IN_TEXT, mask);
  }

  #has(text: string, day?: string, clock?: string, zone?: string): boolean {
    if (!clock) {
      if (day) return !this.#keepsDates && this.#days().includes(day);
      return this.#overlaps(Number(text)) || this.#overlaps(Number(text) * 1000);
    }
    // A time without a zone may be local or UTC.
    return (day ? [day] : this.#days()).some((date) =>
      (zone ? [zone] : ["", "Z"]).some((it) =>
        this.#overlaps(Date.parse(`${date}T${clock}${it}`), MINUTE_MS),
      ),
    );
  }

  #overlaps(start: number, length = 0): boolean {
    return this.#from <= start + length && start <= this.#to;
  }

  #days(): string[] {
    return [this.#from, this.#to]
      .flatMap((it) => [it, it - new Date(it).getTimezoneOffset() * MINUTE_MS])
      .map((it) => new Date(it).toISOString().slice(0, 10));
  }
}
