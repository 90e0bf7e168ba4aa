//! Rate limits of the gateway.

use axum::Json;
use axum::response::Response;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::auth::Session;
use crate::data;
use crate::error::ApiResult;
use crate::http::change::Change;
use crate::http::reply::Reply;
use crate::model::rate_limit::{NewRateLimit, RateLimits};
use crate::openapi::Problems;
use crate::state::AppState;

pub fn router() -> OpenApiRouter<AppState> {
    OpenApiRouter::new().routes(routes!(list_rate_limits, set_rate_limit))
}

/// List rate limits and their usage
///
/// Deployments and tool servers are listed even without a limit.
#[utoipa::path(
    get, path = "/api/rate-limits", tag = "models",
    responses((status = 200, body = RateLimits), Problems),
)]
async fn list_rate_limits(session: Session) -> ApiResult<Json<RateLimits>> {
    let items = data::rate_limits::list(&mut *session.begin().await?).await?;
    Ok(Json(RateLimits { items }))
}

/// Set or remove rate limits
///
/// Admins of a project limit its keys and agents. Admins of the installation also limit projects,
/// deployments and tool servers.
#[utoipa::path(
    put, path = "/api/rate-limits", tag = "models", request_body = NewRateLimit,
    responses((status = 204, description = "Saved"), Problems),
)]
async fn set_rate_limit(change: Change<NewRateLimit>) -> ApiResult<Response> {
    change
        .run(async |db, limit| {
            data::rate_limits::set(db, &limit).await?;
            Ok(Reply::no_content())
        })
        .await
}
