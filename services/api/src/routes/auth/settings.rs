//! What a login page has to offer.

use axum::Json;
use axum::extract::State;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::data::auth::accounts;
use crate::error::ApiResult;
use crate::model::session::{Providers, SignInSettings};
use crate::openapi::Problems;
use crate::state::AppState;

pub fn router() -> OpenApiRouter<AppState> {
    OpenApiRouter::new().routes(routes!(settings))
}

/// List sign-in methods
#[utoipa::path(
    get, path = "/auth/v1/settings", tag = "sessions", security(()),
    responses((status = 200, body = SignInSettings), Problems),
)]
async fn settings(State(state): State<AppState>) -> ApiResult<Json<SignInSettings>> {
    let github = state.issuer()?.github.is_some();
    Ok(Json(SignInSettings {
        external: Providers {
            email: true,
            github,
        },
        disable_signup: !accounts::sign_up_is_open(&state.pools.people).await?,
        mailer_autoconfirm: false,
    }))
}
