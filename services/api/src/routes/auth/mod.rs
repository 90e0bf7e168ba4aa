//! The embedded issuer: signing in where there is no Supabase Auth, in its shape, so that its clients
//! work. With SUPABASE_URL all of it is 404, and says where to go.

mod account_page;
mod authorize;
mod callback;
mod device;
mod logout;
mod recover;
mod settings;
mod signup;
mod supabase_refusals;
mod token;
mod user;
mod verify;

use axum::middleware::from_fn;
use axum::routing::any;
use devart_kit::auth::SESSION_LIFETIME;
use devart_kit::secret::Secret;
use secrecy::{ExposeSecret, SecretString};
use serde_json::{Map, json};
use url::Url;
use utoipa_axum::router::OpenApiRouter;

use crate::data::auth::accounts;
use crate::data::auth::sessions::Session;
use crate::error::{ApiError, ApiResult};
use crate::model::session::SessionAnswer;
use crate::state::AppState;

pub fn router() -> OpenApiRouter<AppState> {
    OpenApiRouter::new()
        .merge(token::router())
        .merge(user::router())
        .merge(logout::router())
        .merge(recover::router())
        .merge(verify::router())
        .merge(signup::router())
        .merge(authorize::router())
        .merge(device::router())
        .merge(callback::router())
        .merge(settings::router())
        .merge(account_page::router())
        .layer(from_fn(supabase_refusals::speak_as_supabase))
}

/// What is served in place of it where Supabase Auth issues the sessions.
pub fn elsewhere() -> OpenApiRouter<AppState> {
    OpenApiRouter::new()
        .route("/auth/v1/{*path}", any(issued_elsewhere))
        .layer(from_fn(supabase_refusals::speak_as_supabase))
}

async fn issued_elsewhere() -> ApiError {
    ApiError::issued_elsewhere()
}

/// What a client is given for a session.
fn answer(state: &AppState, session: Session, refresh: &Secret) -> ApiResult<SessionAnswer> {
    let method = json!([{"method": session.method, "timestamp": session.signed_in_at}]);
    let claims = [
        ("session_id", json!(session.session_id)),
        ("email", json!(session.user.email)),
        ("phone", json!(session.user.phone)),
        ("app_metadata", session.user.app_metadata.clone()),
        ("user_metadata", session.user.user_metadata.clone()),
        ("is_anonymous", json!(false)),
        ("aal", json!("aal1")),
        ("amr", method),
    ];
    let claims = claims.map(|(name, value)| (name.to_owned(), value));
    let claims = Map::from_iter(claims);
    let (access_token, expires_at) = state.tokens.issue_for_person(session.user.id, claims)?;
    Ok(SessionAnswer {
        access_token,
        token_type: "bearer",
        expires_in: SESSION_LIFETIME.as_secs() as i64,
        expires_at,
        refresh_token: refresh.text(),
        user: session.user,
    })
}

/// Refuses a request for an email whose link the database would not accept.
async fn require_passwords(state: &AppState) -> ApiResult<()> {
    match accounts::passwords_are_on(&state.pools.people).await? {
        true => Ok(()),
        false => Err(ApiError::sign_in("email_provider_disabled")),
    }
}

/// A member that this request cannot do without.
fn required<T>(value: Option<T>, name: &str) -> ApiResult<T> {
    value.ok_or_else(|| ApiError::invalid(name, format!("{name} must be given")))
}

/// A secret that somebody presents.
fn presented(text: &SecretString, unknown: &str) -> ApiResult<Secret> {
    Secret::parse(text.expose_secret()).ok_or_else(|| ApiError::sign_in(unknown))
}

/// A challenge of PKCE, whose method is always s256.
fn checked_challenge(challenge: Option<String>) -> ApiResult<Option<String>> {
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

/// A place with more in its query, which stays as it is.
fn with_query(mut place: Url, pairs: &[(&str, &str)]) -> Url {
    place.query_pairs_mut().extend_pairs(pairs);
    place
}

/// The place to which a browser brings a refusal: in its query and behind #, where clients look.
fn refused(place: Url, error: &ApiError) -> Url {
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
    fn a_challenge_that_no_client_makes_is_refused() {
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
    fn a_refusal_comes_to_the_page_with_its_own_query() {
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
