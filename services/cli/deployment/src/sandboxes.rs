//! The sandbox runner's names and settings. It is the `kubernetes` entry of `bridges.rs`, whose
//! program is `devart-sandbox` when there is no cluster. The API calls it for commands, logs and
//! files, using a shared secret.

/// Its name in the list of an installation's parts, and the name of its log.
pub const PART: &str = "sandboxes";

/// The API's setting with its address.
pub const URL: &str = "API_SANDBOX_URL";

/// The API's setting with the secret.
pub const SECRET: &str = "API_SANDBOX_SECRET";

/// The same secret, for the bridge (`supervisor/environment.rs`).
pub const SECRET_OF_BRIDGE: &str = "KUBERNETES_BRIDGE_SECRET";
