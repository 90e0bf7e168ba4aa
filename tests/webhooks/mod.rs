//! Outgoing webhooks, from the real devart-notify to receivers on loopback.

mod chaos;
mod fixtures;
mod guard;
mod management;
mod receiver;
mod retries;

pub use fixtures::*;
