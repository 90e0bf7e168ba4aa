//! PKCE challenges, and the URLs to which a browser returns from a sign-in.

use url::Url;

use crate::error::{ApiError, ApiResult};

/// Validates a PKCE challenge. The method is always s256.
pub fn checked_challenge(challenge: Option<String>) -> ApiResult<Option<String>> {
    let is_proper = |text: &String| {
        let mut letters = text.bytes();
        (43..=128).contains(&text.len())
            && letters.all(|it| it.is_ascii_alphanumeric() || b"-._~".contains(&it))
    };
    match challenge {
        Some(challenge) if !is_proper(&challenge) => Err(ApiError::sign_in("validation_failed")),
        challenge => Ok(challenge),
    }
}

/// Appends parameters to a URL, keeping its existing query.
pub fn with_query(mut place: Url, pairs: &[(&str, &str)]) -> Url {
    place.query_pairs_mut().extend_pairs(pairs);
    place
}

/// Adds an error to a redirect URL, in both the query and the fragment, because clients read
/// either.
pub fn refused(place: Url, error: &ApiError) -> Url {
    let document = error.document();
    let text = |member: &str| document[member].as_str().unwrap_or_default();
    let pairs = [
        ("error", "access_denied"),
        ("error_code", text("code")),
        ("error_description", text("detail")),
    ];
    let mut place = with_query(place, &pairs);
    let fragment = url::form_urlencoded::Serializer::new(String::new())
        .extend_pairs(pairs)
        .finish();
    place.set_fragment(Some(&fragment));
    place
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn malformed_challenge_is_refused() {
        let refused = |text: String| checked_challenge(Some(text)).is_err();
        assert!(!refused("a".repeat(43)));
        for text in [
            "a".repeat(42),
            "a".repeat(129),
            "ä".repeat(30),
            " ".repeat(43),
        ] {
            assert!(refused(text));
        }
        assert_eq!(checked_challenge(None), Ok(None));
    }

    #[test]
    fn error_redirect_keeps_the_pages_query() {
        let place = Url::parse("https://example.org/login?next=%2Fa%20b").expect("an address");
        let place = refused(place, &ApiError::sign_in("otp_expired")).to_string();
        assert!(place.starts_with("https://example.org/login?next=%2Fa%20b&error=access_denied"));
        assert_eq!(
            place.matches("error_code=otp_expired").count(),
            2,
            "{place}"
        );
    }
}
