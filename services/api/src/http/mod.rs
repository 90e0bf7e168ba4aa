//! What every endpoint shares: reading requests, paging, idempotency, limits and observation.

pub mod address_limit;
pub mod base_path;
pub mod change;
pub mod claim_key;
pub mod cors;
pub mod csv;
pub mod idempotency_key;
pub mod nul;
pub mod observe;
pub mod reply;
pub mod schema_guard;
pub mod security_headers;
pub mod service_name;
pub mod sign_in_body;
pub mod task_change;
pub mod timeout;
pub mod token_cors;
pub mod trace_context;
pub mod url;
