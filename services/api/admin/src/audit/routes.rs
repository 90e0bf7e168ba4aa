//! The audit log.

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
use super::model::{AuditEntry, AuditFilter};

pub fn router() -> OpenApiRouter<AppState> {
    routes![list, export]
}

/// List the audit log
///
/// Admins only. Newest first, each change with the row before and after it.
#[utoipa::path(
    get, path = "/api/audit", tag = "people", params(AuditFilter),
    responses((status = 200, body = Page<AuditEntry>), Problems),
)]
async fn list(
    session: Session,
    UrlQuery(filter): UrlQuery<AuditFilter>,
) -> ApiResult<Json<Page<AuditEntry>>> {
    let limit = Limit::new(filter.limit)?;
    let page = data::list(&mut *session.begin().await?, &filter, limit).await?;
    Ok(Json(page))
}

/// Export the audit log
///
/// Admins only. Returns all entries from the cursor on as CSV, ignoring the limit.
#[utoipa::path(
    get, path = "/api/audit/csv", tag = "people", params(AuditFilter, CsvOptions),
    responses((status = 200, body = String, content_type = "text/csv"), Problems),
)]
async fn export(
    session: Session,
    CsvQuery(filter, options): CsvQuery<AuditFilter>,
) -> ApiResult<Response> {
    Limit::new(filter.limit)?;
    let project = caller::project(&mut *session.begin().await?).await?;
    let project = project.filter(|_| filter.all_projects != Some(true));
    csv::list(Entries { session, filter }, project, options).await
}

struct Entries {
    session: Session,
    filter: AuditFilter,
}

impl Export for Entries {
    type Row = AuditEntry;

    const COLUMNS: &'static [&'static str] = &[
        "id",
        "at",
        "project",
        "actor_name",
        "summary",
        "changes",
        "actor",
        "action",
        "table_name",
        "row_id",
        "before",
        "after",
    ];

    async fn next_page(&mut self) -> ApiResult<Page<AuditEntry>> {
        self.session.recheck().await?;
        let mut db = self.session.begin().await?;
        let page = data::list(&mut db, &self.filter, Limit::OF_FUNCTION).await?;
        let cursor = page.next_cursor.as_deref();
        self.filter.cursor = cursor.and_then(|cursor| cursor.parse().ok());
        Ok(page)
    }
}
