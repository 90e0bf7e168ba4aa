//! The gateway's settings, parsed once at start. Providers are in [`crate::providers`].

use std::net::SocketAddr;

use clap::{Parser, value_parser};
use devart_kit::config::{PoolArgs, TelemetryArgs};
use secrecy::SecretString;

/// Serves OpenAI's, Anthropic's and Gemini's APIs, and meters each call against budgets.
///
/// Providers come from the environment: GATEWAY_PROVIDER_<NAME>_URL, _KEY or _KEY_FILE, and _KIND
/// (openai, anthropic or gemini). OPENAI_API_KEY, ANTHROPIC_API_KEY or GEMINI_API_KEY alone
/// configures the provider openai, anthropic or gemini.
#[derive(Debug, Clone, Parser)]
#[command(name = "devart-gateway", version)]
#[allow(rustdoc::invalid_html_tags)]
pub struct Config {
    /// Address and port to listen on.
    #[arg(long, env = "GATEWAY_BIND", default_value = "127.0.0.1:8100")]
    pub bind: SocketAddr,

    /// Postgres, as the role `devart_gateway`.
    #[arg(long, env = "GATEWAY_DATABASE_URL", hide_env_values = true)]
    pub database_url: SecretString,

    /// How long a call's hold lasts without renewal. If the gateway dies, its calls are presumed
    /// spent after this.
    #[arg(
        long,
        env = "GATEWAY_HOLD_SECONDS",
        default_value_t = 60,
        value_parser = value_parser!(u32).range(1..=600)
    )]
    pub hold_seconds: u32,

    /// How long a call waits for a rate limit, or for budget that only other calls' holds are
    /// using.
    #[arg(
        long,
        env = "GATEWAY_WAIT_SECONDS",
        default_value_t = 30,
        value_parser = value_parser!(u64).range(..=3600)
    )]
    pub wait_seconds: u64,

    /// How long a provider may send nothing before the call is ended.
    #[arg(
        long,
        env = "GATEWAY_TIMEOUT_SECONDS",
        default_value_t = 600,
        value_parser = value_parser!(u64).range(1..=86400)
    )]
    pub timeout_seconds: u64,

    /// Maximum number of client connections, capped by the open file limit.
    #[arg(long, env = "GATEWAY_MAX_CONNECTIONS", default_value_t = 4096)]
    pub max_clients: usize,

    /// A proxy for HTTPS providers and tool servers. Overrides DEVART_PROXY_URL.
    #[arg(long, env = "GATEWAY_PROXY_URL", hide_env_values = true)]
    pub proxy_url: Option<SecretString>,

    /// A JSON file that lists tool servers under `mcpServers`. Each is served at /mcp/NAME.
    #[arg(long, env = "GATEWAY_MCP_CONFIG")]
    pub mcp_config: Option<String>,

    /// How long a tool server may take to start, and to respond to a call.
    #[arg(
        long,
        env = "GATEWAY_MCP_TIMEOUT_SECONDS",
        default_value_t = 50,
        value_parser = value_parser!(u64).range(1..=86400)
    )]
    pub mcp_timeout_seconds: u64,

    /// The most sessions with each tool server. A server with a command has one process for each.
    #[arg(long, env = "GATEWAY_MCP_SESSIONS", default_value_t = 100)]
    pub mcp_sessions: usize,

    /// Secrets that encrypt the OAuth tokens of tool servers, comma-separated. The first encrypts,
    /// and all decrypt.
    #[arg(long, env = "GATEWAY_OAUTH_KEY", hide_env_values = true)]
    pub oauth_key: Option<SecretString>,

    /// Private networks in which a tool server's authorization server may be, comma-separated.
    #[arg(long, env = "GATEWAY_OAUTH_ALLOWED_NETWORKS", default_value = "")]
    pub oauth_allowed_networks: String,

    /// Reach authorization servers through the proxy even if only the proxy can resolve their host.
    /// Only safe if the proxy refuses private addresses.
    #[arg(long, env = "GATEWAY_OAUTH_TRUST_PROXY")]
    pub oauth_trust_proxy: bool,

    /// Public URL of the API, to which browsers return after connecting an account.
    #[arg(long, env = "API_PUBLIC_URL", default_value = "http://127.0.0.1:8080")]
    pub public_url: String,

    #[command(flatten)]
    pub pool: PoolArgs,

    #[command(flatten)]
    pub telemetry: TelemetryArgs,
}
