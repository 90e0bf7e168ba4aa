import { cx } from "@/lib/cx";
import { texts } from "@/texts/ui";
import type { Column } from "./data-table";
import { News } from "./news";
import { useSteady } from "./steady";

interface TableProps<T> {
  columns: readonly Column<T>[];
  rows: readonly T[];
  /** What it is, read aloud. */
  caption: string;
  /** Of rows that come and go: those under the pointer keep their places. */
  rowKey: (row: T) => string;
}

/** A column of `100%` takes what the others leave, and its text is cut there. */
function isWide({ width }: { width: string }): boolean {
  return width === "100%";
}

/** A short table inside a card; a long one is a `DataTable`. */
export function Table<T>({ columns, rows, caption, rowKey }: TableProps<T>) {
  const { rows: placed, news, show, watch } = useSteady(rows, rowKey);
  return (
    <div ref={watch} className="scroll-slim relative overflow-x-auto">
      <News count={news} show={show} />
      <table className="w-full text-sm">
        <caption className="sr-only">{caption}</caption>
        <thead>
          <tr className="border-b text-left text-xs text-muted">
            {columns.map((column) => (
              <th
                key={column.id}
                scope="col"
                className={cx(
                  "relative px-3 py-2 font-normal whitespace-nowrap first:pl-4 last:pr-4",
                  column.align === "right" && "text-right",
                  !column.phone && "max-sm:hidden",
                )}
              >
                {column.header || <span className="sr-only">{texts.rowActions}</span>}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {placed.map(({ row, isGone }) => (
            <tr key={rowKey(row)} aria-hidden={isGone} className={cx("border-b last:border-0", isGone && "invisible")}>
              {columns.map((column) => (
                <td
                  key={column.id}
                  className={cx(
                    "h-9 px-3 first:pl-4 last:pr-4",
                    isWide(column) && "w-full max-w-0 min-w-40",
                    column.align === "right" && "tabular text-right",
                    !column.phone && "max-sm:hidden",
                  )}
                >
                  {column.cell(row)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
