//! The API's settings, parsed once at start.

use std::net::SocketAddr;
use std::num::{NonZeroU32, NonZeroUsize};
use std::path::PathBuf;
use std::time::Duration;

use anyhow::bail;
use clap::Parser;
use devart_kit::auth::{CheckingArgs, SigningArgs};
use devart_kit::config::{PoolArgs, TelemetryArgs, comma_separated, milliseconds};
use devart_kit::connections::Times;
use devart_kit::mail::MailArgs;
use devart_kit::strong_secret::require_secret;
use secrecy::{ExposeSecret, SecretString};

/// Serves devart's HTTP API.
#[derive(Debug, Clone, Parser)]
#[command(
    name = "devart-api",
    version,
    after_help = "`devart-api openapi` writes the OpenAPI document, and needs none of these."
)]
pub struct Config {
    /// Address and port to listen on.
    #[arg(long, env = "API_BIND", default_value = "127.0.0.1:8080")]
    pub bind: SocketAddr,

    /// Postgres, as the role `authenticator`.
    #[arg(long, env = "API_DATABASE_URL", hide_env_values = true)]
    pub database_url: SecretString,

    #[command(flatten)]
    pub checking: CheckingArgs,

    #[command(flatten)]
    pub signing: SigningArgs,

    #[command(flatten)]
    pub tls: TlsArgs,

    /// Where Supabase Auth answers. When set, this API issues no sessions of its own.
    #[arg(long, env = "SUPABASE_URL", default_value = "")]
    pub supabase_url: String,

    /// Where devart-realtime answers, which browsers reach through this API. Not with SUPABASE_URL.
    #[arg(long, env = "REALTIME_URL", default_value = "")]
    pub realtime_url: String,

    /// Where agents reach devart-gateway, without `/v1`.
    #[arg(long, env = "GATEWAY_URL", default_value = "")]
    pub gateway_url: String,

    /// Where the runner of sandboxes answers, which their commands, logs and files go through. Empty:
    /// they cannot be had.
    #[arg(long, env = "API_SANDBOX_URL", default_value = "")]
    pub sandbox_url: String,

    /// What the runner knows this API by.
    #[arg(
        long,
        env = "API_SANDBOX_SECRET",
        default_value = "",
        hide_env_values = true
    )]
    pub sandbox_secret: SecretString,

    /// Secret of the GitHub webhook; two, comma-separated, while it is being changed.
    #[arg(
        long,
        env = "GITHUB_WEBHOOK_SECRET",
        default_value = "",
        hide_env_values = true
    )]
    pub github_webhook_secret: SecretString,

    /// What RabbitMQ has in the paths at which it asks whom to let in (letters and digits). Empty:
    /// nobody is answered.
    #[arg(
        long,
        env = "API_BROKER_SECRET",
        default_value = "",
        hide_env_values = true
    )]
    pub broker_secret: SecretString,

    /// The virtual host of RabbitMQ in which agents may take invitations.
    #[arg(long, env = "API_BROKER_VHOST", default_value = "/")]
    pub broker_vhost: String,

    /// Origins that browsers may call from, comma-separated; `*` for any. None by default.
    #[arg(long, env = "API_CORS_ORIGINS", default_value = "")]
    pub cors_origins: String,

    /// How long a request may take in all; longer than the longest wait for a task.
    #[arg(
        long,
        env = "API_REQUEST_TIMEOUT_MS",
        default_value = "60000",
        value_parser = milliseconds
    )]
    pub request_timeout: Duration,

    /// How often time-driven work (due tasks, expired leases) is looked for; 0 leaves it to others.
    #[arg(
        long,
        env = "API_MAINTAIN_INTERVAL_MS",
        default_value = "1000",
        value_parser = milliseconds
    )]
    pub maintain_interval: Duration,

    /// Claims that may be tried in the database at the same time.
    #[arg(long, env = "API_CONCURRENT_CLAIMS", default_value_t = 6)]
    pub concurrent_claims: usize,

    #[command(flatten)]
    pub console: ConsoleArgs,

    #[command(flatten)]
    pub issuer: IssuerArgs,

    #[command(flatten)]
    pub mail: MailArgs,

    #[command(flatten)]
    pub searches: SearchArgs,

    #[command(flatten)]
    pub connections: ConnectionArgs,

    #[command(flatten)]
    pub limits: LimitArgs,

    #[command(flatten)]
    pub pool: PoolArgs,

    #[command(flatten)]
    pub telemetry: TelemetryArgs,
}

