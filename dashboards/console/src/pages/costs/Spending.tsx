import { api, useQuery } from "@/api";
import { before, daysOf, type Period, periodText } from "@/lib/periods";
import { wholeList } from "@/live";
import { texts } from "@/texts/costs";
import { Async, Card, formatMoney, Money, Skeleton, Stat, TimeChart } from "@/ui";
import { growth, seriesOf, sum } from "./spending";
import type { Usage } from "./types";

/** Pages of 200 rows: a quarter of a year of twenty services. */
const MOST_PAGES = 10;

/** What was spent in a period: how much, how it grew, and on which days. */
export function Spending({ period }: { period: Period }) {
  const usage = useQuery({
    queryKey: ["analytics", "/api/analytics/service-usage", { query: { all: true, ...period } }],
    queryFn: ({ signal }) => loadDays(period, signal),
  });
  return (
    <>
      <div className="grid grid-cols-2 gap-4 lg:grid-cols-4">
        <Totals period={period} usage={usage.data} />
      </div>
      <Card title={texts.perDay}>
        <Async query={usage} skeleton={<Skeleton height={220} />}>
          {(usage) => (
            <TimeChart
              kind="bars"
              stacked
              height={220}
              label={texts.perDay}
              format={formatMoney}
              // The day that it is called, wherever it is looked at.
              times={daysOf(period).map((day) => Date.parse(`${day}T00:00`))}
              series={seriesOf(usage, period, texts.others)}
              link={(at) => {
                const day = daysOf(period)[at] ?? period.until;
                const search = { period: periodText({ since: day, until: day }), event: "charged" };
                return { to: "/tasks", search: { view: "table", ...search } };
              }}
            />
          )}
        </Async>
      </Card>
    </>
  );
}

function Totals({ period, usage }: { period: Period; usage: Usage[] | undefined }) {
  const earlier = useQuery(
    wholeList("/api/analytics/service-usage", { query: { by: "day", ...before(period) } }),
  ).data;
  const waste = useQuery(wholeList("/api/analytics/waste", { query: period })).data;
  const forecast = useQuery(wholeList("/api/analytics/forecast")).data;
  const spent = usage && sum(usage.map((it) => it.spent_usd));
  const spentBefore = earlier && sum(earlier.map((it) => it.spent_usd));
  const wasted = waste && sum(waste.map((it) => it.wasted_usd));
  const held = forecast && sum(forecast.map((it) => it.held_usd));
  return (
    <>
      <Stat
        label={texts.spent}
        value={<Money usd={spent} />}
        detail={
          spent !== undefined && spentBefore !== undefined && compared(growth(spent, spentBefore))
        }
      />
      <Stat
        label={texts.aDay}
        value={<Money usd={spent && spent / daysOf(period).length} />}
        detail={texts.onAverage}
      />
      <Stat label={texts.held} value={<Money usd={held} />} detail={texts.heldDetail} />
      <Stat label={texts.wasted} value={<Money usd={wasted} />} detail={texts.wastedDetail} />
    </>
  );
}

function compared(by: number | null): string {
  if (by === null) return texts.noBefore;
  const percent = `${Math.round(Math.abs(by) * 100)}%`;
  if (percent === "0%") return texts.same;
  return by > 0 ? texts.more(percent) : texts.less(percent);
}

/** Each day by service; of more services than can be read here, the days alone. */
async function loadDays(period: Period, signal: AbortSignal): Promise<Usage[]> {
  const byService = await loadUsage("day,service", period, signal);
  if (byService) return byService;
  const days = (await loadUsage("day", period, signal)) ?? [];
  return days.map((day) => ({ ...day, service: texts.allServices }));
}

/** Null if there are too many rows. */
async function loadUsage(by: string, period: Period, signal: AbortSignal): Promise<Usage[] | null> {
  const rows: Usage[] = [];
  let cursor: number | undefined;
  for (let page = 0; page < MOST_PAGES; page += 1) {
    const query = { by, limit: 200, cursor, ...period };
    const answer = await api.get("/api/analytics/service-usage", { query, signal });
    rows.push(...answer.items);
    if (!answer.next_cursor) return rows;
    cursor = Number(answer.next_cursor);
  }
  return null;
}
