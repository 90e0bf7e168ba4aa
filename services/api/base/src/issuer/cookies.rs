//! The cookie that ties a sign-in with an identity provider to one browser.

use axum::http::{HeaderMap, HeaderValue, header};
use devart_kit::secret::Secret;

/// As long as the database waits for somebody to come back, in seconds.
const LONGEST_TRIP: u32 = 600;

pub const GITHUB: &str = "github";
pub const OIDC: &str = "oidc";

/// One for each trip, so that two tabs do not take each other's. With the provider's name, so
/// that a trip to one provider cannot end at the other's callback.
fn cookie_name(provider: &str, state: &Secret) -> String {
    format!("devart-{provider}-{}", &state.text()[..8])
}

/// Comes with the browser from the provider's page, and from nobody's script.
pub fn cookie(provider: &str, state: &Secret, value: &str, is_secure: bool) -> String {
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