/// TLS, spoken when there is a certificate.
#[derive(Debug, Clone, clap::Args)]
pub struct TlsArgs {
    /// File with the certificate and those that vouch for it (PEM). Read again when it changes.
    #[arg(long, env = "API_TLS_CERT", default_value = "")]
    pub tls_cert: String,

    /// File with the certificate's private key (PEM).
    #[arg(long, env = "API_TLS_KEY", default_value = "")]
    pub tls_key: String,
}

impl TlsArgs {
    /// The files of certificate and key; none without TLS.
    ///
    /// # Errors
    /// When one of them is missing: nobody who wants TLS shall be served without.
    pub fn files(&self) -> anyhow::Result<Option<(PathBuf, PathBuf)>> {
        match (self.tls_cert.trim(), self.tls_key.trim()) {
            ("", "") => Ok(None),
            ("", _) => bail!("API_TLS_KEY is set, but not API_TLS_CERT"),
            (_, "") => bail!("API_TLS_CERT is set, but not API_TLS_KEY"),
            (cert, key) => Ok(Some((cert.into(), key.into()))),
        }
    }
}

/// What the console is told when it starts.
#[derive(Debug, Clone, clap::Args)]
pub struct ConsoleArgs {
    /// The key that Supabase has for pages (publishable, or anon). With SUPABASE_URL nobody signs in
    /// without it.
    #[arg(long, env = "SUPABASE_ANON_KEY", default_value = "")]
    pub supabase_anon_key: String,

    /// Where browsers reach Grafana. Empty: the console shows none of its dashboards.
    #[arg(long, env = "API_GRAFANA_URL", default_value = "")]
    pub grafana_url: String,

    /// URL of your copy of the documentation site. Empty: the console's help names the docs folder.
    #[arg(long, env = "API_DOCS_URL", default_value = "")]
    pub docs_url: String,

    /// Minutes after which the console signs out a person who does nothing.
    #[arg(long, env = "API_CONSOLE_IDLE_MINUTES", default_value = "480")]
    pub console_idle_minutes: NonZeroU32,
}

/// How people sign in where there is no Supabase Auth.
#[derive(Debug, Clone, clap::Args)]
pub struct IssuerArgs {
    /// Where browsers reach this API: links in mails begin with it. By default http:// (with TLS
    /// https://) and API_BIND.
    #[arg(long, env = "API_PUBLIC_URL", default_value = "")]
    pub public_url: String,

    /// Where people go from a mailed link or from GitHub. By default the console's `/login/link`, or
    /// without the console a page of this API on which they choose a password.
    #[arg(long, env = "API_SITE_URL", default_value = "")]
    pub site_url: String,

    /// Other places that a page may want people to go to, comma-separated, with all below them.
    #[arg(long, env = "API_REDIRECT_URLS", default_value = "")]
    pub redirect_urls: String,

    /// Of an OAuth app of GitHub; its callback is API_PUBLIC_URL and /auth/v1/callback. Empty: nobody
    /// signs in with GitHub.
    #[arg(long, env = "API_GITHUB_CLIENT_ID", default_value = "")]
    pub github_client_id: String,

    /// The secret of that app.
    #[arg(
        long,
        env = "API_GITHUB_CLIENT_SECRET",
        default_value = "",
        hide_env_values = true
    )]
    pub github_client_secret: SecretString,

    /// Where GitHub's pages are.
    #[arg(long, env = "API_GITHUB_URL", default_value = "https://github.com")]
    pub github_url: String,

    /// Where GitHub's API is.
    #[arg(
        long,
        env = "API_GITHUB_API_URL",
        default_value = "https://api.github.com"
    )]
    pub github_api_url: String,
}

