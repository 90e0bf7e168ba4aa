//! Cron schedules that start workflows.

use devart_api_base::data::page::{Limit, Listed, Order, Page, page};
use devart_api_base::model::scalar::Timestamp;
use sqlx::types::Json;
use sqlx::{PgConnection, Postgres, QueryBuilder};
use uuid::Uuid;

use super::model::{NewSchedule, Overlap, Plan, Schedule, ScheduleChanges, ScheduleFilter, Start};

macro_rules! schedule_columns {
    () => {
        "id, name, workflow, cron, time_zone, devart.readable_json(variables) as variables,
         overlap, catch_up_seconds, jitter_seconds, pause_after_failures, is_active, reason,
         case when is_active then next_at end as next_at, created_by, created_at, budget_usd"
    };
}

const ALL: &str = concat!(
    "select ",
    schedule_columns!(),
    ", devart.schedule_problem(id) as problem from devart.schedules where true"
);
const CREATE: &str = concat!(
    "select ",
    schedule_columns!(),
    " from devart.create_schedule($1, $2, $3, $4, $5, $6, $7, $8, $9, $10)"
);
const UPDATE: &str = concat!(
    "select ",
    schedule_columns!(),
    " from devart.update_schedule($1, $2)"
);
/// Selects a schedule's starts. The sort key `place` is the negated Unix time, so that the latest
/// start comes first.
const STARTS: &str = "
    select * from (
        select -extract(epoch from s.planned_at)::bigint as place, s.planned_at, s.at, s.run_id,
               s.reason, s.schedule_id
        from devart.schedule_starts s
    ) listed where schedule_id = ";

impl Listed for Schedule {
    type Place = Uuid;

    fn place(&self) -> Uuid {
        self.id
    }
}

impl Listed for Start {
    type Place = i64;
    const ORDER: Order = Order::By("place");

    fn place(&self) -> i64 {
        self.place
    }
}

/// The schedules the caller may see, newest first.
pub async fn list(
    db: &mut PgConnection,
    filter: &ScheduleFilter,
    limit: Limit,
) -> sqlx::Result<Page<Schedule>> {
    let query = QueryBuilder::<Postgres>::new(ALL);
    page(db, query, filter.cursor, limit).await
}

/// One schedule.
pub async fn get(db: &mut PgConnection, id: Uuid) -> sqlx::Result<Schedule> {
    let mut query = QueryBuilder::<Postgres>::new(ALL);
    query.push(" and id = ").push_bind(id);
    query.build_query_as().fetch_one(db).await
}

/// Creates a schedule.
pub async fn create(db: &mut PgConnection, schedule: &NewSchedule) -> sqlx::Result<Schedule> {
    sqlx::query_as(CREATE)
        .bind(&schedule.name)
        .bind(&schedule.workflow)
        .bind(&schedule.cron)
        .bind(&schedule.time_zone)
        .bind(schedule.variables.argument())
        .bind(schedule.overlap.map(Overlap::as_str))
        .bind(schedule.catch_up_seconds)
        .bind(schedule.jitter_seconds)
        .bind(schedule.pause_after_failures)
        .bind(schedule.budget_usd)
        .fetch_one(db)
        .await
}

/// Edits a schedule.
pub async fn update(
    db: &mut PgConnection,
    id: Uuid,
    changes: &ScheduleChanges,
) -> sqlx::Result<Schedule> {
    sqlx::query_as(UPDATE)
        .bind(id)
        .bind(Json(changes))
        .fetch_one(db)
        .await
}

/// Deletes a schedule.
pub async fn delete(db: &mut PgConnection, id: Uuid) -> sqlx::Result<()> {
    sqlx::query("select devart.delete_schedule($1)")
        .bind(id)
        .execute(db)
        .await?;
    Ok(())
}

/// A schedule's next start times.
pub async fn next(db: &mut PgConnection, id: Uuid, n: i32) -> sqlx::Result<Vec<Timestamp>> {
    sqlx::query_scalar("select devart.next_starts($1, $2)")
        .bind(id)
        .bind(n)
        .fetch_all(db)
        .await
}

/// The next start times of a schedule that has not been created yet.
pub async fn preview(db: &mut PgConnection, plan: &Plan) -> sqlx::Result<Vec<Timestamp>> {
    sqlx::query_scalar("select devart.preview_starts($1, coalesce($2, 'UTC'), coalesce($3, 5))")
        .bind(&plan.cron)
        .bind(&plan.time_zone)
        .bind(plan.n)
        .fetch_all(db)
        .await
}

/// A schedule's past starts, latest first.
pub async fn starts(
    db: &mut PgConnection,
    id: Uuid,
    cursor: Option<i64>,
    limit: Limit,
) -> sqlx::Result<Page<Start>> {
    let mut query = QueryBuilder::<Postgres>::new(STARTS);
    query.push_bind(id);
    page(db, query, cursor, limit).await
}
