//! The cookie that ties a sign-in with an identity provider to one browser.

use axum::http::{HeaderMap, HeaderValue, header};
use devart_kit::secret::Secret;

/// The cookie's lifetime in seconds. The database waits equally long for the user to return.
const LONGEST_TRIP: u32 = 600;

pub const GITHUB: &str = "github";
pub const OIDC: &str = "oidc";

/// Each sign-in has its own cookie, so that two tabs do not interfere. The name includes the
/// provider, so that a sign-in with one provider cannot finish at the other's callback.
fn cookie_name(provider: &str, state: &Secret) -> String {
    format!("devart-{provider}-{}", &state.text()[..8])
}

/// Builds the cookie. It is sent on the redirect from the provider, but not on cross-site requests
/// from scripts.
pub fn cookie(provider: &str, state: &Secret, value: &str, is_secure: bool) -> String {
    let secure = if is_secure { "; Secure" } else { "" };
    let name = cookie_name(provider, state);
    format!("{name}={value}; Path=/; Max-Age={LONGEST_TRIP}; HttpOnly; SameSite=Lax{secure}")
}

/// Returns the secret in this sign-in's cookie, or `None` if another browser started the sign-in.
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

/// Returns a Set-Cookie value that deletes the cookie.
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
    fn browser_cookie_is_bound_to_its_provider_and_state() {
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
