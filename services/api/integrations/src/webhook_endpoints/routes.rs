//! The endpoints of outgoing webhooks, and their messages. For the project's admins.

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
use super::model::{
    NewWebhookEndpoint, WebhookEndpoint, WebhookEndpointChanges, WebhookEndpoints, WebhookMessage,
    WebhookMessageQuery,
};

pub fn router() -> OpenApiRouter<AppState> {
    routes![
        list_webhooks,
        create_webhook,
        get_webhook,
        update_webhook,
        delete_webhook,
        rotate_webhook,
        test_webhook,
        webhook_messages,
        resend_webhook
    ]
}

/// List webhook endpoints
#[utoipa::path(
    get, path = "/api/webhook-endpoints", tag = "webhooks",
    responses((status = 200, body = WebhookEndpoints), Problems),
)]
async fn list_webhooks(session: Session) -> ApiResult<Json<WebhookEndpoints>> {
    Ok(Json(data::list(&mut *session.begin().await?).await?))
}

/// Add a webhook endpoint
///
/// Admins only. The signing secret is returned once.
#[utoipa::path(
    post, path = "/api/webhook-endpoints", tag = "webhooks", request_body = NewWebhookEndpoint,
    responses((status = 201, body = WebhookEndpoint), Problems),
)]
async fn create_webhook(change: Change<NewWebhookEndpoint>) -> ApiResult<Response> {
    change
        .run(async |db, new| {
            Ok(Reply::created(&data::create(db, &new).await?)?.showing_once("secret"))
        })
        .await
}

/// Get a webhook endpoint
#[utoipa::path(
    get, path = "/api/webhook-endpoints/{id}", tag = "webhooks", params(("id" = Uuid, Path)),
    responses((status = 200, body = WebhookEndpoint), Problems),
)]
async fn get_webhook(session: Session, Id(id): Id) -> ApiResult<Json<WebhookEndpoint>> {
    Ok(Json(data::get(&mut *session.begin().await?, id).await?))
}

/// Change, enable or disable a webhook endpoint
#[utoipa::path(
    put, path = "/api/webhook-endpoints/{id}", tag = "webhooks", params(("id" = Uuid, Path)),
    request_body = WebhookEndpointChanges,
    responses((status = 200, body = WebhookEndpoint), Problems),
)]
async fn update_webhook(Id(id): Id, change: Change<WebhookEndpointChanges>) -> ApiResult<Response> {
    change
        .run(async |db, changes| Reply::ok(&data::update(db, id, &changes).await?))
        .await
}

/// Delete a webhook endpoint
#[utoipa::path(
    delete, path = "/api/webhook-endpoints/{id}", tag = "webhooks", params(("id" = Uuid, Path)),
    responses((status = 204, description = "Deleted"), Problems),
)]
async fn delete_webhook(Id(id): Id, change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| {
            data::delete(db, id).await?;
            Ok(Reply::no_content())
        })
        .await
}

/// Rotate a signing secret
///
/// For 24 hours, webhooks are signed with both the new and the previous secret.
#[utoipa::path(
    post, path = "/api/webhook-endpoints/{id}/rotate", tag = "webhooks",
    params(("id" = Uuid, Path)),
    responses((status = 200, body = WebhookEndpoint), Problems),
)]
async fn rotate_webhook(Id(id): Id, change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| Ok(Reply::ok(&data::rotate(db, id).await?)?.showing_once("secret")))
        .await
}

/// Send a test event
#[utoipa::path(
    post, path = "/api/webhook-endpoints/{id}/test", tag = "webhooks", params(("id" = Uuid, Path)),
    responses((status = 202, body = WebhookMessage), Problems),
)]
async fn test_webhook(Id(id): Id, change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| Reply::accepted(&data::send_test(db, id).await?))
        .await
}

/// List an endpoint's messages and their deliveries
///
/// Newest first. Messages are kept for 14 days.
#[utoipa::path(
    get, path = "/api/webhook-endpoints/{id}/messages", tag = "webhooks",
    params(("id" = Uuid, Path), WebhookMessageQuery),
    responses((status = 200, body = Page<WebhookMessage>), Problems),
)]
async fn webhook_messages(
    session: Session,
    Id(id): Id,
    UrlQuery(query): UrlQuery<WebhookMessageQuery>,
) -> ApiResult<Json<Page<WebhookMessage>>> {
    let limit = Limit::new(query.limit)?;
    let page = data::messages(&mut *session.begin().await?, id, &query, limit).await?;
    Ok(Json(page))
}

/// Resend a webhook message
///
/// It keeps its `webhook-id`, and gets a fresh retry schedule.
#[utoipa::path(
    post, path = "/api/webhook-messages/{id}/resend", tag = "webhooks", params(("id" = Uuid, Path)),
    responses((status = 202, body = WebhookMessage), Problems),
)]
async fn resend_webhook(Id(id): Id, change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| Reply::accepted(&data::resend(db, id).await?))
        .await
}
