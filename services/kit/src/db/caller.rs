//! The role and claims that a transaction runs with.

use serde_json::{Map, Value};

use super::one_trip::OneTrip;

/// The roles that a request can assume, as in PostgREST.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    /// An unauthenticated caller.
    Anon,
    /// A user.
    Authenticated,
    /// An agent.
    DevartAgent,
}

impl Role {
    /// The role's name in Postgres.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Anon => "anon",
            Self::Authenticated => "authenticated",
            Self::DevartAgent => "devart_agent",
        }
    }

    /// Returns the role with this name, or `None` if requests may not assume it (`service_role`).
    pub fn from_claim(name: &str) -> Option<Self> {
        [Self::Anon, Self::Authenticated, Self::DevartAgent]
            .into_iter()
            .find(|role| role.as_str() == name)
    }
}

/// The role and the claims that policies and functions read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Caller {
    role: Role,
    claims: String,
    has_session: bool,
}

impl Caller {
    /// A caller with the claims of its (verified) token.
    pub fn new(role: Role, claims: &Value) -> Self {
        Self {
            role,
            claims: claims.to_string(),
            has_session: claims.get("session_id").is_some(),
        }
    }

    /// The same caller in the project with this name. The database checks the membership.
    #[must_use]
    pub fn in_project(mut self, name: &str) -> Self {
        let mut claims: Map<String, Value> = serde_json::from_str(&self.claims).unwrap_or_default();
        claims.insert("devart_project".to_owned(), Value::from(name));
        self.claims = Value::Object(claims).to_string();
        self
    }

    /// The name of the caller's Postgres role.
    pub fn role(&self) -> &'static str {
        self.role.as_str()
    }

    /// The claims as JSON text.
    pub fn claims(&self) -> &str {
        &self.claims
    }

    /// Whether the token belongs to a session, and so becomes invalid when the session ends.
    pub fn has_session(&self) -> bool {
        self.has_session
    }
}

/// A connection and a caller for the functions in `sql/idempotent/system/as_caller.sql`. Those
/// functions assume the role and claims themselves, so the connection has no caller's role.
pub struct AsCaller<'a> {
    /// The connection for the call.
    pub connection: OneTrip<'a>,
    /// The caller whose role and claims are the first two arguments.
    pub caller: &'a Caller,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_three_request_roles_can_be_claimed() {
        assert_eq!(Role::from_claim("authenticated"), Some(Role::Authenticated));
        assert_eq!(Role::from_claim("devart_agent"), Some(Role::DevartAgent));
        assert_eq!(Role::from_claim("service_role"), None);
        assert_eq!(Role::from_claim("devart_owner"), None);
    }
}
