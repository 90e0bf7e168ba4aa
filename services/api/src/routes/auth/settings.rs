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
    let issuer = state.issuer()?;
    Ok(Json(SignInSettings {
        external: Providers {
            email: accounts::passwords_are_on(&state.pools.people).await?,
            github: issuer.github.is_some(),
            oidc: issuer.oidc.is_some(),
        },
        oidc_name: issuer.oidc.as_ref().map(|it| it.name.clone()),
        disable_signup: !accounts::sign_up_is_open(&state.pools.people).await?,
        mailer_autoconfirm: false,
    }))
}