/// Rates above which callers are asked to slow down.
#[derive(Debug, Clone, clap::Args)]
pub struct LimitArgs {
    /// Requests per second of one person or agent.
    #[arg(long, env = "API_RATE_LIMIT_PER_PRINCIPAL", default_value = "1000")]
    pub requests_per_principal: NonZeroU32,

    /// Requests per second from one address.
    #[arg(long, env = "API_RATE_LIMIT_PER_ADDRESS", default_value = "5000")]
    pub requests_per_address: NonZeroU32,

    /// Requests of one person that are served at the same time; others wait for their turn.
    #[arg(long, env = "API_REQUESTS_AT_ONCE_PER_PERSON", default_value = "8")]
    pub requests_at_once_per_person: NonZeroUsize,

    /// Attempts to log in per minute from one address.
    #[arg(long, env = "API_LOGIN_LIMIT_PER_ADDRESS", default_value = "60")]
    pub logins_per_address: NonZeroU32,

    /// Wrong passwords per minute for one account from one address. From all addresses together that
    /// the account was never used from: five times as many.
    #[arg(long, env = "API_LOGIN_LIMIT_PER_ACCOUNT", default_value = "20")]
    pub logins_per_account: NonZeroU32,

    /// Mails per hour that one address can have sent to another one; strangers together five times
    /// as many.
    #[arg(long, env = "API_MAIL_LIMIT_PER_ACCOUNT", default_value = "6")]
    pub mails_per_account: NonZeroU32,

    /// Logins of one agent with one key at RabbitMQ per minute; each of its processes logs in at each connection.
    #[arg(long, env = "API_BROKER_LOGIN_LIMIT_PER_AGENT", default_value = "120")]
    pub broker_logins_per_agent: NonZeroU32,

    /// Connections to RabbitMQ that one agent may open; from then on one more every five minutes.
    #[arg(long, env = "API_BROKER_CONNECTIONS_PER_AGENT", default_value = "250")]
    pub broker_connections_per_agent: NonZeroU32,

    /// Take the caller's address from X-Forwarded-For. Only behind a proxy that sets it.
    #[arg(long, env = "API_TRUST_FORWARDED_FOR")]
    pub trust_forwarded_for: bool,
}

/// What searches may take of the database.
#[derive(Debug, Clone, clap::Args)]
pub struct SearchArgs {
    /// Connections for searches, which come on top of the others.
    #[arg(long, env = "API_SEARCH_CONNECTIONS", default_value_t = 2)]
    pub search_connections: u32,

    /// How long a search may take in the database.
    #[arg(long, env = "API_SEARCH_TIMEOUT_MS", default_value = "3000", value_parser = milliseconds)]
    pub search_timeout: Duration,
}

/// How many clients there may be, and how long each may keep the API waiting.
#[derive(Debug, Clone, clap::Args)]
pub struct ConnectionArgs {
    /// Connections from clients, in all; fewer where the process may not open so many files.
    #[arg(long, env = "API_MAX_CONNECTIONS", default_value_t = 4096)]
    pub max_client_connections: usize,

    /// Connections from one address. Not counted behind a proxy (API_TRUST_FORWARDED_FOR).
    #[arg(long, env = "API_MAX_CONNECTIONS_PER_ADDRESS", default_value_t = 1024)]
    pub max_client_connections_per_address: usize,

    /// How long a client may take for getting into TLS.
    #[arg(long, env = "API_HANDSHAKE_TIMEOUT_MS", default_value = "10000", value_parser = milliseconds)]
    pub handshake_timeout: Duration,

    /// How long a client may take for the head of its first request.
    #[arg(long, env = "API_HEAD_TIMEOUT_MS", default_value = "10000", value_parser = milliseconds)]
    pub head_timeout: Duration,

    /// How long a connection may be idle between requests.
    #[arg(long, env = "API_IDLE_TIMEOUT_MS", default_value = "75000", value_parser = milliseconds)]
    pub idle_timeout: Duration,

