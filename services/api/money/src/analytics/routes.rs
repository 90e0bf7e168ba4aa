//! Cost analytics.

use axum::Json;
use axum::response::Response;
use devart_api_base::auth::Session;
use devart_api_base::data::caller;
use devart_api_base::data::page::{Limit, Page};
use devart_api_base::error::ApiResult;
use devart_api_base::http::csv::{self, CsvOptions, CsvQuery};
use devart_api_base::http::url::{Id, UrlQuery};
use devart_api_base::model::page_query::PageQuery;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{
    CostFilter, Forecast, ForecastFilter, KindCosts, Outlier, TaskCosts, Usage, UsageFilter, Waste,
};

pub fn router() -> OpenApiRouter<AppState> {
    routes![
        task_costs,
        service_usage,
        export_usage,
        waste,
        forecast,
        outliers,
        of_task
    ]
}

/// Get task costs
///
/// Grouped by kind, most expensive first, for tasks first charged on the given days.
#[utoipa::path(
    get, path = "/api/analytics/task-costs", tag = "analytics", params(CostFilter),
    responses((status = 200, body = Page<KindCosts>), Problems),
)]
async fn task_costs(
    session: Session,
    UrlQuery(filter): UrlQuery<CostFilter>,
) -> ApiResult<Json<Page<KindCosts>>> {
    let limit = Limit::new(filter.limit)?;
    let page = data::task_costs(&mut *session.begin().await?, &filter, limit).await?;
    Ok(Json(page))
}

/// Get service costs
///
/// Grouped by any of day, service, agent, workflow, task kind and unit; most expensive first.
#[utoipa::path(
    get, path = "/api/analytics/service-usage", tag = "analytics", params(UsageFilter),
    responses((status = 200, body = Page<Usage>), Problems),
)]
async fn service_usage(
    session: Session,
    UrlQuery(filter): UrlQuery<UsageFilter>,
) -> ApiResult<Json<Page<Usage>>> {
    let limit = Limit::new(filter.limit)?;
    let page = data::usage(&mut *session.begin().await?, &filter, limit).await?;
    Ok(Json(page))
}

/// Export service costs
///
/// Returns all rows from the cursor on as CSV, ignoring the limit. More than 100,000 rows are
/// refused.
#[utoipa::path(
    get, path = "/api/analytics/service-usage/csv", tag = "analytics",
    params(UsageFilter, CsvOptions),
    responses((status = 200, body = String, content_type = "text/csv"), Problems),
)]
async fn export_usage(
    session: Session,
    CsvQuery(filter, options): CsvQuery<UsageFilter>,
) -> ApiResult<Response> {
    Limit::new(filter.limit)?;
    let mut db = session.begin().await?;
    let project = caller::project(&mut db).await?;
    let page = data::usage(&mut db, &filter, Limit::OF_REPORT).await?;
    drop(db);
    csv::report(page, &[], project, options)
}

/// Get wasted spend
///
/// The cost of failed and recovered attempts by task kind, highest first.
#[utoipa::path(
    get, path = "/api/analytics/waste", tag = "analytics", params(CostFilter),
    responses((status = 200, body = Page<Waste>), Problems),
)]
async fn waste(
    session: Session,
    UrlQuery(filter): UrlQuery<CostFilter>,
) -> ApiResult<Json<Page<Waste>>> {
    let limit = Limit::new(filter.limit)?;
    let page = data::waste(&mut *session.begin().await?, &filter, limit).await?;
    Ok(Json(page))
}

/// Forecast service spend
///
/// Projected spend at the end of each current budget window, with its uncertainty.
#[utoipa::path(
    get, path = "/api/analytics/forecast", tag = "analytics", params(ForecastFilter),
    responses((status = 200, body = Page<Forecast>), Problems),
)]
async fn forecast(
    session: Session,
    UrlQuery(filter): UrlQuery<ForecastFilter>,
) -> ApiResult<Json<Page<Forecast>>> {
    let limit = Limit::new(filter.limit)?;
    let page = data::forecast(&mut *session.begin().await?, &filter, limit).await?;
    Ok(Json(page))
}

/// List cost anomalies
///
/// Tasks that cost far more than others of their kind, newest first.
#[utoipa::path(
    get, path = "/api/analytics/outliers", tag = "analytics", params(PageQuery),
    responses((status = 200, body = Page<Outlier>), Problems),
)]
async fn outliers(
    session: Session,
    UrlQuery(query): UrlQuery<PageQuery>,
) -> ApiResult<Json<Page<Outlier>>> {
    let limit = Limit::new(query.limit)?;
    let page = data::outliers(&mut *session.begin().await?, &query, limit).await?;
    Ok(Json(page))
}

/// Get a task's cost
///
/// Includes its descendants, each attempt, wasted spend, and why it is flagged.
#[utoipa::path(
    get, path = "/api/tasks/{id}/costs", tag = "analytics", params(("id" = Uuid, Path)),
    responses((status = 200, body = TaskCosts), Problems),
)]
async fn of_task(session: Session, Id(id): Id) -> ApiResult<Json<TaskCosts>> {
    let mut db = session.begin().await?;
    Ok(Json(data::of_task(&mut db, id).await?))
}
