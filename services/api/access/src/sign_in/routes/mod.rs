//! The embedded issuer's endpoints, which are compatible with the clients of Supabase Auth. With
//! SUPABASE_URL, they all return a 404 that refers to it.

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

use std::sync::Arc;

use axum::Extension;
use axum::middleware::from_fn;
use axum::routing::any;
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::state::AppState;
use devart_kit::auth::SESSION_LIFETIME;
use devart_kit::secret::Secret;
use secrecy::{ExposeSecret, SecretString};
use serde_json::{Map, json};
use utoipa_axum::router::OpenApiRouter;

use super::data::accounts;
use super::data::sessions::Session;
use super::model::SessionAnswer;
use super::providers::IdentityProviders;

pub fn router(providers: IdentityProviders) -> OpenApiRouter<AppState> {
    let with_providers = authorize::router()
        .merge(callback::router())
        .merge(settings::router())
        .layer(Extension(Arc::new(providers)));
    OpenApiRouter::new()
        .merge(token::router())
        .merge(user::router())
        .merge(logout::router())
        .merge(recover::router())
        .merge(verify::router())
        .merge(signup::router())
        .merge(device::router())
        .merge(with_providers)
        .merge(account_page::router())
        .layer(from_fn(supabase_refusals::speak_as_supabase))
}

/// The router that replaces these endpoints when Supabase Auth issues the sessions.
pub fn elsewhere() -> OpenApiRouter<AppState> {
    OpenApiRouter::new()
        .route("/auth/v1/{*path}", any(issued_elsewhere))
        .layer(from_fn(supabase_refusals::speak_as_supabase))
}

async fn issued_elsewhere() -> ApiError {
    ApiError::issued_elsewhere()
}

/// Builds the response for a session, with a new access token.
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

/// Returns a required member, or 422 if it is missing.
fn required<T>(value: Option<T>, name: &str) -> ApiResult<T> {
    value.ok_or_else(|| ApiError::invalid(name, format!("{name} must be given")))
}

/// Parses a secret from a client. If it is malformed, returns the error whose code is in `unknown`.
fn presented(text: &SecretString, unknown: &str) -> ApiResult<Secret> {
    Secret::parse(text.expose_secret()).ok_or_else(|| ApiError::sign_in(unknown))
}
