import { hourText } from "@/lib/periods";
import { texts } from "@/texts/overview";
import { Card, formatCount, formatMoney, TimeChart } from "@/ui";
import type { Hour } from "./types";

/** What was done and what it cost, hour by hour. */
export function LastDay({ hours }: { hours: readonly Hour[] }) {
  const times = hours.map((hour) => Date.parse(hour.hour));
  const tasksBy = (event: string) => (at: number) => ({
    to: "/tasks",
    search: { view: "table", period: hourText(times[at] ?? 0), event },
  });
  return (
    <Card title={texts.day}>
      <div className="grid gap-6 md:grid-cols-2">
        <TimeChart
          label={texts.tasksChart}
          kind="bars"
          stacked
          height={160}
          times={times}
          format={formatCount}
          link={tasksBy("finished")}
          series={[
            { label: texts.done, values: hours.map((hour) => hour.done), tone: "done" },
            { label: texts.failedSeries, values: hours.map((hour) => hour.failed), tone: "failed" },
          ]}
        />
        <TimeChart
          label={texts.costChart}
          kind="bars"
          height={160}
          times={times}
          format={formatMoney}
          link={tasksBy("charged")}
          series={[{ label: texts.spent, values: hours.map((hour) => hour.spent_usd) }]}
        />
      </div>
    </Card>
  );
}
