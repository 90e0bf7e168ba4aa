//! Projects, their members, and billing users.

use devart_api_base::model::scalar::Timestamp;
use devart_api_base::model::service_account::AppRole;
use sqlx::PgConnection;
use sqlx::types::Json;
use uuid::Uuid;

use super::model::{BillingUser, NewProject, Project, ProjectChanges, ProjectMember};

const LIST: &str = "
    select id, name, role::text, prompt_role::text, created_at, archived_at
    from devart.my_projects() where $1::text is null or name = $1";
const CREATE_BUDGET: &str = "
    insert into devart.budgets (scope, scope_id, budget_usd, period)
    values ('project', $1, $2, $3::text::devart.budget_period)";
const MEMBERS: &str =
    "select user_id, email, role::text, from_group from devart.list_project_members($1)";
/// Invites an address that has no account, even an unconfirmed one, and keeps its role in
/// `default`. With passwords off the link would not work, and its expiry would end the roles.
const INVITE: &str = "
    select case
        when not devart.may_administer() then null
        when exists (
            select from devart.settings() s where s.key = 'password_sign_in' and s.value = 'false'
        ) then null
        when exists (
            select from devart.users() u
            where lower(u.email) = lower($1) and u.invited_until is null
        ) then null
        else (
            select i.invited_until from devart.invite_user($1, (
                select m.role from devart.list_project_members('default') m
                where m.email = lower($1) and m.user_id is null)) i)
    end";

pub async fn list(db: &mut PgConnection) -> sqlx::Result<Vec<Project>> {
    sqlx::query_as(LIST)
        .bind(None::<String>)
        .fetch_all(db)
        .await
}

pub async fn get(db: &mut PgConnection, name: &str) -> sqlx::Result<Project> {
    sqlx::query_as(LIST).bind(name).fetch_one(db).await
}

pub async fn create(db: &mut PgConnection, project: &NewProject) -> sqlx::Result<Project> {
    let id: Uuid = sqlx::query_scalar("select id from devart.create_project($1)")
        .bind(&project.name)
        .fetch_one(&mut *db)
        .await?;
    if let Some(budget_usd) = project.budget_usd {
        sqlx::query(CREATE_BUDGET)
            .bind(id)
            .bind(budget_usd)
            .bind(project.period.unwrap_or_default().as_str())
            .execute(&mut *db)
            .await?;
    }
    get(db, &project.name).await
}

pub async fn update(
    db: &mut PgConnection,
    name: &str,
    changes: &ProjectChanges,
) -> sqlx::Result<Project> {
    sqlx::query("select from devart.update_project($1, $2)")
        .bind(name)
        .bind(Json(changes))
        .execute(&mut *db)
        .await?;
    get(db, changes.name.as_deref().unwrap_or(name)).await
}

pub async fn delete(db: &mut PgConnection, name: &str) -> sqlx::Result<()> {
    let delete = sqlx::query("select devart.delete_project($1)");
    delete.bind(name).execute(db).await.map(drop)
}

pub async fn members(db: &mut PgConnection, name: &str) -> sqlx::Result<Vec<ProjectMember>> {
    sqlx::query_as(MEMBERS).bind(name).fetch_all(db).await
}

/// Sets a member's role, or removes the member if the role is `None`. Returns whether the
/// membership is pending.
pub async fn set_member(
    db: &mut PgConnection,
    name: &str,
    email: &str,
    role: Option<AppRole>,
    overwrite: bool,
) -> sqlx::Result<bool> {
    sqlx::query_scalar("select devart.set_project_member($1, $2, $3::text::devart.app_role, $4)")
        .bind(name)
        .bind(email)
        .bind(role.map(AppRole::as_str))
        .bind(overwrite)
        .fetch_one(db)
        .await
}

/// Invites a pending member if the caller may. Returns when the invitation expires.
pub async fn invite(db: &mut PgConnection, email: &str) -> sqlx::Result<Option<Timestamp>> {
    sqlx::query_scalar(INVITE).bind(email).fetch_one(db).await
}

pub async fn billing_users(db: &mut PgConnection) -> sqlx::Result<Vec<BillingUser>> {
    sqlx::query_as("select user_id, coalesce(email, '') as email from devart.billing_users()")
        .fetch_all(db)
        .await
}

pub async fn set_billing_user(
    db: &mut PgConnection,
    email: &str,
    enabled: bool,
) -> sqlx::Result<()> {
    let set = sqlx::query("select devart.set_billing_user($1, $2)");
    set.bind(email).bind(enabled).execute(db).await.map(drop)
}
