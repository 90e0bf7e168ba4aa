//! The outbox for admins: list messages, and replay or purge dead letters.

use axum::Json;
use axum::response::Response;
use devart_api_base::auth::Session;
use devart_api_base::data::page::{Limit, Page};
use devart_api_base::error::ApiResult;
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::UrlQuery;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{BuriedRows, HandledRows, OutboxFilter, OutboxRow};

pub fn router() -> OpenApiRouter<AppState> {
    routes![list, replay, purge]
}

/// List outbox messages
///
/// Admins only. The oldest first.
#[utoipa::path(
    get, path = "/api/outbox", tag = "overview", params(OutboxFilter),
    responses((status = 200, body = Page<OutboxRow>), Problems),
)]
async fn list(
    session: Session,
    UrlQuery(filter): UrlQuery<OutboxFilter>,
) -> ApiResult<Json<Page<OutboxRow>>> {
    let limit = Limit::new(filter.limit)?;
    let page = data::list(&mut *session.begin().await?, &filter, limit).await?;
    Ok(Json(page))
}

/// Replay dead letters
///
/// Admins only. Resets their attempt counts.
#[utoipa::path(
    post, path = "/api/outbox/replay", tag = "overview", request_body = BuriedRows,
    responses((status = 200, body = HandledRows), Problems),
)]
async fn replay(change: Change<BuriedRows>) -> ApiResult<Response> {
    change
        .run(async |db, rows| {
            let count = data::replay(db, &rows).await?;
            Reply::ok(&HandledRows { count })
        })
        .await
}

/// Delete dead letters
///
/// Admins only.
#[utoipa::path(
    post, path = "/api/outbox/purge", tag = "overview", request_body = BuriedRows,
    responses((status = 200, body = HandledRows), Problems),
)]
async fn purge(change: Change<BuriedRows>) -> ApiResult<Response> {
    change
        .run(async |db, rows| {
            let count = data::purge(db, &rows).await?;
            Reply::ok(&HandledRows { count })
        })
        .await
}
