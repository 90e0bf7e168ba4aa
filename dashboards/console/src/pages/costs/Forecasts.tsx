import { type Schemas, useQuery } from "@/api";
import { EntityLink } from "@/app";
import { wholeList } from "@/live";
import { texts } from "@/texts/costs";
import { Async, Card, type Column, ForecastTime, formatMoney, Money, MoneyBar, Table, Time } from "@/ui";

type Forecast = Schemas["Forecast"];

/** What each service will have spent when its budget starts again, and which runs out before. */
export function Forecasts() {
  const forecasts = useQuery(wholeList("/api/analytics/forecast"));
  return (
    <Card flush title={texts.forecast}>
      <p className="px-4 pb-2 text-sm text-muted">{texts.forecastHint}</p>
      <Async query={forecasts}>
        {(items) =>
          items.length === 0 ? (
            <p className="px-4 pb-4 text-sm text-muted">{texts.noForecast}</p>
          ) : (
            <Table
              caption={texts.forecast}
              columns={columns}
              rows={items}
              rowKey={(it) => it.service_id}
            />
          )
        }
      </Async>
    </Card>
  );
}

const columns: Column<Forecast>[] = [
  {
    id: "service",
    header: texts.service,
    width: "100%",
    phone: "title",
    cell: ({ service, service_id }) => (
      <span className="flex min-w-0">
        <EntityLink kind="service" id={service_id}>
          {service}
        </EntityLink>
      </span>
    ),
  },
  {
    id: "bar",
    header: texts.soFar,
    width: "auto",
    cell: ({ service, status, spent_usd, held_usd, budget_usd }) => (
      <div className="w-40">
        <MoneyBar
          bare
          label={service}
          spent={spent_usd}
          held={held_usd}
          limit={budget_usd ?? null}
          isOut={status === "SUSPENDED"}
        />
      </div>
    ),
  },
  {
    id: "expected",
    header: texts.expected,
    width: "auto",
    align: "right",
    phone: "detail",
    cell: ({ expected_usd, give_or_take_usd: by, budget_usd, window_end }) =>
      typeof expected_usd === "number" || !window_end ? (
        <span className="whitespace-nowrap">
          <Money usd={expected_usd} />
          <span className="text-muted">
            {!!by && ` ${texts.giveOrTake(formatMoney(by))}`}
            {typeof budget_usd === "number" && ` / ${formatMoney(budget_usd)}`}
          </span>
        </span>
      ) : (
        <span className="whitespace-nowrap text-muted">{texts.tooEarly}</span>
      ),
  },
  {
    id: "ends",
    header: texts.ends,
    width: "auto",
    align: "right",
    cell: ({ window_end }) =>
      window_end ? <Time at={window_end} /> : <span className="text-muted">{texts.never}</span>,
  },
  {
    id: "out",
    header: texts.runsOut,
    width: "auto",
    align: "right",
    phone: "detail",
    cell: ({ exhausted_at }) =>
      exhausted_at ? (
        <ForecastTime at={exhausted_at} className="font-medium text-person" />
      ) : (
        <span className="text-faint">–</span>
      ),
  },
];
