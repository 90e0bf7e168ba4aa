//! Looking up the short ids that the console displays.

use axum::Json;
use axum::extract::State;
use devart_api_base::auth::Session;
use devart_api_base::error::ApiResult;
use devart_api_base::http::url::Key;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::ShortIdMatches;

pub fn router() -> OpenApiRouter<AppState> {
    routes![find]
}

/// Look up a short id
///
/// Finds tasks, runs, approvals, agents, services, sandboxes and documents by the last 8 characters
/// of their id. Not for agents.
#[utoipa::path(
    get, path = "/api/ids/{short_id}", tag = "tasks",
    params(("short_id" = String, Path, example = "9f3a61c2")),
    responses((status = 200, body = ShortIdMatches), Problems),
)]
async fn find(
    State(state): State<AppState>,
    session: Session,
    Key(short_id): Key,
) -> ApiResult<Json<ShortIdMatches>> {
    let (_turn, mut db) = session.begin_search(&state).await?;
    let items = data::find(&mut db, &short_id).await?;
    Ok(Json(ShortIdMatches { items }))
}
