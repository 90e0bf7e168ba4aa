//! The identity of a subscriber, as far as row security policies depend on it.

use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use devart_kit::auth::{AuthError, Verifier};
use devart_kit::db::{Caller, Pool, Role};
use serde_json::{Map, Value, json};
use sqlx::Row;

use crate::as_caller;

/// The prefix of a publishable key, which is not a token and grants only the role `anon`.
pub const PUBLISHABLE: &str = "sb_publishable_";

/// Claims that vary between tokens of the same user, and that no policy reads.
const OF_THE_TOKEN: [&str; 7] = ["exp", "iat", "nbf", "jti", "session_id", "amr", "aal"];

/// Returns an agent's project, or null if the agent is not authorized.
const AGENTS_STANDING: &str = "select case when devart.my_agent_id() is null and devart.my_task_id() is null \
     then null else devart.current_project()::text end";

/// The results of the functions that `devart_private.realtime_view` allows in a shared check. Fails
/// when the session has ended.
pub const PEOPLES_STANDING: &str = "select format('%s %s %s %s', devart.current_project(), \
     devart.get_my_role(), devart.installation_role(), devart.reads_all_costs())";

/// An authenticated subscriber. Its channels must rejoin if its project, roles or claims change.
#[derive(Debug)]
pub struct Viewer {
    pub caller: Caller,
    /// The project, and the roles of a user; empty without a token.
    pub app_role: String,
    /// A group key that is equal for viewers with the same project and roles.
    pub by_role: Arc<str>,
    /// A group key that is equal for viewers with the same claims.
    pub by_claims: Arc<str>,
    /// The claims `sub` and `session_id`.
    pub subject: Option<String>,
    pub session: Option<String>,
    /// When the token expires. `None` for an anonymous viewer.
    pub expires_at: Option<SystemTime>,
}

/// Why authentication failed.
#[derive(Debug, thiserror::Error)]
pub enum NotLetIn {
    /// The message is meant for the client.
    #[error("{0}")]
    Refused(String),
    #[error("authentication is temporarily unavailable; try again")]
    Unknown,
}

impl From<AuthError> for NotLetIn {
    fn from(error: AuthError) -> Self {
        match error {
            AuthError::Refused(_) => Self::Refused(error.to_string()),
            _ => Self::Unknown,
        }
    }
}

impl Viewer {
    /// Authenticates a token or a publishable key.
    ///
    /// # Errors
    /// When the token is invalid, or its holder is not authorized.
    pub async fn let_in(
        token: &str,
        project: Option<&str>,
        verifier: &Verifier,
        pool: &Pool,
    ) -> Result<Self, NotLetIn> {
        if token.starts_with(PUBLISHABLE) {
            let caller = Caller::new(Role::Anon, &json!({"role": "anon"}));
            return Ok(Self::new(caller, String::new()));
        }
        let (_, mut caller) = verifier.verify(token).await?;
        if let Some(name) = project {
            caller = caller.in_project(name);
        }
        let app_role = standing(&caller, pool).await?;
        Ok(Self::new(caller, app_role))
    }

    fn new(caller: Caller, app_role: String) -> Self {
        let claims: Map<String, Value> = serde_json::from_str(caller.claims()).unwrap_or_default();
        let text = |name: &str| claims.get(name)?.as_str().map(str::to_owned);
        let expires_at = claims.get("exp").and_then(Value::as_f64);
        let expires_at = expires_at.and_then(|at| Duration::try_from_secs_f64(at).ok());
        let (subject, session) = (text("sub"), text("session_id"));
        let mut own = claims;
        own.retain(|name, _| !OF_THE_TOKEN.contains(&name.as_str()));
        Self {
            by_role: format!("{} {app_role}", caller.role()).into(),
            by_claims: format!("{} {}", caller.role(), Value::Object(own)).into(),
            app_role,
            caller,
            subject,
            session,
            // An expiry too distant to represent is treated as none.
            expires_at: expires_at.and_then(|since| UNIX_EPOCH.checked_add(since)),
        }
    }

    /// Whether the viewer is anonymous.
    pub fn is_nobody(&self) -> bool {
        self.subject.is_none()
    }

    /// Whether the token has expired.
    pub fn has_expired(&self) -> bool {
        self.expires_at.is_some_and(|at| at <= SystemTime::now())
    }

    /// Whether policies treat both viewers as the same caller.
    pub fn is_like(&self, other: &Self) -> bool {
        self.by_role == other.by_role && self.by_claims == other.by_claims
    }

    /// Whether the viewer's project and roles are the same as when it was admitted.
    ///
    /// # Errors
    /// When the query fails, or the session has ended.
    pub async fn is_unchanged(&self, pool: &Pool) -> Result<bool, NotLetIn> {
        Ok(standing(&self.caller, pool).await? == self.app_role)
    }
}

async fn standing(caller: &Caller, pool: &Pool) -> Result<String, NotLetIn> {
    let question = match caller.role() {
        "authenticated" => PEOPLES_STANDING,
        _ => AGENTS_STANDING,
    };
    let answer = as_caller::ask(pool, caller, question).await;
    let answer = answer.and_then(|row| row.try_get::<Option<String>, _>(0));
    let answer = answer.map_err(|error| {
        if as_caller::is_end_of_session(&error) {
            return NotLetIn::Refused("the session has ended; sign in again".to_owned());
        }
        if let Some(message) = as_caller::project_refusal(&error) {
            return NotLetIn::Refused(message.to_owned());
        }
        tracing::warn!(%error, "Could not authenticate the client: {error}");
        NotLetIn::Unknown
    })?;
    answer.ok_or_else(|| NotLetIn::Refused("this agent is not currently authorized".to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn viewer(claims: &Value, app_role: &str) -> Viewer {
        Viewer::new(
            Caller::new(Role::Authenticated, claims),
            app_role.to_owned(),
        )
    }

    #[test]
    fn renewed_token_must_be_for_the_same_user() {
        let first = viewer(&json!({"sub": "a", "exp": 1, "session_id": "s"}), "admin");
        let renewed = viewer(
            &json!({"sub": "a", "exp": 2, "session_id": "s", "amr": []}),
            "admin",
        );
        assert!(first.is_like(&renewed));
        assert!(!first.is_like(&viewer(&json!({"sub": "a"}), "viewer")));
        let another = viewer(&json!({"sub": "b"}), "admin");
        assert!(!first.is_like(&another));
        assert_eq!(first.by_role, another.by_role);
    }

    #[test]
    fn an_unavailable_key_server_refuses_nobody() {
        let error = NotLetIn::from(AuthError::KeysUnavailable);
        assert!(matches!(error, NotLetIn::Unknown));
    }

    #[test]
    fn overflowing_expiry_means_no_expiry() {
        let expires_at = |exp: Value| viewer(&json!({"exp": exp}), "").expires_at;
        let moment = UNIX_EPOCH.checked_add(Duration::from_secs(7));
        assert_eq!(expires_at(json!(7)), moment);
        assert_eq!(expires_at(json!(1e300)), None);
    }
}
