//! Cost reports.

use devart_api_base::data::page::{Limit, Listed, Order, Page, page};
use sqlx::postgres::PgArguments;
use sqlx::{Arguments, PgConnection, QueryBuilder};

use super::model::{ReportFilter, ReportRow};

const REPORT: &str = "
    select * from (
        select r.ordinality as place, r.project, r.user_id, r.email, r.key_id, r.key, r.model,
               r.month, r.day::text as day, r.calls, r.spent_usd,
               case when 'customer' = any ($1) then r.tag end as customer,
               case when 'customer' <> all ($1) then r.tag end as tag
        from devart.cost_report(
            $1, greatest($2, $4), least($3, ($4 + interval '1 month')::date - 1), $5
        ) with ordinality r
    ) listed where true";

impl Listed for ReportRow {
    type Place = i64;
    const ORDER: Order = Order::By("place");

    fn place(&self) -> i64 {
        self.place
    }
}

/// A page of a report: by time, then the most expensive first.
pub async fn list(
    db: &mut PgConnection,
    filter: &ReportFilter,
    limit: Limit,
) -> sqlx::Result<Page<ReportRow>> {
    let mut arguments = PgArguments::default();
    arguments
        .add(filter.groups())
        .map_err(sqlx::Error::Encode)?;
    for day in [filter.since, filter.until, filter.month] {
        arguments.add(day).map_err(sqlx::Error::Encode)?;
    }
    arguments
        .add(filter.all_projects)
        .map_err(sqlx::Error::Encode)?;
    let query = QueryBuilder::with_arguments(REPORT, arguments);
    page(db, query, filter.cursor, limit).await
}

/// The project that a report is limited to.
pub async fn only_project(
    db: &mut PgConnection,
    filter: &ReportFilter,
) -> sqlx::Result<Option<String>> {
    sqlx::query_scalar("select devart.cost_report_project($1, $2)")
        .bind(filter.groups())
        .bind(filter.all_projects)
        .fetch_one(db)
        .await
}
