//! The model gateway's names and settings.

/// Its name in the list of an installation's parts, and the name of its log.
pub const PART: &str = "gateway";

/// Its program.
pub const PROGRAM: &str = "devart-gateway";

/// The role that it logs in as.
pub const ROLE: &str = "devart_gateway";

/// The setting with the connection string of its role.
pub const DATABASE_URL: &str = "GATEWAY_DATABASE_URL";

/// The setting with the address that it serves.
pub const BIND: &str = "GATEWAY_BIND";

/// The API's setting with the same address, which it passes on to agents.
pub const URL: &str = "GATEWAY_URL";
