//! Standing grants, which approve a kind of action for repeated use.

use axum::Json;
use axum::response::Response;
use devart_api_base::auth::Session;
use devart_api_base::data::page::{Limit, Page};
use devart_api_base::error::ApiResult;
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::{Id, UrlQuery};
use devart_api_base::intake::body::NoBody;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{ApprovalGrant, GrantFilter, NewGrant};

pub fn router() -> OpenApiRouter<AppState> {
    routes![list, request, end]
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
    let page = data::list(&mut *session.begin().await?, &filter, limit).await?;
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
        .run(async |db, grant| Reply::created(&data::request(db, &grant).await?))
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
            data::end(db, id).await?;
            Ok(Reply::no_content())
        })
        .await
}
