//! Who calls: as a role in Postgres with claims, or with a token over HTTP.

use std::time::{SystemTime, UNIX_EPOCH};

use jsonwebtoken::{Algorithm, EncodingKey, Header};
use serde_json::{Value, json};
use uuid::Uuid;

/// The secret that the tests' API checks tokens with.
pub const JWT_SECRET: &str = "a-secret-of-the-tests-that-is-long-enough";

/// Somebody with or without a token.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Caller {
    Anon,
    Person(Uuid),
    /// A person with a token of a session.
    InSession {
        person: Uuid,
        session: Uuid,
    },
    Agent(Uuid),
    /// An agent with a token for one task.
    OnTask {
        agent: Uuid,
        task: Uuid,
        lease: Uuid,
    },
    /// A service account with one of its keys.
    Service {
        id: Uuid,
        key_id: [u8; 12],
    },
}

impl Caller {
    /// The role in Postgres.
    pub fn role(self) -> &'static str {
        match self {
            Self::Anon => "anon",
            Self::Person(_) | Self::InSession { .. } | Self::Service { .. } => "authenticated",
            Self::Agent(_) | Self::OnTask { .. } => "devart_agent",
        }
    }

    /// Of the person, agent or service account.
    pub fn id(self) -> Option<Uuid> {
        match self {
            Self::Anon => None,
            Self::Person(id) | Self::Agent(id) => Some(id),
            Self::OnTask { agent: id, .. }
            | Self::InSession { person: id, .. }
            | Self::Service { id, .. } => Some(id),
        }
    }

    /// What the database learns about the caller; empty of nobody.
    pub fn claims(self) -> String {
        self.all_claims()
            .map_or_else(String::new, |claims| claims.to_string())
    }

    /// A token that is good for an hour. None for service accounts, which send a key.
    pub fn token(self) -> Option<String> {
        match self {
            Self::Service { .. } => None,
            _ => Some(sign(&self.all_claims()?, JWT_SECRET)),
        }
    }

    fn all_claims(self) -> Option<Value> {
        let (id, more) = match self {
            Self::Anon => return None,
            Self::Person(id) | Self::Agent(id) => (id, json!({"email": "someone@example.org"})),
            Self::InSession { person, session } => (person, json!({"session_id": session})),
            Self::OnTask { agent, task, lease } => (
                agent,
                json!({"task_id": task, "attempt": 1, "lease_token": lease}),
            ),
            Self::Service { id, key_id } => (
                id,
                json!({"service_key_id": String::from_utf8_lossy(&key_id)}),
            ),
        };
        let mut claims = json!({
            "sub": id, "role": self.role(), "aud": "authenticated", "iss": "devart",
            "exp": seconds_from_now(3600),
        });
        let members = claims.as_object_mut()?;
        members.extend(more.as_object()?.clone());
        Some(claims)
    }
}

/// Signs claims with HS256.
pub fn sign(claims: &Value, secret: &str) -> String {
    let key = EncodingKey::from_secret(secret.as_bytes()).expect("a secret");
    jsonwebtoken::encode(&Header::new(Algorithm::HS256), claims, &key)
        .expect("claims can be signed")
}

/// A moment as JWTs have it.
pub fn seconds_from_now(seconds: i64) -> i64 {
    let now = SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .expect("after 1970");
    now.as_secs() as i64 + seconds
}
