//! One change in many repositories.

use axum::Json;
use devart_api_base::auth::Session;
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::http::url::Id;
use devart_api_base::intake::body::JsonBody;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{Campaign, RepositoryMatches, RepositorySelection};

pub fn router() -> OpenApiRouter<AppState> {
    routes![campaign, match_repositories]
}

/// Get a campaign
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
