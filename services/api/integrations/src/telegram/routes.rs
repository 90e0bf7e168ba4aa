//! The caller's link to Telegram.

use axum::response::Response;
use devart_api_base::error::ApiResult;
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::intake::body::NoBody;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::LinkCode;

pub fn router() -> OpenApiRouter<AppState> {
    routes![link, unlink]
}

/// Link me to Telegram
///
/// Returns a code. Send `/link CODE` to the bot in a private chat within ten minutes to act there
/// with your permissions.
#[utoipa::path(
    post, path = "/api/me/telegram-link", tag = "sessions",
    responses((status = 201, body = LinkCode), Problems),
)]
async fn link(change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| {
            let code = data::create_link_code(db).await?;
            Ok(Reply::created(&code)?.showing_once("code"))
        })
        .await
}

/// End my link to Telegram
///
/// Takes effect immediately and also revokes any unused code.
#[utoipa::path(
    delete, path = "/api/me/telegram-link", tag = "sessions",
    responses((status = 204), Problems),
)]
async fn unlink(change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| {
            data::unlink(db).await?;
            Ok(Reply::no_content())
        })
        .await
}
