//! Projects, their members, and billing users.

use axum::Json;
use axum::extract::State;
use axum::response::Response;
use devart_api_base::auth::Session;
use devart_api_base::error::ApiResult;
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::{Email, Name};
use devart_api_base::intake::body::NoBody;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use devart_kit::db;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{
    AddedMember, BillingUsers, MemberRole, NewProject, Project, ProjectChanges, ProjectMembers,
    Projects,
};
use crate::sign_in::data::links;

pub fn router() -> OpenApiRouter<AppState> {
    routes![
        list_projects,
        create_project,
        get_project,
        update_project,
        delete_project,
        list_members,
        set_member,
        remove_member,
        list_billing_users,
        add_billing_user,
        remove_billing_user
    ]
}

/// List your projects
///
/// Admins of the installation and billing users see all projects.
#[utoipa::path(
    get, path = "/api/projects", tag = "projects",
    responses((status = 200, body = Projects), Problems),
)]
async fn list_projects(session: Session) -> ApiResult<Json<Projects>> {
    let items = data::list(&mut *session.begin().await?).await?;
    Ok(Json(Projects { items }))
}

/// Create a project
///
/// Admins of the installation only.
#[utoipa::path(
    post, path = "/api/projects", tag = "projects", request_body = NewProject,
    responses((status = 201, body = Project), Problems),
)]
async fn create_project(change: Change<NewProject>) -> ApiResult<Response> {
    change
        .run(async |db, project| Reply::created(&data::create(db, &project).await?))
        .await
}

/// Get a project
#[utoipa::path(
    get, path = "/api/projects/{name}", tag = "projects", params(("name" = String, Path)),
    responses((status = 200, body = Project), Problems),
)]
async fn get_project(session: Session, Name(name): Name) -> ApiResult<Json<Project>> {
    let mut db = session.begin().await?;
    Ok(Json(data::get(&mut db, &name).await?))
}

/// Change, rename, archive or restore a project
///
/// The project's admins set `prompt_role`. Admins of the installation set `name` and `archived`.
#[utoipa::path(
    put, path = "/api/projects/{name}", tag = "projects", params(("name" = String, Path)),
    request_body = ProjectChanges, responses((status = 200, body = Project), Problems),
)]
async fn update_project(Name(name): Name, change: Change<ProjectChanges>) -> ApiResult<Response> {
    change
        .run(async |db, changes| Reply::ok(&data::update(db, &name, &changes).await?))
        .await
}

/// Delete an empty project
///
/// Admins of the installation only. Its members and configuration are deleted with it. A project
/// that has work, credentials or spending can only be archived.
#[utoipa::path(
    delete, path = "/api/projects/{name}", tag = "projects", params(("name" = String, Path)),
    responses((status = 204, description = "Deleted"), Problems),
)]
async fn delete_project(Name(name): Name, change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| {
            data::delete(db, &name).await?;
            Ok(Reply::no_content())
        })
        .await
}

/// List a project's members
///
/// The project's admins only. Admins of the installation are listed only in `default`.
#[utoipa::path(
    get, path = "/api/projects/{name}/members", tag = "projects", params(("name" = String, Path)),
    responses((status = 200, body = ProjectMembers), Problems),
)]
async fn list_members(session: Session, Name(name): Name) -> ApiResult<Json<ProjectMembers>> {
    let items = data::members(&mut *session.begin().await?, &name).await?;
    Ok(Json(ProjectMembers { items }))
}

/// Add a member, or change their role
///
/// The project's admins only, and not for themselves. An address without an account is pending
/// until its account is confirmed. It is also invited if the caller administers the installation.
#[utoipa::path(
    put, path = "/api/projects/{name}/members/{email}", tag = "projects",
    params(("name" = String, Path), ("email" = String, Path)), request_body = MemberRole,
    responses((status = 200, body = AddedMember), Problems),
)]
async fn set_member(
    State(state): State<AppState>,
    Name(name): Name,
    Email(email): Email,
    change: Change<MemberRole>,
) -> ApiResult<Response> {
    let issuer = state.issuer().ok();
    let place = issuer.and_then(|issuer| issuer.email_redirect(None));
    change
        .run(async |connection, body| {
            let (role, overwrite) = (Some(body.role), body.overwrite.unwrap_or(true));
            let is_pending =
                data::set_member(&mut *connection, &name, &email, role, overwrite).await?;
            let invited_until = match is_pending {
                true => data::invite(&mut *connection, &email).await?,
                false => None,
            };
            let is_mailed = invited_until.is_some() && place.is_some();
            if is_mailed && let Some(place) = &place {
                db::resign(&mut *connection).await?;
                links::queue_email(&mut *connection, "invite", &email, place, None).await?;
            }
            Reply::ok(&AddedMember {
                email: email.clone(),
                role: body.role,
                is_pending,
                invited_until,
                is_mailed,
            })
        })
        .await
}

/// Remove a member
///
/// The project's admins only, and not for themselves. Takes effect at the member's next request.
/// Removing a pending member's last role withdraws their invitation.
#[utoipa::path(
    delete, path = "/api/projects/{name}/members/{email}", tag = "projects",
    params(("name" = String, Path), ("email" = String, Path)),
    responses((status = 204, description = "Removed"), Problems),
)]
async fn remove_member(
    Name(name): Name,
    Email(email): Email,
    change: Change<NoBody>,
) -> ApiResult<Response> {
    change
        .run(async |db, _| {
            data::set_member(db, &name, &email, None, true).await?;
            Ok(Reply::no_content())
        })
        .await
}

/// List billing users
///
/// Admins of the installation only.
#[utoipa::path(
    get, path = "/api/billing-users", tag = "projects",
    responses((status = 200, body = BillingUsers), Problems),
)]
async fn list_billing_users(session: Session) -> ApiResult<Json<BillingUsers>> {
    let items = data::billing_users(&mut *session.begin().await?).await?;
    Ok(Json(BillingUsers { items }))
}

/// Add a billing user
///
/// Admins of the installation only. A billing user reads the costs and budgets of all projects, and
/// no tasks or prompts. The address must have an account.
#[utoipa::path(
    put, path = "/api/billing-users/{email}", tag = "projects", params(("email" = String, Path)),
    responses((status = 204, description = "Added"), Problems),
)]
async fn add_billing_user(Email(email): Email, change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| {
            data::set_billing_user(db, &email, true).await?;
            Ok(Reply::no_content())
        })
        .await
}

/// Remove a billing user
///
/// Admins of the installation only.
#[utoipa::path(
    delete, path = "/api/billing-users/{email}", tag = "projects", params(("email" = String, Path)),
    responses((status = 204, description = "Removed"), Problems),
)]
async fn remove_billing_user(Email(email): Email, change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| {
            data::set_billing_user(db, &email, false).await?;
            Ok(Reply::no_content())
        })
        .await
}
