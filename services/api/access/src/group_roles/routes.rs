//! Roles that the identity provider's groups grant.

use axum::Json;
use axum::response::Response;
use devart_api_base::auth::Session;
use devart_api_base::error::ApiResult;
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{GroupRole, GroupRoles};

pub fn router() -> OpenApiRouter<AppState> {
    routes![list_group_roles, set_group_role]
}

/// List group mappings
///
/// Admins of the installation only.
#[utoipa::path(
    get, path = "/api/group-roles", tag = "people",
    responses((status = 200, body = GroupRoles), Problems),
)]
async fn list_group_roles(session: Session) -> ApiResult<Json<GroupRoles>> {
    let items = data::list(&mut *session.begin().await?).await?;
    Ok(Json(GroupRoles { items }))
}

/// Map a group to a role
///
/// Admins of the installation only. The change applies to each user at their next single sign-on.
#[utoipa::path(
    put, path = "/api/group-roles", tag = "people", request_body = GroupRole,
    responses((status = 200, body = GroupRole), Problems),
)]
async fn set_group_role(change: Change<GroupRole>) -> ApiResult<Response> {
    change
        .run(async |db, mapping| {
            data::set(db, &mapping).await?;
            Reply::ok(&mapping)
        })
        .await
}
