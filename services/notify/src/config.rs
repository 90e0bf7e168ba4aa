//! The service's settings, parsed once at start.

use clap::Parser;
use devart_kit::sidecar::SidecarArgs;
use devart_messages::links::Links;

use crate::slack::SlackArgs;
use crate::traces::TraceArgs;

/// Sends webhooks, Slack messages and traces.
#[derive(Debug, Clone, Parser)]
#[command(name = "devart-notify", version)]
pub struct Config {
    /// Public URL of the API, for links to the console.
    #[arg(
        long = "public-url",
        env = "API_PUBLIC_URL",
        value_name = "URL",
        default_value = "http://127.0.0.1:8080"
    )]
    pub links: Links,

    /// Private networks that webhooks may be sent to, comma-separated, such as 10.1.0.0/16.
    #[arg(long, env = "WEBHOOK_ALLOWED_NETWORKS", default_value = "")]
    pub webhook_allowed_networks: String,

    /// Send webhooks through DEVART_PROXY_URL even if they use plain HTTP or only the proxy can
    /// resolve their host. Only safe if the proxy refuses private addresses.
    #[arg(long, env = "WEBHOOK_TRUST_PROXY")]
    pub webhook_trust_proxy: bool,

    #[command(flatten)]
    pub slack: SlackArgs,

    #[command(flatten)]
    pub traces: TraceArgs,

    #[command(flatten)]
    pub sidecar: SidecarArgs,
}
