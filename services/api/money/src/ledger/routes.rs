//! The ledger, as a list and as a file.

use axum::Json;
use axum::response::Response;
use devart_api_base::auth::Session;
use devart_api_base::data::caller;
use devart_api_base::data::page::{Limit, Page};
use devart_api_base::error::ApiResult;
use devart_api_base::http::csv::{self, CsvOptions, CsvQuery, Export};
use devart_api_base::http::url::UrlQuery;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{LedgerEntry, LedgerFilter};

pub fn router() -> OpenApiRouter<AppState> {
    routes![list, export]
}

/// List charges
///
/// Holds, charges and releases, newest first.
#[utoipa::path(
    get, path = "/api/charges", tag = "analytics", params(LedgerFilter),
    responses((status = 200, body = Page<LedgerEntry>), Problems),
)]
async fn list(
    session: Session,
    UrlQuery(filter): UrlQuery<LedgerFilter>,
) -> ApiResult<Json<Page<LedgerEntry>>> {
    let limit = Limit::new(filter.limit)?;
    let filter = with_service_id(filter, &session).await?;
    let page = data::list(&mut *session.begin().await?, &filter, limit).await?;
    Ok(Json(page))
}

/// Export charges
///
/// Returns all rows of the current project from the cursor on as CSV, ignoring the limit.
#[utoipa::path(
    get, path = "/api/charges/csv", tag = "analytics",
    params(LedgerFilter, CsvOptions),
    responses((status = 200, body = String, content_type = "text/csv"), Problems),
)]
async fn export(
    session: Session,
    CsvQuery(filter, options): CsvQuery<LedgerFilter>,
) -> ApiResult<Response> {
    Limit::new(filter.limit)?;
    let filter = with_service_id(filter, &session).await?;
    let project = caller::project(&mut *session.begin().await?).await?;
    csv::list(Charges { session, filter }, project, options).await
}

async fn with_service_id(mut filter: LedgerFilter, session: &Session) -> ApiResult<LedgerFilter> {
    if let Some(service) = &filter.service {
        filter.service_id = Some(service.id_for("service_id", session).await?);
    }
    Ok(filter)
}

struct Charges {
    session: Session,
    filter: LedgerFilter,
}

impl Export for Charges {
    type Row = LedgerEntry;

    async fn next_page(&mut self) -> ApiResult<Page<LedgerEntry>> {
        // The key may have been revoked during a slow download.
        self.session.recheck().await?;
        let mut db = self.session.begin().await?;
        let page = data::list(&mut db, &self.filter, Limit::OF_FILE).await?;
        let cursor = page.next_cursor.as_deref();
        self.filter.cursor = cursor.and_then(|cursor| cursor.parse().ok());
        Ok(page)
    }
}
