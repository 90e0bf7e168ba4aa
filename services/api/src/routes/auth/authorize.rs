//! Leaving for GitHub or the identity provider to sign in.

use axum::extract::{Extension, State};
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use devart_kit::secret::Secret;
use serde::Deserialize;
use utoipa::IntoParams;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::{checked_challenge, refused};
use crate::data::auth::github::{self, Trip};
use crate::error::{ApiError, ApiResult};
use crate::http::url::UrlQuery;
use crate::intake::client_address::ClientAddress;
use crate::openapi::Problems;
use crate::state::AppState;

/// As long as the database waits for somebody to come back, in seconds.
const LONGEST_TRIP: u32 = 600;

pub const GITHUB: &str = "github";
pub const OIDC: &str = "oidc";

/// What a browser leaves with.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct AuthorizeQuery {
    /// `github` or `oidc`.
    provider: String,
    redirect_to: Option<String>,
    /// PKCE. Needed.
    code_challenge: Option<String>,
    /// `s256`.
    code_challenge_method: Option<String>,
}

pub fn router() -> OpenApiRouter<AppState> {
    OpenApiRouter::new().routes(routes!(authorize))
}

/// Log in with GitHub or OpenID Connect
///
/// For browsers. Comes back to the page with `code`, for the grant `pkce`.
#[utoipa::path(
    get, path = "/auth/v1/authorize", tag = "sessions", params(AuthorizeQuery), security(()),
    responses((status = 302, description = "To the provider"), Problems),
)]
async fn authorize(
    State(state): State<AppState>,
    Extension(ClientAddress(from)): Extension<ClientAddress>,
    UrlQuery(query): UrlQuery<AuthorizeQuery>,
) -> ApiResult<Response> {
    let issuer = state.issuer()?;
    state.limits.count_login_step(from)?;
    let (state_of_trip, browser) = (Secret::random(), Secret::random());
    let page = match (query.provider.as_str(), &issuer.github, &issuer.oidc) {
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

/// One for each trip, so that two tabs do not take each other's. With the provider's name, so
/// that a trip to one provider cannot end at the other's callback.
fn cookie_name(provider: &str, state: &Secret) -> String {
    format!("devart-{provider}-{}", &state.text()[..8])
}

/// Comes with the browser from the provider's page, and from nobody's script.
fn cookie(provider: &str, state: &Secret, value: &str, is_secure: bool) -> String {
    let secure = if is_secure { "; Secure" } else { "" };
    let name = cookie_name(provider, state);
    format!("{name}={value}; Path=/; Max-Age={LONGEST_TRIP}; HttpOnly; SameSite=Lax{secure}")
}

/// What the browser that left keeps; none for another one.
pub fn browser_of(headers: &HeaderMap, provider: &str, state: &Secret) -> Option<Secret> {
    let name = cookie_name(provider, state);
    let cookies = headers.get_all(header::COOKIE).iter();
    let mut cookies = cookies
        .filter_map(|value| value.to_str().ok())
        .flat_map(|value| value.split(';'));
    cookies.find_map(|cookie| {
        let (its_name, value) = cookie.trim().split_once('=')?;
        Secret::parse(value).filter(|_| its_name == name)
    })
}

/// Takes the cookie away.
pub fn forget(provider: &str, state: &Secret) -> Option<HeaderValue> {
    let gone = format!(
        "{}=; Path=/; Max-Age=0; HttpOnly; SameSite=Lax",
        cookie_name(provider, state)
    );
    HeaderValue::from_str(&gone).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_browser_is_known_by_the_cookie_of_its_trip() {
        let (state, browser) = (Secret::random(), Secret::random());
        let set = cookie(GITHUB, &state, &browser.text(), true);
        assert!(
            set.contains("HttpOnly") && set.ends_with("; Secure"),
            "{set}"
        );
        let sent = set.split(';').next().expect("a cookie");
        let mut headers = HeaderMap::new();
        let cookies = HeaderValue::from_str(&format!("a=b; {sent}")).expect("a header");
        headers.insert(header::COOKIE, cookies);
        assert!(browser_of(&headers, GITHUB, &state) == Some(browser));
        assert!(browser_of(&headers, OIDC, &state).is_none());
        assert!(browser_of(&headers, GITHUB, &Secret::random()).is_none());
    }
}
