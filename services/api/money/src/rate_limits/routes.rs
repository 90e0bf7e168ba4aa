//! Rate limits of the gateway.

use axum::Json;
use axum::response::Response;
use devart_api_base::auth::Session;
use devart_api_base::error::ApiResult;
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{NewRateLimit, RateLimits};

pub fn router() -> OpenApiRouter<AppState> {
    routes![list_rate_limits, set_rate_limit]
}

/// List rate limits and their usage
///
/// Deployments and tool servers are listed even without a limit.
#[utoipa::path(
    get, path = "/api/rate-limits", tag = "models",
    responses((status = 200, body = RateLimits), Problems),
)]
async fn list_rate_limits(session: Session) -> ApiResult<Json<RateLimits>> {
    let items = data::list(&mut *session.begin().await?).await?;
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
            data::set(db, &limit).await?;
            Ok(Reply::no_content())
        })
        .await
}
