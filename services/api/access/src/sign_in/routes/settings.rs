//! The sign-in methods that a login page should offer.

use std::sync::Arc;

use axum::Json;
use axum::extract::{Extension, State};
use devart_api_base::error::ApiResult;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use crate::sign_in::data::accounts;
use crate::sign_in::model::{Providers, SignInSettings};
use crate::sign_in::providers::IdentityProviders;

pub fn router() -> OpenApiRouter<AppState> {
    routes![settings]
}

/// List sign-in methods
#[utoipa::path(
    get, path = "/auth/v1/settings", tag = "sessions", security(()),
    responses((status = 200, body = SignInSettings), Problems),
)]
async fn settings(
    State(state): State<AppState>,
    Extension(providers): Extension<Arc<IdentityProviders>>,
) -> ApiResult<Json<SignInSettings>> {
    Ok(Json(SignInSettings {
        external: Providers {
            email: accounts::passwords_are_on(&state.pools.people).await?,
            github: providers.github.is_some(),
            oidc: providers.oidc.is_some(),
        },
        oidc_name: providers.oidc.as_ref().map(|it| it.name.clone()),
        disable_signup: !accounts::sign_up_is_open(&state.pools.people).await?,
        mailer_autoconfirm: false,
    }))
}
