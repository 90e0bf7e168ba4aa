//! Services that cost money.

use axum::Json;
use axum::http::StatusCode;
use axum::response::Response;
use devart_api_base::auth::Session;
use devart_api_base::data::page::{Limit, Page};
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::UrlQuery;
use devart_api_base::model::service::ServiceRef;
use devart_api_base::openapi::{Problem, Problems};
use devart_api_base::routes;
use devart_api_base::state::AppState;
use serde_json::json;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{
    BudgetIncrease, ChargeOutcome, Deferral, NewCharge, NewService, Service, ServiceChanges,
    ServiceFilter, ServiceStatus, Sharing,
};

pub fn router() -> OpenApiRouter<AppState> {
    routes![
        list,
        create,
        status,
        get,
        update,
        increase_budget,
        defer,
        share,
        charge
    ]
}

/// List services
///
/// Newest first.
#[utoipa::path(
    get, path = "/api/services", tag = "services", params(ServiceFilter),
    responses((status = 200, body = Page<Service>), Problems),
)]
async fn list(
    session: Session,
    UrlQuery(filter): UrlQuery<ServiceFilter>,
) -> ApiResult<Json<Page<Service>>> {
    let limit = Limit::new(filter.limit)?;
    let page = data::list(&mut *session.begin().await?, &filter, limit).await?;
    Ok(Json(page))
}

/// List services with their budgets
///
/// Each service's spending and remaining budget, newest service first.
#[utoipa::path(
    get, path = "/api/services/status", tag = "services", params(ServiceFilter),
    responses((status = 200, body = Page<ServiceStatus>), Problems),
)]
async fn status(
    session: Session,
    UrlQuery(filter): UrlQuery<ServiceFilter>,
) -> ApiResult<Json<Page<ServiceStatus>>> {
    let limit = Limit::new(filter.limit)?;
    let page = data::status(&mut *session.begin().await?, &filter, limit).await?;
    Ok(Json(page))
}

/// Show a service
///
/// Includes its spending and remaining budget.
#[utoipa::path(
    get, path = "/api/services/{id}", tag = "services",
    params(("id" = String, Path, description = "The service's id or name")),
    responses((status = 200, body = ServiceStatus), Problems),
)]
async fn get(session: Session, service: ServiceRef) -> ApiResult<Json<ServiceStatus>> {
    let id = service.id(&session).await?;
    let mut db = session.begin().await?;
    Ok(Json(data::get(&mut db, id).await?))
}

/// Create a service
///
/// Admins only.
#[utoipa::path(
    post, path = "/api/services", tag = "services", request_body = NewService,
    responses((status = 201, body = Service), Problems),
)]
async fn create(change: Change<NewService>) -> ApiResult<Response> {
    change
        .run(async |db, service| Reply::created(&data::create(db, &service).await?))
        .await
}

/// Edit a service
///
/// Admins only. Omitted fields are unchanged.
#[utoipa::path(
    put, path = "/api/services/{id}", tag = "services",
    params(("id" = String, Path, description = "The service's id or name")),
    request_body = ServiceChanges,
    responses((status = 200, body = Service), Problems),
)]
async fn update(service: ServiceRef, change: Change<ServiceChanges>) -> ApiResult<Response> {
    let id = change.service_id(&service).await?;
    change
        .run(async |db, changes| Reply::ok(&data::update(db, id, &changes).await?))
        .await
}

/// Share a service
///
/// Admins of the installation only. Sets which projects can use a service, model or tool server.
#[utoipa::path(
    put, path = "/api/services/{id}/sharing", tag = "services",
    params(("id" = String, Path, description = "The service's id or name")),
    request_body = Sharing,
    responses((status = 200, body = Service), Problems),
)]
async fn share(service: ServiceRef, change: Change<Sharing>) -> ApiResult<Response> {
    let id = change.service_id(&service).await?;
    change
        .run(async |db, sharing| Reply::ok(&data::share(db, id, &sharing).await?))
        .await
}

/// Increase a service's budget
///
/// By `amount_usd`, or to `budget_usd`. Ends a suspension, and tasks that wait for budget continue.
#[utoipa::path(
    post, path = "/api/services/{id}/increase-budget", tag = "services",
    params(("id" = String, Path, description = "The service's id or name")),
    request_body = BudgetIncrease,
    responses((status = 200, body = Service), Problems),
)]
async fn increase_budget(
    service: ServiceRef,
    change: Change<BudgetIncrease>,
) -> ApiResult<Response> {
    let id = change.service_id(&service).await?;
    change
        .run(async |db, increase| Reply::ok(&data::increase_budget(db, id, &increase).await?))
        .await
}

/// Defer a service
///
/// Use this when the provider is unavailable, for example after a 429 with Retry-After. During the
/// deferral, the service's tasks cannot be claimed and no money is reserved, unless it has a
/// fallback. A deferral lasts at most `max_defer_seconds`. Supervisors can shorten it. An agent
/// that uses the service can only extend it, up to `max_agent_defer_seconds` from now.
#[utoipa::path(
    post, path = "/api/services/{id}/defer", tag = "agent work",
    params(("id" = String, Path, description = "The service's id or name")),
    request_body = Deferral, responses((status = 200, body = Service), Problems),
)]
async fn defer(service: ServiceRef, change: Change<Deferral>) -> ApiResult<Response> {
    let id = change.service_id(&service).await?;
    change
        .run(async |db, deferral| Reply::ok(&data::defer(db, id, &deferral).await?))
        .await
}

/// Charge a service
///
/// Charges the calling agent's usage. Money already `spent` is recorded even over budget, unless
/// the amount is implausible (422). Otherwise a charge over budget gets 402. If the service is
/// suspended or exhausted, its fallback is charged.
#[utoipa::path(
    post, path = "/api/services/{id}/charges", tag = "agent work",
    params(("id" = String, Path, description = "The service's id or name")),
    request_body = NewCharge,
    responses(
        (status = 200, body = ChargeOutcome),
        (status = 402, description = "Refused; `remaining_usd` and `reason` say why",
         body = Problem, content_type = "application/problem+json"),
        Problems,
    ),
)]
async fn charge(service: ServiceRef, change: Change<NewCharge>) -> ApiResult<Response> {
    let id = change.service_id(&service).await?;
    change
        .call(async |db, charge| {
            let outcome = data::charge(db, id, &charge).await?;
            if outcome.success {
                Reply::ok(&outcome)
            } else {
                Ok(Reply::refused(&refusal(&outcome)))
            }
        })
        .await
}

pub fn refusal(outcome: &ChargeOutcome) -> ApiError {
    let reason = outcome
        .reason
        .as_deref()
        .unwrap_or("the budget does not allow this");
    let code = match outcome.code.as_deref() {
        Some("stopped") => "stopped",
        Some("paused") => "paused",
        _ => "budget_exceeded",
    };
    ApiError::new(StatusCode::PAYMENT_REQUIRED, code, reason)
        .with("reason", reason)
        .with("remaining_usd", json!(outcome.remaining_usd))
        .with("spent_usd", json!(outcome.spent_usd))
        .with("suspended", outcome.suspended)
}
