interface Sized {
  width: string;
  from?: number;
}

/** A row's `gap-3`, and its `px-edge` on both sides. */
const GAP = 12;
const EDGES = 48;

/** The columns for a table of this width. While they need more, those with the highest `from` are left out. */
export function fittingColumns<C extends Sized>(columns: readonly C[], width: number): C[] {
  const shown = columns.filter(({ from = 0 }) => from <= width);
  const needed = shown.reduce((sum, it) => sum + Number(/(\d+)px/.exec(it.width)?.[1] ?? 0) + GAP, EDGES - GAP);
  const last = Math.max(...shown.map(({ from = 0 }) => from), 0);
  return needed <= width || last === 0 ? shown : fittingColumns(shown.filter(({ from }) => from !== last), width);
}
