import { useNavigate } from "@tanstack/react-router";
import { ChartLine, Table2 } from "lucide-react";
import { lazy, Suspense, useState } from "react";
import { cx } from "@/lib/cx";
import { formatCount, formatExactTime } from "@/lib/format";
import { PageLink } from "@/routing/links";
import { texts } from "@/texts/ui";
import { IconButton } from "./button";
import { hueOf, type TimeChartProps } from "./chart-series";
import { Skeleton } from "./states";
import { Table } from "./table";

const Plot = lazy(() => import("./plot"));

/** Numbers over time; the same as a table at the press of a button. */
export function TimeChart(props: TimeChartProps) {
  const { times, series, format = formatCount, height = 180, label, link } = props;
  const navigate = useNavigate();
  const [isTable, setTable] = useState(false);
  const [at, setAt] = useState<number | null>(null);
  const isEmpty = times.length === 0;
  const rows = times.map((time, index) => ({ time, index })).reverse();
  return (
    <figure aria-label={label} className="flex min-w-0 flex-col gap-2">
      <figcaption className="flex min-h-7 flex-wrap items-center gap-x-4 text-xs">
        {series.map((it, index) => (
          <span key={it.label} className="flex items-center gap-2">
            <span
              aria-hidden
              className="size-2 rounded"
              style={{ background: `var(${hueOf(it, index)})` }}
            />
            <span className="text-muted">{it.label}</span>
            {at !== null && <span className="tabular">{shown(it.values[at], format)}</span>}
          </span>
        ))}
        <span className="ml-auto text-muted">{at !== null && formatExactTime(times[at] ?? 0)}</span>
        <IconButton
          size="sm"
          icon={isTable ? ChartLine : Table2}
          label={isTable ? texts.showAsChart : texts.showAsTable}
          onClick={() => setTable(!isTable)}
        />
      </figcaption>
      <div className={cx(isTable && "scroll-slim overflow-y-auto")} style={{ height }}>
        {isEmpty ? (
          <p className="flex h-full items-center justify-center text-sm text-muted">{texts.noData}</p>
        ) : isTable ? (
          <Table
            caption={label}
            rows={rows}
            rowKey={({ time }) => String(time)}
            columns={[
              {
                id: "time",
                header: texts.time,
                width: "",
                phone: "title",
                cell: ({ time, index }) =>
                  link ? <PageLink {...link(index)}>{formatExactTime(time)}</PageLink> : formatExactTime(time),
              },
              ...series.map((it) => ({
                id: it.label,
                header: it.label,
                width: "",
                phone: "detail" as const,
                align: "right" as const,
                cell: (row: { index: number }) => shown(it.values[row.index], format),
              })),
            ]}
          />
        ) : (
          <Suspense fallback={<Skeleton height={height} />}>
            <Plot
              {...props}
              format={format}
              height={height}
              onPoint={setAt}
              onOpen={link && ((index) => void navigate(link(index)))}
            />
          </Suspense>
        )}
      </div>
    </figure>
  );
}

function shown(value: number | null | undefined, format: (value: number) => string): string {
  return value === null || value === undefined ? texts.unknown : format(value);
}
