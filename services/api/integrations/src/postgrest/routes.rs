//! Tables and functions for Supabase clients. PostgREST describes them in its own OpenAPI document.

use axum::extract::{Request, State};
use axum::response::Response;
use axum::routing::any;
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

pub fn router() -> OpenApiRouter<AppState> {
    OpenApiRouter::new()
        .route("/rest/v1/", any(forward))
        .route("/rest/v1/{*path}", any(forward))
}

async fn forward(State(state): State<AppState>, request: Request) -> ApiResult<Response> {
    let outcome = match &state.postgrest {
        Some(postgrest) => postgrest.forward(request, &state.console.base_path).await,
        None => Err(ApiError::not_found(
            "PostgREST is not configured: API_POSTGREST_URL is not set",
        )),
    };
    // Supabase clients show the member `message`.
    outcome.map_err(|error| {
        let message = error.detail().to_owned();
        error.with("message", message)
    })
}
