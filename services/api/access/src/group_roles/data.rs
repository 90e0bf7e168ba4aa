//! Roles that the identity provider's groups grant.

use devart_api_base::model::service_account::AppRole;
use sqlx::PgConnection;

use super::model::GroupRole;

/// All mappings, by group and project.
pub async fn list(db: &mut PgConnection) -> sqlx::Result<Vec<GroupRole>> {
    sqlx::query_as("select group_name, project, role::text as role from devart.group_roles()")
        .fetch_all(db)
        .await
}

/// Adds, changes or removes a mapping.
pub async fn set(db: &mut PgConnection, mapping: &GroupRole) -> sqlx::Result<()> {
    sqlx::query("select devart.set_group_role($1, $2, $3::text::devart.app_role)")
        .bind(&mapping.group_name)
        .bind(&mapping.project)
        .bind(mapping.role.map(AppRole::as_str))
        .execute(db)
        .await?;
    Ok(())
}
