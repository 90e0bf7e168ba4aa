//! The service's settings, parsed once at start.

use std::net::SocketAddr;
use std::time::Duration;

use clap::{Args, Parser};
use devart_kit::auth::CheckingArgs;
use devart_kit::config::{PoolArgs, TelemetryArgs, milliseconds};
use devart_kit::connections::Times;
use secrecy::SecretString;

use crate::queue::Bounds;

/// Streams database changes to browsers over the Supabase Realtime protocol.
#[derive(Debug, Clone, Parser)]
#[command(name = "devart-realtime", version)]
pub struct Config {
    /// Address and port to listen on.
    #[arg(long, env = "REALTIME_BIND", default_value = "127.0.0.1:8095")]
    pub bind: SocketAddr,

    /// Postgres URL, with the role `devart_realtime`. Must bypass any pooler.
    #[arg(long, env = "REALTIME_DATABASE_URL", hide_env_values = true)]
    pub database_url: SecretString,

    #[command(flatten)]
    pub checking: CheckingArgs,

    /// URL of Supabase Auth, if users sign in there.
    #[arg(long, env = "SUPABASE_URL", default_value = "")]
    pub supabase_url: String,

    /// Other origins that browsers may connect from, comma-separated; `*` for any.
    #[arg(long, env = "API_CORS_ORIGINS", default_value = "")]
    pub cors_origins: String,

    #[command(flatten)]
    pub clients: ClientArgs,

    #[command(flatten)]
    pub pool: PoolArgs,

    #[command(flatten)]
    pub telemetry: TelemetryArgs,
}

/// The connection limits and timeouts for clients.
#[derive(Debug, Clone, Args)]
pub struct ClientArgs {
    /// Maximum number of client connections, capped by the open file limit.
    #[arg(long, env = "REALTIME_MAX_CONNECTIONS", default_value_t = 4096)]
    pub max_client_connections: usize,

    /// Maximum number of connections from one address.
    #[arg(
        long,
        env = "REALTIME_MAX_CONNECTIONS_PER_ADDRESS",
        default_value_t = 1024
    )]
    pub max_client_connections_per_address: usize,

    /// Take the client's address from X-Forwarded-For. Enable only behind a proxy that sets it, as
    /// devart-api does.
    #[arg(long, env = "REALTIME_TRUST_FORWARDED_FOR")]
    pub trust_forwarded_for: bool,

    /// Bytes of changes buffered per client. A client that falls further behind must refetch.
    #[arg(long, env = "REALTIME_QUEUE_BYTES", default_value_t = 64 * 1024 * 1024)]
    pub queue_bytes: usize,

    /// How long a change may stay queued for a client, in milliseconds.
    #[arg(
        long,
        env = "REALTIME_QUEUE_AGE_MS",
        default_value = "20000",
        value_parser = milliseconds
    )]
    pub queue_age: Duration,

    /// Timeout for a client to read a message, after which it is disconnected.
    #[arg(
        long,
        env = "REALTIME_WRITE_TIMEOUT_MS",
        default_value = "30000",
        value_parser = milliseconds
    )]
    pub write_timeout: Duration,
}

impl Config {
    /// The token verification settings, including Supabase Auth if it is configured.
    pub fn checking_of_tokens(&self) -> CheckingArgs {
        self.checking.clone().beside_supabase(&self.supabase_url)
    }
}

impl ClientArgs {
    /// The limits of each client's queue.
    pub fn bounds(&self) -> Bounds {
        Bounds {
            bytes: self.queue_bytes,
            age: self.queue_age,
        }
    }

    /// The timeouts for slow clients.
    pub fn times(&self) -> Times {
        Times {
            handshake: Duration::from_secs(10),
            head: Duration::from_secs(10),
            idle: Duration::from_secs(75),
            write: self.write_timeout,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn debug_output_hides_secrets() {
        let config = Config::parse_from([
            "devart-realtime",
            "--database-url",
            "postgres://rt:hunter2@h/d",
            "--jwt-secret",
            "hunter2",
        ]);
        assert!(!format!("{config:?}").contains("hunter2"));
    }
}
