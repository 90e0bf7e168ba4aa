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

/// Settings of the bridge that embeds knowledge, which it is given too.
pub const SHARED: [&str; 2] = ["OPENAI_API_KEY", "OPENAI_BASE_URL"];

/// Whether no other process is given this setting.
pub fn owns(setting: &str) -> bool {
    setting != URL
        && (setting.starts_with("GATEWAY_")
            || setting.starts_with("ANTHROPIC_")
            || is_of_provider(setting))
}

/// Whether the setting configures a provider: once chosen, it is kept as secrets are.
pub fn is_of_provider(setting: &str) -> bool {
    setting.starts_with("GATEWAY_PROVIDER_")
        || ["ANTHROPIC_API_KEY", "ANTHROPIC_BASE_URL", "GEMINI_API_KEY"].contains(&setting)
}
