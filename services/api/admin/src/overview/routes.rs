//! The system overview and the health of each component.

use axum::Json;
use devart_api_base::auth::Session;
use devart_api_base::data::page::{Limit, Page};
use devart_api_base::error::ApiResult;
use devart_api_base::http::url::UrlQuery;
use devart_api_base::model::page_query::PageQuery;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{Alert, Overview, SystemHealth, WebhookDelivery};

pub fn router() -> OpenApiRouter<AppState> {
    routes![overview, health, alerts, deliveries]
}

/// Get the overview
///
/// Spend against budgets, tasks and agents by status, pending approvals, and the last day's
/// activity.
#[utoipa::path(
    get, path = "/api/overview", tag = "overview",
    responses((status = 200, body = Overview), Problems),
)]
async fn overview(session: Session) -> ApiResult<Json<Overview>> {
    let mut db = session.begin().await?;
    Ok(Json(data::overview(&mut db).await?))
}

/// Get component health
///
/// The state of maintenance, the gateways, the bridges and the outbox.
#[utoipa::path(
    get, path = "/api/health", tag = "overview",
    responses((status = 200, body = SystemHealth), Problems),
)]
async fn health(session: Session) -> ApiResult<Json<SystemHealth>> {
    let mut db = session.begin().await?;
    Ok(Json(data::health(&mut db).await?))
}

/// List alerts
///
/// Alerts of the last 30 days, newest first.
#[utoipa::path(
    get, path = "/api/alerts", tag = "overview", params(PageQuery),
    responses((status = 200, body = Page<Alert>), Problems),
)]
async fn alerts(
    session: Session,
    UrlQuery(query): UrlQuery<PageQuery>,
) -> ApiResult<Json<Page<Alert>>> {
    let limit = Limit::new(query.limit)?;
    let page = data::alerts(&mut *session.begin().await?, &query, limit).await?;
    Ok(Json(page))
}

/// List webhook deliveries
///
/// Newest first, each with its outcome.
#[utoipa::path(
    get, path = "/api/webhooks/deliveries", tag = "webhooks", params(PageQuery),
    responses((status = 200, body = Page<WebhookDelivery>), Problems),
)]
async fn deliveries(
    session: Session,
    UrlQuery(query): UrlQuery<PageQuery>,
) -> ApiResult<Json<Page<WebhookDelivery>>> {
    let limit = Limit::new(query.limit)?;
    let page = data::deliveries(&mut *session.begin().await?, &query, limit).await?;
    Ok(Json(page))
}
