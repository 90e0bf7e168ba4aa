//! The public keys that verify this API's tokens.

use axum::Json;
use axum::extract::State;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use super::model::{PublishedKey, PublishedKeys};

pub fn router() -> OpenApiRouter<AppState> {
    routes![published_keys]
}

/// Get the token signing keys
///
/// The JSON Web Key Set that verifies user and agent tokens signed by this API. Empty when tokens
/// are signed with a secret (HS256).
#[utoipa::path(
    get, path = "/auth/v1/.well-known/jwks.json", tag = "sessions", security(()),
    responses((status = 200, body = PublishedKeys), Problems),
)]
async fn published_keys(State(state): State<AppState>) -> Json<PublishedKeys> {
    let keys = state.tokens.published_keys();
    Json(PublishedKeys {
        keys: keys.iter().map(PublishedKey::from).collect(),
    })
}
