//! Budgets other than those of services.

use devart_api_base::data::page::{Limit, Listed, Page, page};
use devart_api_base::model::budget::BudgetScope;
use devart_api_base::model::service::BudgetPeriod;
use sqlx::types::Json;
use sqlx::{PgConnection, Postgres, QueryBuilder};
use uuid::Uuid;

use super::model::{
    Budget, BudgetChanges, BudgetDefaultChanges, BudgetDefaults, BudgetFilter, MemberBudget,
    NewBudget,
};

/// A row is reset only by the first charge after its window has ended. These columns show the
/// current window before that too. The colon is as in `devart.service_windows`.
macro_rules! budget_columns {
    () => {
        "id, scope::text as scope, coalesce(user_id, scope_id) as scope_id,
         coalesce(customer, devart.name_of_budget(scope, coalesce(user_id, scope_id))) as name,
         (select p.name from devart.projects p where p.id = project_id and scope <> 'total')
             as project,
         from_default, period::text as period, time_zone, hard_limit, alert_thresholds, created_at,
         budget_usd - case when window_end <= now() then raised_usd else 0 end as budget_usd,
         case when window_end <= now() then 0 else spent_usd end as spent_usd,
         case when window_end <= now() then 0 else held_usd end as held_usd,
         case when window_end <= now()
             then date_trunc(period::text, now() at time zone (':' || time_zone))
                 at time zone (':' || time_zone)
             else window_start end as window_start,
         case when window_end <= now()
             then (date_trunc(period::text, now() at time zone (':' || time_zone))
                 + ('1 ' || period)::interval) at time zone (':' || time_zone)
             else nullif(window_end, 'infinity') end as window_end"
    };
}

const CREATE: &str = concat!(
    "insert into devart.budgets (
        scope, scope_id, budget_usd, period, time_zone, hard_limit, alert_thresholds, customer)
     values ($1::text::devart.budget_scope, $2, $3, $4::text::devart.budget_period, $5, $6, $7, $8)
     returning ",
    budget_columns!()
);

const UPDATE: &str = concat!(
    "select ",
    budget_columns!(),
    " from devart.update_budget($1, $2)"
);

impl Listed for Budget {
    type Place = Uuid;

    fn place(&self) -> Uuid {
        self.id
    }
}

/// The budgets the caller may see, newest first.
pub async fn list(
    db: &mut PgConnection,
    filter: &BudgetFilter,
    limit: Limit,
) -> sqlx::Result<Page<Budget>> {
    let mut query = QueryBuilder::<Postgres>::new(concat!(
        "select ",
        budget_columns!(),
        " from devart.budgets where true"
    ));
    if let Some(customer) = &filter.customer {
        query.push(" and customer = ").push_bind(customer);
    } else if filter.scope.is_none() && filter.scope_id.is_none() {
        query.push(" and not with_task and not (from_default and customer is not null)");
    }
    if filter.all_projects == Some(true) || filter.scope == Some(BudgetScope::Project) {
        if let Some(scope) = filter.scope {
            query.push(" and scope::text = ").push_bind(scope.as_str());
        }
        if let Some(id) = filter.scope_id {
            query
                .push(" and coalesce(user_id, scope_id) = ")
                .push_bind(id);
        }
    } else if filter.customer.is_none() && (filter.scope.is_some() || filter.scope_id.is_some()) {
        // Row-level security stops the filter from using its index, so a function finds the ids
        // (sql/idempotent/money/budget_lists.sql).
        query
            .push(" and id = any (array(select f.id from devart.find_budgets(scope => ")
            .push_bind(filter.scope.map(BudgetScope::as_str))
            .push("::text::devart.budget_scope, scope_id => ")
            .push_bind(filter.scope_id)
            .push(", before => ")
            .push_bind(filter.cursor)
            .push(", max_rows => ")
            .push_bind(limit.rows() as i32)
            .push(") as f (id)))");
    } else {
        query.push(" and (project_id = (select devart.current_project()) or scope = 'total')");
    }
    page(db, query, filter.cursor, limit).await
}

/// Creates a budget as the caller; the policy admits admins.
pub async fn create(db: &mut PgConnection, budget: &NewBudget) -> sqlx::Result<Budget> {
    sqlx::query_as(CREATE)
        .bind(budget.scope.as_str())
        .bind(budget.scope_id)
        .bind(budget.budget_usd)
        .bind(budget.period.as_str())
        .bind(&budget.time_zone)
        .bind(budget.hard_limit)
        .bind(&budget.alert_thresholds)
        .bind(&budget.customer)
        .fetch_one(db)
        .await
}

/// Edits a budget.
pub async fn update(
    db: &mut PgConnection,
    id: Uuid,
    changes: &BudgetChanges,
) -> sqlx::Result<Budget> {
    sqlx::query_as(UPDATE)
        .bind(id)
        .bind(Json(changes))
        .fetch_one(db)
        .await
}

/// Deletes a budget.
pub async fn delete(db: &mut PgConnection, id: Uuid) -> sqlx::Result<()> {
    sqlx::query("select devart.delete_budget($1)")
        .bind(id)
        .execute(db)
        .await
        .map(drop)
}

/// The current project's default budget per member.
pub async fn member_default(db: &mut PgConnection) -> sqlx::Result<MemberBudget> {
    sqlx::query_as(
        "select member_budget_usd as budget_usd, member_budget_period::text as period
         from devart.projects where id = (select devart.current_project())",
    )
    .fetch_one(db)
    .await
}

/// Sets or removes the current project's default budget per member.
pub async fn set_member_default(
    db: &mut PgConnection,
    budget: &MemberBudget,
) -> sqlx::Result<MemberBudget> {
    sqlx::query_as(
        "select member_budget_usd as budget_usd, member_budget_period::text as period
         from devart.set_member_budget($1, $2::text::devart.budget_period)",
    )
    .bind(budget.budget_usd)
    .bind(budget.period.unwrap_or(BudgetPeriod::Month).as_str())
    .fetch_one(db)
    .await
}

/// The current project's limits for each customer and task.
pub async fn defaults(db: &mut PgConnection) -> sqlx::Result<BudgetDefaults> {
    sqlx::query_as(
        "select customer_budget_usd, customer_budget_period::text, task_budget_usd, task_call_limit
         from devart.projects where id = (select devart.current_project())",
    )
    .fetch_one(db)
    .await
}

/// Changes the current project's limits for each customer and task.
pub async fn update_defaults(
    db: &mut PgConnection,
    changes: &BudgetDefaultChanges,
) -> sqlx::Result<BudgetDefaults> {
    sqlx::query("select from devart.update_budget_defaults($1)")
        .bind(Json(changes))
        .execute(&mut *db)
        .await?;
    defaults(db).await
}
