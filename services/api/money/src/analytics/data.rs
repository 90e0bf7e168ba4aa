//! Cost analytics. The database aggregates, and these queries only sort and page the results.

use devart_api_base::data::page::{Limit, Listed, Order, Page, page};
use devart_api_base::model::day::Day;
use devart_api_base::model::page_query::PageQuery;
use sqlx::postgres::PgArguments;
use sqlx::{Arguments, PgConnection, Postgres, QueryBuilder};
use uuid::Uuid;

use super::model::{
    CostFilter, Forecast, ForecastFilter, KindCosts, Outlier, TaskCosts, TaskFlag, Usage,
    UsageFilter, UsageGroup, Waste,
};

const KIND_COSTS: &str = "
    select * from (
        select row_number() over (order by c.total_usd desc, c.kind) as place, c.*
        from devart.costs_by_kind($1, $2) c
    ) listed where true";
const WASTE: &str = "
    select * from (
        select row_number() over (order by c.wasted_usd desc, c.kind) as place, c.kind, c.tasks,
               c.total_usd, c.wasted_usd, round(100 * c.wasted_usd / c.total_usd, 1) as wasted_percent
        from devart.costs_by_kind($1, $2) c
        where c.wasted_usd > 0
    ) listed where true";
const USAGE: &str = include_str!("usage.sql");
const FORECAST: &str = "
    select * from (
        select row_number() over (order by coalesce(f.expected_usd, f.spent_usd) desc, f.service)
                   as place,
               f.service_id, f.service, f.status::text as status, f.budget_usd, f.spent_usd,
               f.held_usd, f.window_end, f.expected_usd, f.give_or_take_usd, f.days_known,
               f.exhausted_at
        from devart.spending_forecast f
    ) listed where true";
const OUTLIERS: &str = "
    select * from (
        select f.task_id as id, f.task_id,
               (select t.title::text from devart.tasks t where t.id = f.task_id) as title, f.kind,
               f.cost_usd, f.usual_usd, f.most_usd, f.tasks, f.flagged_at, f.ended_at, f.ended_by,
               f.reason
        from devart.task_flags f
    ) listed where true";
const TASK_COSTS: &str = "
    select $1 as task_id, c.*, devart.task_presumed_cost($1) as presumed_usd
    from devart.task_costs($1) c";
const TASK_FLAG: &str = "
    select cost_usd, tasks, method, deviations, usual_usd, spread_usd, most_usd, flagged_at,
           ended_at, ended_by, reason
    from devart.task_flags where task_id = $1";

macro_rules! listed_by_place {
    ($($row:ty),+) => {$(
        impl Listed for $row {
            type Place = i64;
            const ORDER: Order = Order::By("place");

            fn place(&self) -> i64 {
                self.place
            }
        }
    )+};
}

listed_by_place!(KindCosts, Waste, Usage, Forecast);

/// Costs by kind of task, most expensive first.
pub async fn task_costs(
    db: &mut PgConnection,
    filter: &CostFilter,
    limit: Limit,
) -> sqlx::Result<Page<KindCosts>> {
    page(db, of_days(KIND_COSTS, filter), filter.cursor, limit).await
}

/// The money wasted on failed and rescued attempts, highest first.
pub async fn waste(
    db: &mut PgConnection,
    filter: &CostFilter,
    limit: Limit,
) -> sqlx::Result<Page<Waste>> {
    page(db, of_days(WASTE, filter), filter.cursor, limit).await
}

/// `sql` with the first and the last day as its arguments.
fn of_days(sql: &'static str, filter: &CostFilter) -> QueryBuilder<Postgres> {
    let mut arguments = PgArguments::default();
    add_days(&mut arguments, filter.since, filter.until);
    QueryBuilder::with_arguments(sql, arguments)
}

fn add_days(arguments: &mut PgArguments, since: Option<Day>, until: Option<Day>) {
    for day in [since, until] {
        arguments.add(day).expect("a day is a date of Postgres");
    }
}

/// Spending and usage by the given groups, ordered by day and then highest first.
pub async fn usage(
    db: &mut PgConnection,
    filter: &UsageFilter,
    limit: Limit,
) -> sqlx::Result<Page<Usage>> {
    let groups: Vec<&str> = filter.by.iter().copied().map(UsageGroup::as_str).collect();
    let mut arguments = PgArguments::default();
    arguments.add(groups).expect("names can be sent");
    add_days(&mut arguments, filter.since, filter.until);
    let query = QueryBuilder::with_arguments(USAGE, arguments);
    page(db, query, filter.cursor, limit).await
}

/// The spending forecast of each service, highest first.
pub async fn forecast(
    db: &mut PgConnection,
    filter: &ForecastFilter,
    limit: Limit,
) -> sqlx::Result<Page<Forecast>> {
    page(db, QueryBuilder::new(FORECAST), filter.cursor, limit).await
}

impl Listed for Outlier {
    type Place = Uuid;

    fn place(&self) -> Uuid {
        self.task_id
    }
}

/// Tasks that cost far more than others of their kind, newest first.
pub async fn outliers(
    db: &mut PgConnection,
    query: &PageQuery,
    limit: Limit,
) -> sqlx::Result<Page<Outlier>> {
    page(db, QueryBuilder::new(OUTLIERS), query.cursor, limit).await
}

/// A task's costs, and why it is flagged.
pub async fn of_task(db: &mut PgConnection, id: Uuid) -> sqlx::Result<TaskCosts> {
    let costs: TaskCosts = sqlx::query_as(TASK_COSTS)
        .bind(id)
        .fetch_one(&mut *db)
        .await?;
    let flag: Option<TaskFlag> = sqlx::query_as(TASK_FLAG)
        .bind(id)
        .fetch_optional(db)
        .await?;
    Ok(TaskCosts { flag, ..costs })
}
