import { texts } from "@/texts/tasks";
import type { Span } from "@/ui";

/** Shorter runs are easier to read than to unfold. */
const SHORTEST = 8;

const time = (at: string | number) => new Date(at).getTime();

/**
 * Folds each long run of calls that ended alike into one row. The first call to each model or tool stays, and so
 * does the run's last. `names` has the model or tool of each span that may be folded.
 */
export function folded(spans: readonly Span[], names: ReadonlyMap<string, string>, open: ReadonlySet<string>): Span[] {
  const runs: Span[][] = [];
  const seen = new Set<string>();
  let run: Span[] | undefined;
  for (const span of spans) {
    const kind = `${span.state} ${names.get(span.id) ?? ""}`;
    const isRepeat = names.has(span.id) && span.end !== null && seen.has(kind);
    seen.add(kind);
    if (isRepeat && run?.[0]?.state === span.state) {
      run.push(span);
    } else {
      runs.push([span]);
      run = isRepeat ? runs.at(-1) : undefined;
    }
  }
  return runs.flatMap((all) => {
    const hidden = all.slice(0, -1);
    const [first] = hidden;
    if (!first || hidden.length < SHORTEST) return all;
    const counts = new Map<string, number>();
    for (const name of hidden.map(({ id }) => names.get(id) ?? "")) counts.set(name, (counts.get(name) ?? 0) + 1);
    const id = `fold:${first.id}`;
    const fold: Span = {
      id,
      label: texts.folded(hidden.length, [...counts]),
      start: first.start,
      end: hidden.reduce((latest, { end }) => Math.max(latest, time(end ?? 0)), 0),
      state: first.state,
      depth: first.depth,
      cost: hidden.reduce((sum, { cost }) => sum + (cost ?? 0), 0),
      isExpanded: open.has(id),
    };
    const inside = open.has(id) ? hidden.map((span) => ({ ...span, depth: (span.depth ?? 0) + 1 })) : [];
    return [fold, ...inside, ...all.slice(-1)];
  });
}
