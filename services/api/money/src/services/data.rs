//! Services that cost money.

use devart_api_base::data::page::{Limit, Listed, Page, page};
use devart_kit::db::AsCaller;
use sqlx::types::Json;
use sqlx::{PgConnection, Postgres, QueryBuilder};
use uuid::Uuid;

use super::model::{
    BudgetIncrease, ChargeOutcome, Deferral, NewCharge, NewService, Service, ServiceChanges,
    ServiceFilter, ServiceStatus, Sharing,
};

macro_rules! service_columns {
    () => {
        "id, name, description, status::text as status, budget_usd, period::text as period,
         time_zone, spent_usd, held_usd, substitute_service_id, alert_thresholds,
         hard_limit, created_at,
         case when deferred_until > now() then deferred_until end as deferred_until,
         case when deferred_until > now() then deferred_reason end as deferred_reason,
         estimate_floor_usd, shared,
         case when shared_with is not null then array(
             select p.name from devart.projects p where p.id = any (shared_with) order by p.name)
         end as shared_with"
    };
}

/// The caller's services, plus the shared ones whose rows the policies hide.
macro_rules! visible_services {
    () => {
        "(select * from devart.service_registry union all select * from devart.shared_services())"
    };
}

const STATUS: &str = concat!(
    "select ",
    service_columns!(),
    ", remaining_usd, used_percent, substitute_name, window_start, window_end
      from (
          select v.*, r.deferred_reason, r.estimate_floor_usd, r.shared_with
          from devart.service_status v join ",
    visible_services!(),
    " r using (id)
      ) s where true"
);

const CREATE: &str = concat!(
    "insert into devart.service_registry (name, description, budget_usd, period, time_zone,
        substitute_service_id, alert_thresholds, hard_limit)
     values ($1, $2, $3, $4::text::devart.budget_period, $5, $6, $7, $8)
     returning ",
    service_columns!()
);

const UPDATE: &str = concat!(
    "select ",
    service_columns!(),
    " from devart.update_service($1, $2)"
);

const SHARE: &str = concat!(
    "select ",
    service_columns!(),
    " from devart.share_service($1, $2, $3)"
);

const INCREASE_BUDGET: &str = concat!(
    "select ",
    service_columns!(),
    " from devart.increase_budget(service_id => $1, amount_usd => $2, budget_usd => $3)"
);

const DEFER: &str = concat!(
    "select ",
    service_columns!(),
    " from devart.defer_service(
        service_id => $1, until => coalesce($2, clock_timestamp() + make_interval(secs => $3)),
        reason => $4)"
);

const CHARGE: &str = "
    select devart_private.charge_service_as(
        $1, $2, service_id => $3, amount_usd => $4, task_id => $5, idempotency_key => $6,
        spent => $7)";

impl Listed for Service {
    type Place = Uuid;

    fn place(&self) -> Uuid {
        self.id
    }
}

impl Listed for ServiceStatus {
    type Place = Uuid;

    fn place(&self) -> Uuid {
        self.id
    }
}

/// The services the caller may see, newest first.
pub async fn list(
    db: &mut PgConnection,
    filter: &ServiceFilter,
    limit: Limit,
) -> sqlx::Result<Page<Service>> {
    let columns = concat!(
        "select ",
        service_columns!(),
        " from ",
        visible_services!(),
        " s where true"
    );
    page(db, QueryBuilder::new(columns), filter.cursor, limit).await
}

/// The services with their remaining budgets, newest first.
pub async fn status(
    db: &mut PgConnection,
    filter: &ServiceFilter,
    limit: Limit,
) -> sqlx::Result<Page<ServiceStatus>> {
    page(db, QueryBuilder::new(STATUS), filter.cursor, limit).await
}

/// One service with its remaining budget.
pub async fn get(db: &mut PgConnection, id: Uuid) -> sqlx::Result<ServiceStatus> {
    let mut query = QueryBuilder::<Postgres>::new(STATUS);
    query.push(" and id = ").push_bind(id);
    query.build_query_as().fetch_one(db).await
}

/// Creates a service as the caller; the policy admits admins.
pub async fn create(db: &mut PgConnection, service: &NewService) -> sqlx::Result<Service> {
    sqlx::query_as(CREATE)
        .bind(&service.name)
        .bind(&service.description)
        .bind(service.budget_usd)
        .bind(service.period.as_str())
        .bind(&service.time_zone)
        .bind(service.substitute_service_id)
        .bind(&service.alert_thresholds)
        .bind(service.hard_limit)
        .fetch_one(db)
        .await
}

/// Edits a service.
pub async fn update(
    db: &mut PgConnection,
    id: Uuid,
    changes: &ServiceChanges,
) -> sqlx::Result<Service> {
    sqlx::query_as(UPDATE)
        .bind(id)
        .bind(Json(changes))
        .fetch_one(db)
        .await
}

/// Sets which projects can use a service.
pub async fn share(db: &mut PgConnection, id: Uuid, sharing: &Sharing) -> sqlx::Result<Service> {
    sqlx::query_as(SHARE)
        .bind(id)
        .bind(sharing.shared)
        .bind(&sharing.projects)
        .fetch_one(db)
        .await
}

/// Raises a service's budget.
pub async fn increase_budget(
    db: &mut PgConnection,
    id: Uuid,
    increase: &BudgetIncrease,
) -> sqlx::Result<Service> {
    sqlx::query_as(INCREASE_BUDGET)
        .bind(id)
        .bind(increase.amount_usd)
        .bind(increase.budget_usd)
        .fetch_one(db)
        .await
}

/// Defers a service until its provider is available again.
pub async fn defer(db: &mut PgConnection, id: Uuid, deferral: &Deferral) -> sqlx::Result<Service> {
    sqlx::query_as(DEFER)
        .bind(id)
        .bind(deferral.until)
        .bind(deferral.seconds)
        .bind(&deferral.reason)
        .fetch_one(db)
        .await
}

/// Charges a service or its fallback for the calling agent. A refusal is returned as a result, not
/// an error.
pub async fn charge(
    db: AsCaller<'_>,
    service_id: Uuid,
    charge: &NewCharge,
) -> sqlx::Result<ChargeOutcome> {
    let Json(outcome) = sqlx::query_scalar(CHARGE)
        .bind(db.caller.role())
        .bind(db.caller.claims())
        .bind(service_id)
        .bind(charge.amount_usd)
        .bind(charge.task_id)
        .bind(&charge.idempotency_key)
        .bind(charge.spent.unwrap_or(true))
        .fetch_one(db.connection)
        .await?;
    Ok(outcome)
}
