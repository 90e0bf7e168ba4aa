//! One change in many repositories.

use axum::Json;
use devart_api_base::auth::Session;
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::http::url::{Id, Name, UrlQuery};
use devart_api_base::intake::body::JsonBody;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use devart_api_types::campaign::Campaign;
use utoipa_axum::router::OpenApiRouter;

use super::changes::{ChangeFilter, ChangeGroups};
use super::data;
use super::model::{
    CampaignList, RepositoryMatches, RepositorySelection, RowLimit, WaitingPullRequests,
};

pub fn router() -> OpenApiRouter<AppState> {
    routes![
        list_campaigns,
        campaign_status,
        campaign_changes,
        campaign,
        waiting_pull_requests,
        match_repositories
    ]
}

/// List campaigns
#[utoipa::path(
    get, path = "/api/campaigns", tag = "workflows", params(RowLimit),
    responses((status = 200, body = CampaignList), Problems),
)]
async fn list_campaigns(
    session: Session,
    UrlQuery(limit): UrlQuery<RowLimit>,
) -> ApiResult<Json<CampaignList>> {
    Ok(Json(
        data::list(&mut *session.begin().await?, &limit).await?,
    ))
}

/// Get a campaign by name
///
/// Covers all runs of the workflow with this name. Where several have the same work, the row is the
/// assignment that holds it, or else the newest that was not skipped.
#[utoipa::path(
    get, path = "/api/campaigns/{name}", tag = "workflows", params(("name" = String, Path)),
    responses((status = 200, body = Campaign), Problems),
)]
async fn campaign_status(session: Session, Name(name): Name) -> ApiResult<Json<Campaign>> {
    Ok(Json(
        data::named(&mut *session.begin().await?, &name).await?,
    ))
}

/// List a campaign's changes
///
/// Groups the diffs that wait for approval, or that a dry run has kept. To decide about a group, vote
/// on each member's approval. An assignment's id can stand in place of the name.
#[utoipa::path(
    get, path = "/api/campaigns/{name}/changes", tag = "workflows",
    params(("name" = String, Path), ChangeFilter),
    responses((status = 200, body = ChangeGroups), Problems),
)]
async fn campaign_changes(
    session: Session,
    Name(name): Name,
    UrlQuery(filter): UrlQuery<ChangeFilter>,
) -> ApiResult<Json<ChangeGroups>> {
    let found = data::changes(&mut *session.begin().await?, &name, &filter).await?;
    Ok(Json(found))
}

/// List waiting pull requests
///
/// The open pull requests of assignments, with what each waits for and since when.
#[utoipa::path(
    get, path = "/api/assignments/waiting", tag = "github", params(RowLimit),
    responses((status = 200, body = WaitingPullRequests), Problems),
)]
async fn waiting_pull_requests(
    session: Session,
    UrlQuery(limit): UrlQuery<RowLimit>,
) -> ApiResult<Json<WaitingPullRequests>> {
    let found = data::waiting(&mut *session.begin().await?, &limit).await?;
    Ok(Json(found))
}

/// Get a run's campaign
///
/// Returns one row for each assignment of a run, or 404 if its workflow has no `assign`.
#[utoipa::path(
    get, path = "/api/workflow-runs/{id}/campaign", tag = "workflows", params(("id" = Uuid, Path)),
    responses((status = 200, body = Campaign), Problems),
)]
async fn campaign(session: Session, Id(id): Id) -> ApiResult<Json<Campaign>> {
    let found = data::get(&mut *session.begin().await?, id).await?;
    let missing = || ApiError::not_found("the run is no campaign");
    found.map(Json).ok_or_else(missing)
}

/// Match repositories
///
/// Lists the repositories that a campaign would select, and starts nothing. Returns 409 if the
/// GitHub bridge has not listed any yet.
#[utoipa::path(
    post, path = "/api/repositories/match", tag = "github", request_body = RepositorySelection,
    responses((status = 200, body = RepositoryMatches), Problems),
)]
async fn match_repositories(
    session: Session,
    JsonBody(selection): JsonBody<RepositorySelection>,
) -> ApiResult<Json<RepositoryMatches>> {
    let found = data::matches(&mut *session.begin().await?, &selection).await?;
    Ok(Json(found))
}
