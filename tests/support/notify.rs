//! `devart-notify` as a process of its own.

use std::process::Command;

use anyhow::Result;
use devart_stack::ports;

use super::program;
pub use super::telegram::Bridge;

/// The base of its links to the console.
pub const CONSOLE: &str = "https://devart.test";

/// Starts it with these variables and none of the developer's. Webhooks may reach loopback.
pub async fn start(database: &str, variables: &[(&str, &str)]) -> Result<Bridge> {
    let bind = format!("127.0.0.1:{}", ports::any_free()?);
    let mut command = Command::new(program::path("devart-notify")?);
    command
        .env_clear()
        .env("API_PUBLIC_URL", CONSOLE)
        .env("WEBHOOK_ALLOWED_NETWORKS", "127.0.0.0/8");
    Bridge::spawn(command, database, &bind, variables).await
}
