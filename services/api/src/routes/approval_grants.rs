//! Standing grants: kinds of actions that people approved for many times.

use axum::Json;
use axum::response::Response;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::auth::Session;
use crate::data;
use crate::data::page::{Limit, Page};
use crate::error::ApiResult;
use crate::http::change::Change;
use crate::http::reply::Reply;
use crate::http::url::{Id, UrlQuery};
use crate::intake::body::NoBody;
use crate::model::approval_grant::{ApprovalGrant, GrantFilter, NewGrant};
use crate::openapi::Problems;
use crate::state::AppState;

pub fn router() -> OpenApiRouter<AppState> {
    OpenApiRouter::new()
        .routes(routes!(list, request))
        .routes(routes!(end))
}

/// List standing grants
///
/// Newest first, including grants that have ended.
#[utoipa::path(
    get, path = "/api/approval-grants", tag = "approvals", params(GrantFilter),
    responses((status = 200, body = Page<ApprovalGrant>), Problems),
)]
async fn list(
    session: Session,
    UrlQuery(filter): UrlQuery<GrantFilter>,
) -> ApiResult<Json<Page<ApprovalGrant>>> {
    let limit = Limit::new(filter.limit)?;
    let page = data::approval_grants::list(&mut *session.begin().await?, &filter, limit).await?;
    Ok(Json(page))
}

/// Ask for a standing grant
///
/// A standing grant approves matching requests automatically, up to a count, an amount and an
/// expiry time. It takes effect once other users approve it.
#[utoipa::path(
    post, path = "/api/approval-grants", tag = "approvals", request_body = NewGrant,
    responses((status = 201, body = ApprovalGrant), Problems),
)]
async fn request(change: Change<NewGrant>) -> ApiResult<Response> {
    change
        .run(async |db, grant| Reply::created(&data::approval_grants::request(db, &grant).await?))
        .await
}

/// End a standing grant
///
/// Unused approvals that it granted are revoked.
#[utoipa::path(
    delete, path = "/api/approval-grants/{id}", tag = "approvals",
    params(("id" = Uuid, Path)), responses((status = 204), Problems),
)]
async fn end(Id(id): Id, change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| {
            data::approval_grants::end(db, id).await?;
            Ok(Reply::no_content())
        })
        .await
}
