//! Code that all areas of the HTTP API share: settings, state, errors, authentication, extractors
//! and paging.

mod account_attempts;
pub mod auth;
mod batches;
pub mod broker_auth;
pub mod config;
pub mod console;
pub mod data;
pub mod error;
mod git_proxy;
mod hints;
pub mod http;
pub mod intake;
pub mod issuer;
pub mod keyed_semaphore;
mod limits;
pub mod long_poll;
mod maintenance;
pub mod model;
pub mod openapi;
pub mod password;
pub mod pools;
mod postgrest;
mod realtime_proxy;
pub mod routing;
pub mod sandbox_proxy;
mod schema_gate;
pub mod state;
mod task_watch;
