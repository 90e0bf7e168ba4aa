//! Cost reports.

use axum::Json;
use axum::response::Response;
use devart_api_base::auth::Session;
use devart_api_base::data::page::Limit;
use devart_api_base::error::ApiResult;
use devart_api_base::http::csv::{self, CsvOptions, CsvQuery};
use devart_api_base::http::url::UrlQuery;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{CostReport, ReportFilter};

pub fn router() -> OpenApiRouter<AppState> {
    routes![report, export_report]
}

/// Get a cost report
///
/// Grouped by any of project, user, key, model, month, day and tag; most expensive first.
#[utoipa::path(
    get, path = "/api/analytics/report", tag = "analytics", params(ReportFilter),
    responses((status = 200, body = CostReport), Problems),
)]
async fn report(
    session: Session,
    UrlQuery(filter): UrlQuery<ReportFilter>,
) -> ApiResult<Json<CostReport>> {
    let limit = Limit::new(filter.limit)?;
    let mut db = session.begin().await?;
    let only_project = data::only_project(&mut db, &filter).await?;
    let page = match filter.whole {
        Some(true) => data::list(&mut db, &filter, Limit::OF_REPORT)
            .await?
            .whole()?,
        _ => data::list(&mut db, &filter, limit).await?,
    };
    Ok(Json(CostReport {
        items: page.items,
        next_cursor: page.next_cursor,
        only_project,
    }))
}

/// Export a cost report
///
/// Returns CSV with the columns of its groups, ignoring the limit. More than 100,000 rows are
/// refused.
#[utoipa::path(
    get, path = "/api/analytics/report/csv", tag = "analytics",
    params(ReportFilter, CsvOptions),
    responses((status = 200, body = String, content_type = "text/csv"), Problems),
)]
async fn export_report(
    session: Session,
    CsvQuery(filter, options): CsvQuery<ReportFilter>,
) -> ApiResult<Response> {
    Limit::new(filter.limit)?;
    let mut db = session.begin().await?;
    let only_project = data::only_project(&mut db, &filter).await?;
    let page = data::list(&mut db, &filter, Limit::OF_REPORT).await?;
    drop(db);
    csv::report(page, &filter.columns(), only_project, options)
}
