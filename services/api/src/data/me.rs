//! What callers ask about themselves.

use sqlx::PgConnection;
use uuid::Uuid;

use crate::model::budget::RemainingBudget;
use crate::model::session::Me;

const ME: &str = "
    select $1::uuid as id, null::text as email, devart.get_my_role()::text as role,
           (select p.name from devart.my_projects() p where p.id = c.id) as project,
           c.id as project_id, devart.installation_role()::text as installation_role,
           devart.reads_all_costs() as reads_all_costs, devart.reads_prompts() as reads_prompts,
           devart.reads_shared_costs() as reads_shared_costs
    from devart.current_project() c (id)";

/// The caller's project and rights.
pub async fn get(db: &mut PgConnection, id: Uuid) -> sqlx::Result<Me> {
    sqlx::query_as(ME).bind(id).fetch_one(db).await
}

/// The name of the request's project, if the caller has access to it.
pub async fn project(db: &mut PgConnection) -> sqlx::Result<Option<String>> {
    sqlx::query_scalar(
        "select name::text from devart.my_projects() where id = devart.current_project()",
    )
    .fetch_optional(db)
    .await
}

/// Whether the calling person is linked to somebody at Telegram.
pub async fn has_telegram_link(db: &mut PgConnection) -> sqlx::Result<bool> {
    sqlx::query_scalar("select devart.has_telegram_link()")
        .fetch_one(db)
        .await
}

/// The admins whom the calling user can ask for a role.
pub async fn admins_to_ask(db: &mut PgConnection) -> sqlx::Result<Vec<String>> {
    sqlx::query_scalar("select devart.admins_to_ask()")
        .fetch_one(db)
        .await
}

/// What the calling person or service account may do.
pub async fn role(db: &mut PgConnection) -> sqlx::Result<Option<String>> {
    sqlx::query_scalar("select devart.get_my_role()::text")
        .fetch_one(db)
        .await
}

/// Whether the calling user or service account may create tasks.
pub async fn may_create_tasks(db: &mut PgConnection) -> sqlx::Result<bool> {
    sqlx::query_scalar("select devart.may_write('tasks') is true")
        .fetch_one(db)
        .await
}

/// The budgets that apply to the calling agent.
pub async fn budgets(db: &mut PgConnection) -> sqlx::Result<Vec<RemainingBudget>> {
    sqlx::query_as("select * from devart.my_budgets()")
        .fetch_all(db)
        .await
}

/// Whether the caller is an agent with a token for one task that still counts.
pub async fn has_task(db: &mut PgConnection) -> sqlx::Result<bool> {
    sqlx::query_scalar("select devart.my_task_id() is not null")
        .fetch_one(db)
        .await
}