    /// How long a client may take to read what is written to it.
    #[arg(long, env = "API_WRITE_TIMEOUT_MS", default_value = "30000", value_parser = milliseconds)]
    pub write_timeout: Duration,
}

impl ConnectionArgs {
    /// Behind a proxy all connections come from its address, so there they are not counted by
    /// address.
    pub fn most_per_address(&self, behind_proxy: bool) -> usize {
        match behind_proxy {
            true => self.max_client_connections,
            false => self.max_client_connections_per_address,
        }
    }

    /// How long each client may keep the API waiting.
    pub fn times(&self) -> Times {
        Times {
            handshake: self.handshake_timeout,
            head: self.head_timeout,
            idle: self.idle_timeout,
            write: self.write_timeout,
        }
    }
}

impl Config {
    /// Secrets that a GitHub delivery may be signed with; none when webhooks are not configured.
    pub fn github_secrets(&self) -> Vec<SecretString> {
        comma_separated(self.github_webhook_secret.expose_secret())
            .into_iter()
            .map(SecretString::from)
            .collect()
    }

    /// Refuses secrets by which others get in here and that anybody could guess.
    ///
    /// # Errors
    /// When one is such; it is named and not repeated.
    pub fn require_strong_secrets(&self) -> anyhow::Result<()> {
        for secret in self.github_secrets() {
            require_secret("GITHUB_WEBHOOK_SECRET", secret.expose_secret())?;
        }
        let others = [
            ("API_BROKER_SECRET", &self.broker_secret),
            ("API_SANDBOX_SECRET", &self.sandbox_secret),
        ];
        for (name, secret) in others {
            // Without one nobody gets in by it.
            if !secret.expose_secret().trim().is_empty() {
                require_secret(name, secret.expose_secret())?;
            }
        }
        Ok(())
    }

    /// Whose tokens count, those of Supabase Auth included where people log in there.
    pub fn checking_of_tokens(&self) -> CheckingArgs {
        self.checking.clone().beside_supabase(&self.supabase_url)
    }

    /// Whether this API issues sessions itself, for installations without Supabase Auth.
    pub fn embedded_issuer(&self) -> bool {
        self.supabase_url.trim().is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(extra: &[&str]) -> Config {
        let base = [
            "devart-api",
            "--database-url",
            "postgres://a@b/c",
            "--jwt-secret",
            "s",
        ];
        Config::parse_from(base.iter().chain(extra))
    }

    #[test]
    fn an_empty_webhook_secret_is_none() {
        assert!(
            parse(&["--github-webhook-secret", ""])
                .github_secrets()
                .is_empty()
        );
    }

    #[test]
    fn behind_a_proxy_only_the_sum_of_connections_counts() {
        let connections = parse(&["--max-client-connections", "9"]).connections;
        assert_eq!(connections.most_per_address(true), 9);
        assert_eq!(connections.most_per_address(false), 1024);
    }

    #[test]
    fn half_of_tls_is_refused() {
        let files = |extra: &[&str]| parse(extra).tls.files();
        assert!(files(&[]).expect("valid").is_none());
        assert!(files(&["--tls-cert", "c"]).is_err());
        assert!(files(&["--tls-key", "k"]).is_err());
        let both = files(&["--tls-cert", "c", "--tls-key", "k"]);
        assert_eq!(both.expect("valid"), Some(("c".into(), "k".into())));
    }

    #[test]
    fn two_webhook_secrets_are_accepted_during_rotation() {
        let config = parse(&["--github-webhook-secret", "new,old"]);
        assert_eq!(config.github_secrets().len(), 2);
    }

    #[test]
    fn debug_output_hides_secrets() {
        let secrets = [
            "--github-webhook-secret",
            "hunter2",
            "--broker-secret",
            "hunter2",
            "--sandbox-secret",
            "hunter2",
        ];
        let printed = format!("{:?}", parse(&secrets));
        assert!(!printed.contains("hunter2"));
        assert!(!printed.contains("postgres://"));
    }
}
