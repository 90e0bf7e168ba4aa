import "uplot/dist/uPlot.min.css";
import { useEffect, useRef } from "react";
import uPlot from "uplot";
import { useTheme } from "@/lib/theme";
import { hueOf, type TimeChartProps } from "./chart-series";
import { moment } from "./time";

interface PlotProps extends TimeChartProps {
  format: (value: number) => string;
  height: number;
  onPoint: (at: number | null) => void;
  onOpen: ((at: number) => void) | undefined;
}

/** The canvas of a chart; loaded with the first one. */
export default function Plot(props: PlotProps) {
  const ref = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | null>(null);
  const theme = useTheme();
  const latest = useRef(props);
  useEffect(() => {
    latest.current = props;
  });
  const { times, series, kind, stacked, height } = props;
  const shape = JSON.stringify([series.map(({ label, tone }) => [label, tone]), kind, stacked, theme]);
  useEffect(() => {
    const element = ref.current;
    if (!element) return;
    const made = new uPlot(optionsOf(latest.current, element), dataOf(latest.current), element);
    plot.current = made;
    if (latest.current.onOpen) made.over.style.cursor = "pointer";
    made.over.addEventListener("click", ({ clientX }) => {
      latest.current.onOpen?.(made.posToIdx(clientX - made.over.getBoundingClientRect().left));
    });
    const observer = new ResizeObserver(() => {
      made.setSize({ width: element.clientWidth, height: latest.current.height });
    });
    observer.observe(element);
    return () => {
      observer.disconnect();
      made.destroy();
      plot.current = null;
    };
  }, [shape, height]);
  useEffect(() => {
    plot.current?.setData(dataOf(latest.current));
  }, [times, series]);
  return <div ref={ref} aria-hidden className="h-full w-full" />;
}

/** The first and the last bar are as wide as the others. */
function withRoomForBars(count: number) {
  return (_: uPlot, min: number, max: number): uPlot.Range.MinMax => {
    const half = count > 1 ? (max - min) / (count - 1) / 2 : 1_800;
    return [min - half, max + half];
  };
}

const hours = new Intl.DateTimeFormat("en", { hour: "2-digit", minute: "2-digit", hourCycle: "h23" });
const days = new Intl.DateTimeFormat("en", { month: "short", day: "numeric" });

/** The time of a day, and at its beginning the day. `step`: seconds between two labels. */
function timeLabel(at: number, step: number): string {
  const text = hours.format(at);
  return step >= 86_400 || text === "00:00" ? days.format(at) : text;
}

/** Stacked series are drawn from the top one down, each over what is below it. */
function dataOf({ times, series, stacked }: PlotProps): uPlot.AlignedData {
  const seconds = times.map((time) => moment(time) / 1_000);
  const values = series.map((it) => [...it.values]);
  if (!stacked) return [seconds, ...values];
  const sums = values.map((_, at) =>
    seconds.map((__, index) =>
      values.slice(0, at + 1).reduce((sum, it) => sum + (it[index] ?? 0), 0),
    ),
  );
  return [seconds, ...sums.reverse()];
}

function optionsOf(props: PlotProps, element: HTMLElement): uPlot.Options {
  const { series, kind = "line", stacked = false, format, height, onPoint } = props;
  const style = getComputedStyle(element);
  const color = (name: string) => style.getPropertyValue(name).trim();
  const drawn = series.map((it, at) => ({ label: it.label, hue: color(hueOf(it, at)) }));
  if (stacked) drawn.reverse();
  const axis = {
    stroke: color("--muted"),
    font: `12px ${style.fontFamily}`,
    ticks: { show: false },
    grid: { stroke: color("--line"), width: 1 },
  };
  const isFilled = kind !== "line";
  return {
    width: element.clientWidth,
    height,
    legend: { show: false },
    padding: [8, 20, 0, 0],
    cursor: { drag: { x: false, y: false }, points: { show: !isFilled } },
    scales: {
      y: { range: (_, __, max) => [0, max > 0 ? max * 1.08 : 1] },
      ...(kind === "bars" && { x: { range: withRoomForBars(props.times.length) } }),
    },
    axes: [
      {
        ...axis,
        grid: { show: false },
        space: 64,
        size: 28,
        values: (_, splits, __, ___, step) => splits.map((at) => timeLabel(at * 1_000, step)),
      },
      { ...axis, size: 68, values: (_, splits) => splits.map(format) },
    ],
    series: [
      {},
      ...drawn.map(({ label, hue }) => ({
        label,
        stroke: hue,
        width: kind === "bars" ? 0 : 1.5,
        ...(isFilled && { fill: kind === "bars" || stacked ? hue : `${hue}2e` }),
        ...(kind === "bars" && { paths: uPlot.paths.bars?.({ size: [0.7, 28] }) }),
        points: { show: false },
      })),
    ],
    hooks: { setCursor: [({ cursor }) => onPoint(cursor.idx ?? null)] },
  };
}
