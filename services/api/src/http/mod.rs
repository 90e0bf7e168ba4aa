//! Middleware around all endpoints.

pub mod address_limit;
pub mod base_path;
pub mod cors;
pub mod observe;
pub mod schema_guard;
pub mod security_headers;
pub mod timeout;
pub mod token_cors;
