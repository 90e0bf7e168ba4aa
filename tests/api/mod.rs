//! The HTTP API.

mod broker_logins;
mod caller_cleanup;
mod concurrency_keys;
mod connections;
mod constraints;
mod cors;
mod dead_connections;
mod document;
mod endurance;
mod filtered_lists;
mod fleet;
mod github;
mod hostile_requests;
mod outages;
mod overwrites;
mod pages;
pub mod permissions;
mod readiness;
mod shares;
mod start;
mod tls;
