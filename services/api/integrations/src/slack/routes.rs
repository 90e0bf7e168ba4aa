//! A project's Slack channel, and the caller's link to Slack.

use axum::Json;
use axum::response::Response;
use devart_api_base::auth::Session;
use devart_api_base::error::ApiResult;
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::intake::body::NoBody;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{SlackChannel, SlackStatus};
use crate::telegram::model::LinkCode;

pub fn router() -> OpenApiRouter<AppState> {
    routes![
        link_slack,
        unlink_slack,
        slack_status,
        set_slack_channel,
        remove_slack_channel
    ]
}

/// Link my Slack account
///
/// Returns a code. Send `/devart link CODE` in Slack within ten minutes to decide requests there
/// with your permissions.
#[utoipa::path(
    post, path = "/api/me/slack-link", tag = "sessions",
    responses((status = 201, body = LinkCode), Problems),
)]
async fn link_slack(change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| {
            let code = data::create_link_code(db).await?;
            Ok(Reply::created(&code)?.showing_once("code"))
        })
        .await
}

/// Unlink my Slack account
///
/// Takes effect immediately and also revokes any unused code.
#[utoipa::path(
    delete, path = "/api/me/slack-link", tag = "sessions",
    responses((status = 204), Problems),
)]
async fn unlink_slack(change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| {
            data::unlink(db).await?;
            Ok(Reply::no_content())
        })
        .await
}

/// Show how Slack is set up
#[utoipa::path(
    get, path = "/api/slack", tag = "settings",
    responses((status = 200, body = SlackStatus), Problems),
)]
async fn slack_status(session: Session) -> ApiResult<Json<SlackStatus>> {
    Ok(Json(data::status(&mut *session.begin().await?).await?))
}

/// Set the project's Slack channel
///
/// Admins only. Everyone in the channel can read the project's alerts and approval requests.
#[utoipa::path(
    put, path = "/api/slack/channel", tag = "settings", request_body = SlackChannel,
    responses((status = 200, body = SlackStatus), Problems),
)]
async fn set_slack_channel(change: Change<SlackChannel>) -> ApiResult<Response> {
    change
        .run(async |db, body| {
            data::set_channel(db, Some(body.channel.as_str())).await?;
            Reply::ok(&data::status(db).await?)
        })
        .await
}

/// Remove the project's Slack channel
///
/// Admins only.
#[utoipa::path(
    delete, path = "/api/slack/channel", tag = "settings",
    responses((status = 204), Problems),
)]
async fn remove_slack_channel(change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| {
            data::set_channel(db, None).await?;
            Ok(Reply::no_content())
        })
        .await
}
