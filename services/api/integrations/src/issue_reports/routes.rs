//! The list of issues, their totals, and the texts of a turn.

use axum::Json;
use devart_api_base::auth::Session;
use devart_api_base::data::page::{Limit, Page};
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::http::url::{Id, UrlQuery};
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{IssueFilter, IssueTotals, ListedIssue, TotalsFilter, TurnTexts};

pub fn router() -> OpenApiRouter<AppState> {
    routes![list_issues, issue_totals, turn_texts]
}

/// List issues
///
/// The issues that a work rule gave to agents, newest first.
#[utoipa::path(
    get, path = "/api/issues", tag = "github", params(IssueFilter),
    responses((status = 200, body = Page<ListedIssue>), Problems),
)]
async fn list_issues(
    session: Session,
    UrlQuery(filter): UrlQuery<IssueFilter>,
) -> ApiResult<Json<Page<ListedIssue>>> {
    let limit = Limit::new(filter.limit)?;
    let page = data::list(&mut *session.begin().await?, &filter, limit).await?;
    Ok(Json(page))
}

/// Get the totals of issues
///
/// The share that was merged and the cost for each merge, by repository.
#[utoipa::path(
    get, path = "/api/issues/totals", tag = "github", params(TotalsFilter),
    responses((status = 200, body = IssueTotals), Problems),
)]
async fn issue_totals(
    session: Session,
    UrlQuery(filter): UrlQuery<TotalsFilter>,
) -> ApiResult<Json<IssueTotals>> {
    let with_assignments = filter.with_assignments.unwrap_or_default();
    let totals = data::totals(&mut *session.begin().await?, with_assignments).await?;
    Ok(Json(totals))
}

/// Get a turn's texts
///
/// For approvers, and for members who may read prompts. Returns 404 if the task is no turn of an
/// issue.
#[utoipa::path(
    get, path = "/api/tasks/{id}/issue/texts", tag = "github", params(("id" = Uuid, Path)),
    responses((status = 200, body = TurnTexts), Problems),
)]
async fn turn_texts(session: Session, Id(id): Id) -> ApiResult<Json<TurnTexts>> {
    let found = data::texts(&mut *session.begin().await?, id).await?;
    let missing = || ApiError::not_found("the task has no issue");
    found.map(Json).ok_or_else(missing)
}
