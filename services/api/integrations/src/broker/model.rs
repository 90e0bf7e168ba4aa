//! The requests of RabbitMQ's plugin rabbitmq_auth_backend_http. Fields that do not affect the
//! decision are ignored.

use secrecy::SecretString;
use serde::Deserialize;
use uuid::Uuid;

/// A login with an agent's id and its API key.
#[derive(Debug, Deserialize)]
pub struct Login {
    pub username: String,
    /// `None` when the broker only asks about the permissions of a user that was authenticated
    /// elsewhere.
    pub password: Option<SecretString>,
}

/// Asks whether an agent may use a virtual host.
#[derive(Debug, Deserialize)]
pub struct VirtualHostAccess {
    pub username: String,
    pub vhost: String,
}

/// Asks whether an agent may access a queue or an exchange.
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
    /// Whether this is a read from a queue, the only access that agents need. Names with NUL are
    /// rejected, because no devart queue has one and Postgres would refuse it.
    pub fn is_taking(&self) -> bool {
        self.resource == "queue" && self.permission == "read" && !self.name.contains('\0')
    }
}

/// Parses a username as an agent's id. Only the canonical form of the UUID is accepted.
pub fn agent_named(username: &str) -> Option<Uuid> {
    let id = Uuid::parse_str(username).ok()?;
    (id.to_string() == username).then_some(id)
}
