//! What makes sandboxes, as a part of an installation: the line `kubernetes` of `bridges.rs`, whose
//! program is `devart-sandbox` where there is no cluster. The API asks it for commands, logs and
//! files, with a secret that both know.

/// Its name among the parts, and its log's.
pub const PART: &str = "sandboxes";

/// The API's setting with its address.
pub const URL: &str = "API_SANDBOX_URL";

/// The API's setting with the secret.
pub const SECRET: &str = "API_SANDBOX_SECRET";

/// The same secret, for the bridge (`supervisor/environment.rs`).
pub const SECRET_OF_BRIDGE: &str = "KUBERNETES_BRIDGE_SECRET";
