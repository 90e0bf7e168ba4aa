//! Code that all devart services share: configuration, telemetry, database access, authentication,
//! wake-ups, the outbox worker, the HTTP client, email, health and shutdown. It has no business
//! rules and reads no table directly.

pub mod auth;
pub mod config;
pub mod connections;
pub mod db;
pub mod descriptors;
pub mod endpoint;
pub mod health;
pub mod http_client;
pub mod invisible;
pub mod listener;
pub mod mail;
pub mod memory;
pub mod nul;
pub mod outbox;
pub mod password;
#[cfg(any(test, fuzzing))]
pub mod properties;
pub mod reconnect;
pub mod retry_after;
pub mod sandbox;
pub mod secret;
pub mod shutdown;
pub mod sidecar;
pub mod startup_check;
pub mod strong_secret;
pub mod telemetry;
pub mod version;
