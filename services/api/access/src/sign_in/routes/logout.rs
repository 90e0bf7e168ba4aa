//! Ending sessions.

use axum::extract::State;
use axum::http::StatusCode;
use devart_api_base::error::ApiResult;
use devart_api_base::http::url::UrlQuery;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use crate::sign_in::data::sessions;
use crate::sign_in::model::SignOutQuery;
use crate::sign_in::signed_in::SignedIn;

pub fn router() -> OpenApiRouter<AppState> {
    routes![logout]
}

/// Log out
///
/// Access tokens of a session that has ended are refused at once.
#[utoipa::path(
    post, path = "/auth/v1/logout", tag = "sessions", params(SignOutQuery),
    responses((status = 204, description = "The sessions have ended"), Problems),
)]
async fn logout(
    State(state): State<AppState>,
    UrlQuery(query): UrlQuery<SignOutQuery>,
    who: SignedIn,
) -> ApiResult<StatusCode> {
    let scope = query.scope.name();
    sessions::end(&state.pools.people, who.user.id, who.session_id, scope).await?;
    Ok(StatusCode::NO_CONTENT)
}
