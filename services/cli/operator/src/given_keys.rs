//! Lists the keys that a user has issued to service accounts and agents, and so may know.

use anyhow::{Context, Result};
use sqlx::PgConnection;

/// A key that the user issued.
#[derive(Debug, serde::Deserialize, sqlx::FromRow)]
pub struct GivenKey {
    is_agents: bool,
    /// The name of the service account or agent.
    holder: String,
    key_id: String,
}

/// Returns the valid keys issued by the user with this email address.
pub async fn of(connection: &mut PgConnection, email: &str) -> Result<Vec<GivenKey>> {
    sqlx::query_as("select * from devart_private.keys_given_out_by($1)")
        .bind(email)
        .fetch_all(connection)
        .await
        .with_context(|| format!("looking for the keys that {email} issued"))
}

/// Prints the keys, and how the change to the user's account affects them.
pub fn name(keys: &[GivenKey]) {
    let (agents, scripts): (Vec<_>, Vec<_>) = keys.iter().partition(|key| key.is_agents);
    if !scripts.is_empty() {
        say!(
            "These service account keys, issued by this user, are now limited to the user's \
             current role."
        );
        say!("To replace them: devart service-account rotate NAME");
        list(&scripts);
    }
    if !agents.is_empty() {
        say!(
            "These keys of agents and applications, issued by this user, still work. Replace any \
             that the user may know:"
        );
        list(&agents);
    }
}

fn list(keys: &[&GivenKey]) {
    for key in keys {
        say!("  {} {}", key.holder, key.key_id);
    }
}
