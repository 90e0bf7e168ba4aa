//! MCP servers behind the gateway, each at `/mcp/SERVER`.
//!
//! ```text
//! client ─► routes ─► handler ─► call: begin (SQL) ─► session: server ─► finish (SQL)
//! ```
//!
//! Rules, approvals and replay are decided in `sql/idempotent/tools`.

mod call;
mod cancellations;
mod config_file;
mod handler;
mod http;
mod jsonc;
mod listing;
mod no_effect;
mod oauth;
mod routes;
mod secrets;
mod server;
mod session;
mod store;
mod tool_lists;

pub use routes::router;
