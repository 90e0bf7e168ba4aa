//! Code that all endpoints share: reading requests, idempotency and responses.

pub mod change;
pub mod csv;
pub mod idempotency_key;
mod nul;
pub mod reply;
mod service_name;
pub mod url;
pub mod waiting;
