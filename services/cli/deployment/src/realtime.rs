//! The realtime service's names and settings.

/// Its name in the list of an installation's parts, and the name of its log.
pub const PART: &str = "realtime";

/// Its program.
pub const PROGRAM: &str = "devart-realtime";

/// The role that it logs in as.
pub const ROLE: &str = "devart_realtime";

/// The prefix of its settings.
pub const PREFIX: &str = "REALTIME_";

/// The setting with the connection string of its role.
pub const DATABASE_URL: &str = "REALTIME_DATABASE_URL";

/// The setting with the address that it serves.
pub const BIND: &str = "REALTIME_BIND";

/// The API's setting with the same address.
pub const URL: &str = "REALTIME_URL";
