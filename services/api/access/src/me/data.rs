//! Queries about the caller.

use sqlx::PgConnection;
use uuid::Uuid;

use super::model::{Me, RemainingBudget};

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

/// Whether the calling user has a linked Telegram account.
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

/// The budgets that apply to the calling agent.
pub async fn budgets(db: &mut PgConnection) -> sqlx::Result<Vec<RemainingBudget>> {
    sqlx::query_as("select * from devart.my_budgets()")
        .fetch_all(db)
        .await
}
