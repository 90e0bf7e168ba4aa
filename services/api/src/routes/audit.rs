//! Who did what.

use axum::Json;
use axum::response::Response;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::auth::Session;
use crate::data;
use crate::data::page::{Limit, Page};
use crate::error::ApiResult;
use crate::http::csv::{self, CsvOptions, CsvQuery, Export};
use crate::http::url::UrlQuery;
use crate::model::audit::{AuditEntry, AuditFilter};
use crate::openapi::Problems;
use crate::state::AppState;

pub fn router() -> OpenApiRouter<AppState> {
    OpenApiRouter::new()
        .routes(routes!(list))
        .routes(routes!(export))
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
    let page = data::audit::list(&mut *session.begin().await?, &filter, limit).await?;
    Ok(Json(page))
}

/// Export the audit log
///
/// Admins only. As CSV: all entries from the cursor on, whatever the limit.
#[utoipa::path(
    get, path = "/api/audit/csv", tag = "people", params(AuditFilter, CsvOptions),
    responses((status = 200, body = String, content_type = "text/csv"), Problems),
)]
async fn export(
    session: Session,
    CsvQuery(filter, options): CsvQuery<AuditFilter>,
) -> ApiResult<Response> {
    Limit::new(filter.limit)?;
    let project = data::me::project(&mut *session.begin().await?).await?;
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
        let page = data::audit::list(&mut db, &self.filter, Limit::OF_FUNCTION).await?;
        let cursor = page.next_cursor.as_deref();
        self.filter.cursor = cursor.and_then(|cursor| cursor.parse().ok());
        Ok(page)
    }
}
