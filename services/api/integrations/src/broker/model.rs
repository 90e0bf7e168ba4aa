//! What RabbitMQ asks, as its plugin rabbitmq_auth_backend_http sends it. It sends more, which
//! decides nothing here.

use secrecy::SecretString;
use serde::Deserialize;
use uuid::Uuid;

/// Whose login: an agent's id and its API key.
#[derive(Debug, Deserialize)]
pub struct Login {
    pub username: String,
    /// None when the broker only wants to know what somebody may do who logged in elsewhere.
    pub password: Option<SecretString>,
}

/// May this agent use the virtual host?
#[derive(Debug, Deserialize)]
pub struct VirtualHostAccess {
    pub username: String,
    pub vhost: String,
}

/// May this agent do this with a queue or an exchange?
#[derive(Debug, Deserialize)]
pub struct ResourceAccess {
    pub username: String,
    pub vhost: String,
    /// `queue`, `exchange` or `topic`.
    pub resource: String,
    pub name: String,
    /// `configure`, `write` or `read`.
    pub permission: String,
}

impl ResourceAccess {
    /// Whether it is what agents do: taking messages out of a queue. No queue of ours has NUL in
    /// its name, which the database could not read.
    pub fn is_taking(&self) -> bool {
        self.resource == "queue" && self.permission == "read" && !self.name.contains('\0')
    }
}

/// The agent of this name: an id in the one form in which we write it.
pub fn agent_named(username: &str) -> Option<Uuid> {
    let id = Uuid::parse_str(username).ok()?;
    (id.to_string() == username).then_some(id)
}
