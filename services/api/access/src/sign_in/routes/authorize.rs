//! Redirects to GitHub or the identity provider to sign in.

use std::sync::Arc;

use axum::extract::{Extension, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::http::url::UrlQuery;
use devart_api_base::intake::client_address::ClientAddress;
use devart_api_base::issuer::callback::{checked_challenge, refused};
use devart_api_base::issuer::cookies::{GITHUB, OIDC, cookie};
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use devart_kit::secret::Secret;
use serde::Deserialize;
use utoipa::IntoParams;
use utoipa_axum::router::OpenApiRouter;

use crate::sign_in::data::github::{self, Trip};
use crate::sign_in::providers::IdentityProviders;

/// The parameters that start a sign-in with an external provider.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct AuthorizeQuery {
    /// `github` or `oidc`.
    provider: String,
    redirect_to: Option<String>,
    /// The PKCE code challenge. Required.
    code_challenge: Option<String>,
    /// `s256`.
    code_challenge_method: Option<String>,
}

pub fn router() -> OpenApiRouter<AppState> {
    routes![authorize]
}

/// Log in with GitHub or OpenID Connect
///
/// For browsers. Redirects back to the page with `code`, for the grant `pkce`.
#[utoipa::path(
    get, path = "/auth/v1/authorize", tag = "sessions", params(AuthorizeQuery), security(()),
    responses((status = 302, description = "To the provider"), Problems),
)]
async fn authorize(
    State(state): State<AppState>,
    Extension(providers): Extension<Arc<IdentityProviders>>,
    Extension(ClientAddress(from)): Extension<ClientAddress>,
    UrlQuery(query): UrlQuery<AuthorizeQuery>,
) -> ApiResult<Response> {
    let issuer = state.issuer()?;
    state.limits.count_login_step(from)?;
    let (state_of_trip, browser) = (Secret::random(), Secret::random());
    let page = match (query.provider.as_str(), &providers.github, &providers.oidc) {
        (GITHUB, Some(github), _) => Ok(github.page(&state_of_trip, &browser)),
        (OIDC, _, Some(oidc)) => oidc.page(&state_of_trip, &browser).await,
        _ => return Err(ApiError::sign_in("provider_disabled")),
    };
    let is_s256 = |method: &String| method.eq_ignore_ascii_case("s256");
    let challenge = query.code_challenge.filter(|_| {
        let method = query.code_challenge_method.as_ref();
        method.is_some_and(is_s256)
    });
    let challenge = checked_challenge(challenge)?;
    let place = issuer.redirects.choose(query.redirect_to.as_deref());
    let trip = Trip {
        redirect_to: place.to_string(),
        code_challenge: challenge.ok_or_else(|| ApiError::sign_in("validation_failed"))?,
    };
    let page = match page {
        Ok(page) => page.to_string(),
        Err(error) => {
            let back = [(header::LOCATION, refused(place, &error).to_string())];
            return Ok((StatusCode::FOUND, back).into_response());
        }
    };
    github::leave(&state.pools.people, &state_of_trip, &browser, &trip).await?;
    let is_secure = issuer.public_url.scheme() == "https";
    let cookie = cookie(&query.provider, &state_of_trip, &browser.text(), is_secure);
    let headers = [(header::LOCATION, page), (header::SET_COOKIE, cookie)];
    Ok((StatusCode::FOUND, headers).into_response())
}
