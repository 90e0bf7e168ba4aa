//! Cost reports.

use axum::Json;
use axum::response::Response;
use serde_json::Value;
use serde_json::value::RawValue;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::auth::Session;
use crate::data;
use crate::data::page::{Limit, Page};
use crate::error::{ApiError, ApiResult};
use crate::http::csv::{self, CsvOptions, CsvQuery, Export};
use crate::http::url::UrlQuery;
use crate::model::cost_report::{ReportFilter, ReportRow};
use crate::openapi::Problems;
use crate::state::AppState;

pub fn router() -> OpenApiRouter<AppState> {
    OpenApiRouter::new()
        .routes(routes!(report))
        .routes(routes!(export_report))
}

/// Get a cost report
///
/// Grouped by any of project, user, key, model, month, day and tag; most expensive first.
#[utoipa::path(
    get, path = "/api/analytics/report", tag = "analytics", params(ReportFilter),
    responses((status = 200, body = Page<ReportRow>), Problems),
)]
async fn report(
    session: Session,
    UrlQuery(filter): UrlQuery<ReportFilter>,
) -> ApiResult<Json<Page<ReportRow>>> {
    let limit = Limit::new(filter.limit)?;
    let page = data::cost_report::list(&mut *session.begin().await?, &filter, limit).await?;
    Ok(Json(page))
}

/// Export a cost report
///
/// As CSV with the columns of its groups: 100,000 rows at most, whatever the limit.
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
    csv::answer(WholeReport { session, filter }, options).await
}

struct WholeReport {
    session: Session,
    filter: ReportFilter,
}

impl Export for WholeReport {
    type Row = ReportRow;

    async fn next_page(&mut self) -> ApiResult<Page<ReportRow>> {
        // A slow reader may have lost the key since.
        self.session.recheck().await?;
        let mut db = self.session.begin().await?;
        let mut page = data::cost_report::list(&mut db, &self.filter, Limit::OF_FILE).await?;
        let cursor = page.next_cursor.as_deref();
        self.filter.cursor = cursor.and_then(|cursor| cursor.parse().ok());
        let columns = self.filter.columns();
        for row in &mut page.items {
            *row = select(row, &columns).map_err(|_| ApiError::internal())?;
        }
        Ok(page)
    }
}

/// The row with only these fields, in this order.
fn select(row: &RawValue, columns: &[&str]) -> serde_json::Result<Box<RawValue>> {
    let row: Value = serde_json::from_str(row.get())?;
    let fields: Vec<String> = columns
        .iter()
        .map(|name| format!("\"{name}\":{}", row[*name]))
        .collect();
    RawValue::from_string(format!("{{{}}}", fields.join(",")))
}
