//! Checks a token's validity period, audience and issuer (RFC 7519, 4.1).

use std::time::{SystemTime, UNIX_EPOCH};

use serde_json::{Map, Value};

use super::error::{AuthError, AuthResult};

/// The audience of all user and agent tokens, the same as in Supabase.
pub const AUDIENCE: &str = "authenticated";

/// How far ahead another machine's clock may be, in seconds.
const NOT_BEFORE_LEEWAY: f64 = 30.0;

/// Checks `exp`, `nbf`, `aud` and `iss` at the Unix time `now`. jsonwebtoken cannot do this: the
/// workspace builds serde_json with arbitrary precision (for money), which makes it treat every
/// number as malformed.
///
/// # Errors
/// `Refused` when a claim is wrong, has the wrong type, or is missing (`nbf` is optional).
pub fn check(claims: &Map<String, Value>, issuers: &[String], now: f64) -> AuthResult<()> {
    match seconds(claims, "exp") {
        Some(expires_at) if expires_at > now => {}
        Some(_) => return Err(AuthError::refused("the token has expired")),
        None => return Err(AuthError::refused("the token has no expiry")),
    }
    if claims.contains_key("nbf") {
        let begins_at = seconds(claims, "nbf");
        if begins_at.is_none_or(|at| at > now + NOT_BEFORE_LEEWAY) {
            return Err(AuthError::refused("the token is not valid yet"));
        }
    }
    if !is_for_us(claims.get("aud")) {
        return Err(AuthError::refused("the token is for another audience"));
    }
    let issuer = text(claims, "iss");
    if !issuer.is_some_and(|issuer| issuers.iter().any(|known| known == issuer)) {
        return Err(AuthError::refused("the token is from another issuer"));
    }
    Ok(())
}

/// Whether `aud` includes [`AUDIENCE`]. RFC 7519 allows a single audience or an array.
fn is_for_us(audience: Option<&Value>) -> bool {
    match audience {
        Some(Value::String(one)) => one == AUDIENCE,
        Some(Value::Array(several)) => several.iter().any(|one| one == AUDIENCE),
        _ => false,
    }
}

/// Returns a string claim.
pub fn text<'a>(claims: &'a Map<String, Value>, name: &str) -> Option<&'a str> {
    claims.get(name)?.as_str()
}

/// Returns a time claim in Unix seconds, which may have a fraction (NumericDate).
fn seconds(claims: &Map<String, Value>, name: &str) -> Option<f64> {
    claims.get(name)?.as_f64()
}

/// The current Unix time in seconds.
pub fn now() -> f64 {
    SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .map_or(0.0, |since| since.as_secs_f64())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const NOW: f64 = 1_000_000.0;

    fn check_with(name: &str, value: Option<Value>) -> AuthResult<()> {
        let claims = json!({"exp": 1_000_001, "aud": "authenticated", "iss": "devart"});
        let mut claims = claims.as_object().expect("an object").clone();
        claims.remove(name);
        claims.extend(value.map(|value| (name.to_owned(), value)));
        check(&claims, &["devart".to_owned(), "other".to_owned()], NOW)
    }

    fn number(text: &str) -> Value {
        serde_json::from_str(text).expect("a number")
    }

    #[test]
    fn a_wrong_claim_is_refused() {
        for (name, value) in [
            ("exp", Some(json!(1_000_000))),
            ("exp", Some(json!(-1))),
            ("exp", Some(json!("2000000"))),
            ("exp", Some(number("1e999"))),
            ("exp", Some(Value::Null)),
            ("exp", None),
            ("nbf", Some(json!(1_000_031))),
            ("nbf", Some(json!("soon"))),
            ("nbf", Some(number("1e999"))),
            ("nbf", Some(Value::Null)),
            ("aud", Some(json!("somebody else"))),
            ("aud", Some(json!(["x"]))),
            ("aud", Some(Value::Null)),
            ("aud", None),
            ("iss", Some(json!("evil"))),
            ("iss", Some(json!(["devart"]))),
            ("iss", None),
        ] {
            let refused = check_with(name, value.clone());
            assert!(
                matches!(refused, Err(AuthError::Refused(_))),
                "{name}={value:?}"
            );
        }
    }

    #[test]
    fn claims_allowed_by_the_rfc_are_accepted() {
        for (name, value) in [
            ("exp", Some(number("1000000.5"))),
            ("exp", Some(json!(u64::MAX))),
            ("nbf", Some(json!(1_000_020))),
            ("nbf", None),
            ("aud", Some(json!(["x", "authenticated"]))),
            ("iss", Some(json!("other"))),
        ] {
            assert!(check_with(name, value.clone()).is_ok(), "{name}={value:?}");
        }
    }
}
