//! The callbacks from GitHub and the identity provider.

use std::net::IpAddr;
use std::sync::Arc;

use axum::extract::{Extension, State};
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::http::url::UrlQuery;
use devart_api_base::intake::client_address::ClientAddress;
use devart_api_base::issuer::callback::{refused, with_query};
use devart_api_base::issuer::cookies::{GITHUB, OIDC, browser_of, forget};
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use devart_kit::secret::Secret;
use serde::Deserialize;
use url::Url;
use utoipa::IntoParams;
use utoipa_axum::router::OpenApiRouter;

use crate::sign_in::data::github::{self, Trip};
use crate::sign_in::data::oidc;
use crate::sign_in::providers::IdentityProviders;

/// The provider's response. It has no code if the user declined.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct CallbackQuery {
    code: Option<String>,
    state: Option<String>,
    error: Option<String>,
    error_description: Option<String>,
}

pub fn router() -> OpenApiRouter<AppState> {
    routes![callback, oidc_callback]
}

/// GitHub OAuth callback
///
/// Redirects the browser to the page that started the sign-in, with `code` or `error`.
#[utoipa::path(
    get, path = "/auth/v1/callback", tag = "sessions", params(CallbackQuery), security(()),
    responses((status = 302, description = "To the page"), Problems),
)]
async fn callback(
    State(state): State<AppState>,
    Extension(providers): Extension<Arc<IdentityProviders>>,
    Extension(ClientAddress(from)): Extension<ClientAddress>,
    UrlQuery(query): UrlQuery<CallbackQuery>,
    headers: HeaderMap,
) -> ApiResult<Response> {
    come_back(&state, &providers, GITHUB, from, query, &headers).await
}

/// OpenID Connect callback
///
/// Redirects the browser to the page that started the sign-in, with `code` or `error`.
#[utoipa::path(
    get, path = "/auth/v1/oidc/callback", tag = "sessions", params(CallbackQuery), security(()),
    responses((status = 302, description = "To the page"), Problems),
)]
async fn oidc_callback(
    State(state): State<AppState>,
    Extension(providers): Extension<Arc<IdentityProviders>>,
    Extension(ClientAddress(from)): Extension<ClientAddress>,
    UrlQuery(query): UrlQuery<CallbackQuery>,
    headers: HeaderMap,
) -> ApiResult<Response> {
    come_back(&state, &providers, OIDC, from, query, &headers).await
}

async fn come_back(
    state: &AppState,
    providers: &IdentityProviders,
    provider: &str,
    from: IpAddr,
    query: CallbackQuery,
    headers: &HeaderMap,
) -> ApiResult<Response> {
    let issuer = state.issuer()?;
    state.limits.count_login_step(from)?;
    let trip_state = query.state.as_deref().and_then(Secret::parse);
    let browser = trip_state
        .as_ref()
        .and_then(|it| browser_of(headers, provider, it));
    let trip = match (&trip_state, &browser) {
        (Some(state_of_trip), Some(browser)) => {
            github::come_back(&state.pools.people, state_of_trip, browser).await?
        }
        _ => None,
    };
    let (place, outcome) = match (trip, browser) {
        (Some(trip), Some(browser)) => {
            let place = issuer.redirects.choose(Some(&trip.redirect_to));
            let outcome = match provider {
                OIDC => sign_in_by_oidc(state, providers, &trip, query, &browser).await,
                _ => sign_in_by_github(state, providers, &trip, query.code, &browser).await,
            };
            (place, outcome)
        }
        _ => {
            let error = ApiError::sign_in("bad_oauth_state");
            (issuer.redirects.choose(None), Err(error))
        }
    };
    let place = match outcome {
        Ok(code) => with_query(place, &[("code", &code.text())]),
        Err(error) => refused(place, &error),
    };
    Ok(redirect(&place, provider, trip_state.as_ref()))
}

/// Completes a GitHub sign-in, and returns the code that the page exchanges for a session.
async fn sign_in_by_github(
    state: &AppState,
    providers: &IdentityProviders,
    trip: &Trip,
    code: Option<String>,
    browser: &Secret,
) -> ApiResult<Secret> {
    let unknown = || ApiError::sign_in("bad_oauth_callback");
    let github = providers.github.as_ref().ok_or_else(unknown)?;
    let visitor = github.visitor(&code.ok_or_else(unknown)?, browser).await;
    let visitor = visitor.map_err(|error| {
        tracing::warn!(%error, "a GitHub sign-in failed: {error}");
        unknown().with_network_advice("GitHub", &error)
    })?;
    let code = Secret::random();
    github::sign_in(&state.pools.people, &visitor, &code, &trip.code_challenge).await?;
    Ok(code)
}

async fn sign_in_by_oidc(
    state: &AppState,
    providers: &IdentityProviders,
    trip: &Trip,
    query: CallbackQuery,
    browser: &Secret,
) -> ApiResult<Secret> {
    let provider = providers.oidc.as_ref();
    let provider = provider.ok_or_else(|| ApiError::sign_in("provider_disabled"))?;
    let Some(code) = query.code else {
        let reason = query.error_description.or(query.error);
        let reason = reason.as_deref().unwrap_or("no reason given");
        let text = format!("The identity provider refused the sign-in: {reason:.200}");
        return Err(ApiError::new(
            StatusCode::FORBIDDEN,
            "bad_oauth_callback",
            text,
        ));
    };
    let user = provider.user(code, browser).await?;
    if user.groups.is_none() {
        tracing::warn!(
            subject = user.subject.as_str(),
            "the identity provider did not list a user's groups, so their roles are unchanged"
        );
    }
    oidc::sign_in(&state.pools.people, &user, &trip.code_challenge).await
}

fn redirect(place: &Url, provider: &str, trip_state: Option<&Secret>) -> Response {
    let location = [(header::LOCATION, place.as_str())];
    let mut response = (StatusCode::FOUND, location).into_response();
    if let Some(cookie) = trip_state.and_then(|it| forget(provider, it)) {
        response.headers_mut().insert(header::SET_COOKIE, cookie);
    }
    response
}
