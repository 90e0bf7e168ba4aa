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

    /// URL of Supabase Auth. When set, this API issues no sessions of its own.
    #[arg(long, env = "SUPABASE_URL", default_value = "")]
    pub supabase_url: String,

    /// URL of devart-realtime, which this API proxies for browsers. Not used with SUPABASE_URL.
    #[arg(long, env = "REALTIME_URL", default_value = "")]
    pub realtime_url: String,

    /// URL of PostgREST, to which this API forwards `/rest/v1` for Supabase clients.
    #[arg(long, env = "API_POSTGREST_URL", default_value = "")]
    pub postgrest_url: String,

    /// URL of devart-github, through which agents fetch their task's repository.
    #[arg(long, env = "API_GITHUB_BRIDGE_URL", default_value = "")]
    pub github_bridge_url: String,

    /// URL of devart-git, through which agents fetch a folder or another host's repository.
    #[arg(long, env = "API_GIT_BRIDGE_URL", default_value = "")]
    pub git_bridge_url: String,

    /// URL at which agents reach devart-gateway, without `/v1`.
    #[arg(long, env = "GATEWAY_URL", default_value = "")]
    pub gateway_url: String,

    /// URL of the sandbox runner. If empty, sandbox commands, logs and files are unavailable.
    #[arg(long, env = "API_SANDBOX_URL", default_value = "")]
    pub sandbox_url: String,

    /// Shared secret that authenticates this API to the sandbox runner.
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

    /// Secret in the URLs of RabbitMQ's HTTP auth backend (letters and digits). If empty, all its
    /// requests are refused.
    #[arg(
        long,
        env = "API_BROKER_SECRET",
        default_value = "",
        hide_env_values = true
    )]
    pub broker_secret: SecretString,

    /// RabbitMQ virtual host from which agents consume task notifications.
    #[arg(long, env = "API_BROKER_VHOST", default_value = "/")]
    pub broker_vhost: String,

    /// Origins that browsers may call from, comma-separated; `*` for any. None by default.
    #[arg(long, env = "API_CORS_ORIGINS", default_value = "")]
    pub cors_origins: String,

    /// Request timeout. Must be longer than the longest wait for a task.
    #[arg(
        long,
        env = "API_REQUEST_TIMEOUT_MS",
        default_value = "60000",
        value_parser = milliseconds
    )]
    pub request_timeout: Duration,

    /// Interval of maintenance (due tasks, expired leases). 0 disables it in this process.
    #[arg(
        long,
        env = "API_MAINTAIN_INTERVAL_MS",
        default_value = "1000",
        value_parser = milliseconds
    )]
    pub maintain_interval: Duration,

    /// Maximum number of concurrent claim queries.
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

/// TLS settings. TLS is enabled when a certificate is set.
#[derive(Debug, Clone, clap::Args)]
pub struct TlsArgs {
    /// PEM file with the certificate chain. Reloaded when it changes.
    #[arg(long, env = "API_TLS_CERT", default_value = "")]
    pub tls_cert: String,

    /// File with the certificate's private key (PEM).
    #[arg(long, env = "API_TLS_KEY", default_value = "")]
    pub tls_key: String,
}

impl TlsArgs {
    /// The paths of the certificate and the key, or `None` without TLS.
    ///
    /// # Errors
    /// When only one of them is set, so that a mistake cannot silently disable TLS.
    pub fn files(&self) -> anyhow::Result<Option<(PathBuf, PathBuf)>> {
        match (self.tls_cert.trim(), self.tls_key.trim()) {
            ("", "") => Ok(None),
            ("", _) => bail!("API_TLS_KEY is set, but not API_TLS_CERT"),
            (_, "") => bail!("API_TLS_CERT is set, but not API_TLS_KEY"),
            (cert, key) => Ok(Some((cert.into(), key.into()))),
        }
    }
}

/// Settings that the console receives at startup.
#[derive(Debug, Clone, clap::Args)]
pub struct ConsoleArgs {
    /// Supabase's publishable (anon) key. Required for sign-in when SUPABASE_URL is set.
    #[arg(long, env = "SUPABASE_ANON_KEY", default_value = "")]
    pub supabase_anon_key: String,

    /// Public URL of Grafana. If empty, the console shows no Grafana dashboards.
    #[arg(long, env = "API_GRAFANA_URL", default_value = "")]
    pub grafana_url: String,

    /// URL of your copy of the documentation site. Empty: the console's help names the docs folder.
    #[arg(long, env = "API_DOCS_URL", default_value = "")]
    pub docs_url: String,

    /// Minutes of inactivity after which the console signs a user out.
    #[arg(long, env = "API_CONSOLE_IDLE_MINUTES", default_value = "480")]
    pub console_idle_minutes: NonZeroU32,

    /// The console suggests commands for a clone of the repository. `devart up` sets it.
    #[arg(long, env = "API_CONSOLE_IN_CLONE")]
    pub console_in_clone: bool,
}

/// Sign-in settings for installations without Supabase Auth.
#[derive(Debug, Clone, clap::Args)]
pub struct IssuerArgs {
    /// Public URL of this API, used for links in emails. Default: API_BIND with http:// (https://
    /// with TLS).
    #[arg(long, env = "API_PUBLIC_URL", default_value = "")]
    pub public_url: String,

    /// URL to which users are redirected after an email link or a GitHub sign-in. Default: the
    /// console's `/login/link`, or this API's password page if there is no console.
    #[arg(long, env = "API_SITE_URL", default_value = "")]
    pub site_url: String,

    /// Other allowed redirect URLs, comma-separated. Each includes the paths below it.
    #[arg(long, env = "API_REDIRECT_URLS", default_value = "")]
    pub redirect_urls: String,

    /// Client ID of a GitHub OAuth app whose callback is API_PUBLIC_URL plus /auth/v1/callback. If
    /// empty, GitHub sign-in is disabled.
    #[arg(long, env = "API_GITHUB_CLIENT_ID", default_value = "")]
    pub github_client_id: String,

    /// Client secret of the GitHub OAuth app.
    #[arg(
        long,
        env = "API_GITHUB_CLIENT_SECRET",
        default_value = "",
        hide_env_values = true
    )]
    pub github_client_secret: SecretString,

    /// Base URL of GitHub's website.
    #[arg(long, env = "API_GITHUB_URL", default_value = "https://github.com")]
    pub github_url: String,

    /// Base URL of GitHub's API.
    #[arg(
        long,
        env = "API_GITHUB_API_URL",
        default_value = "https://api.github.com"
    )]
    pub github_api_url: String,

    /// Issuer URL of an OpenID Connect provider. Register API_PUBLIC_URL plus
    /// /auth/v1/oidc/callback there as the redirect URI. If empty, single sign-on is disabled.
    #[arg(long, env = "API_OIDC_ISSUER", default_value = "")]
    pub oidc_issuer: String,

    /// Client ID at the OpenID Connect provider.
    #[arg(long, env = "API_OIDC_CLIENT_ID", default_value = "")]
    pub oidc_client_id: String,

    /// Client secret at the OpenID Connect provider.
    #[arg(
        long,
        env = "API_OIDC_CLIENT_SECRET",
        default_value = "",
        hide_env_values = true
    )]
    pub oidc_client_secret: SecretString,

    /// The provider's name on the login page.
    #[arg(long, env = "API_OIDC_NAME", default_value = "SSO")]
    pub oidc_name: String,

    /// Scopes to request in addition to openid, comma-separated.
    #[arg(long, env = "API_OIDC_SCOPES", default_value = "email,profile")]
    pub oidc_scopes: String,

    /// Audiences that an ID token may have in addition to the client ID, comma-separated.
    #[arg(long, env = "API_OIDC_EXTRA_AUDIENCES", default_value = "")]
    pub oidc_extra_audiences: String,

    /// The claim with a user's email address. Providers verify only the claim email, so another one
    /// needs API_OIDC_TRUST_EMAIL.
    #[arg(long, env = "API_OIDC_EMAIL_CLAIM", default_value = "email")]
    pub oidc_email_claim: String,

    /// The claim that lists a user's groups, or a path such as realm_access.roles.
    #[arg(long, env = "API_OIDC_GROUPS_CLAIM", default_value = "groups")]
    pub oidc_groups_claim: String,

    /// Accept email addresses that the provider does not mark as verified. Only safe if users
    /// cannot choose their address there.
    #[arg(long, env = "API_OIDC_TRUST_EMAIL")]
    pub oidc_trust_email: bool,

    /// Accept only accounts of these Google Workspace domains (the claim hd), comma-separated.
    #[arg(long, env = "API_OIDC_GOOGLE_DOMAINS", default_value = "")]
    pub oidc_google_domains: String,
}

/// Rate limits for callers.
#[derive(Debug, Clone, clap::Args)]
pub struct LimitArgs {
    /// Requests per second per user or agent, apart from an agent's steps and tool calls.
    #[arg(long, env = "API_RATE_LIMIT_PER_PRINCIPAL", default_value = "1000")]
    pub requests_per_principal: NonZeroU32,

    /// Requests per second from one address.
    #[arg(long, env = "API_RATE_LIMIT_PER_ADDRESS", default_value = "5000")]
    pub requests_per_address: NonZeroU32,

    /// Concurrent requests per user. Further requests wait.
    #[arg(long, env = "API_REQUESTS_AT_ONCE_PER_PERSON", default_value = "8")]
    pub requests_at_once_per_person: NonZeroUsize,

    /// Attempts to log in per minute from one address.
    #[arg(long, env = "API_LOGIN_LIMIT_PER_ADDRESS", default_value = "60")]
    pub logins_per_address: NonZeroU32,

    /// Wrong passwords per minute for one account from one address. All addresses that are new to
    /// the account share five times this limit.
    #[arg(long, env = "API_LOGIN_LIMIT_PER_ACCOUNT", default_value = "20")]
    pub logins_per_account: NonZeroU32,

    /// Emails per hour that one IP address can trigger to one recipient. All unknown addresses
    /// share five times this limit.
    #[arg(long, env = "API_MAIL_LIMIT_PER_ACCOUNT", default_value = "6")]
    pub mails_per_account: NonZeroU32,

    /// RabbitMQ logins per minute per agent key. Every connection counts as a login.
    #[arg(long, env = "API_BROKER_LOGIN_LIMIT_PER_AGENT", default_value = "120")]
    pub broker_logins_per_agent: NonZeroU32,

    /// RabbitMQ connections that an agent may open in a burst; after that, one every five minutes.
    #[arg(long, env = "API_BROKER_CONNECTIONS_PER_AGENT", default_value = "250")]
    pub broker_connections_per_agent: NonZeroU32,

    /// Take the caller's address from X-Forwarded-For. Only behind a proxy that sets it.
    #[arg(long, env = "API_TRUST_FORWARDED_FOR")]
    pub trust_forwarded_for: bool,
}

/// Limits on the database resources that searches use.
#[derive(Debug, Clone, clap::Args)]
pub struct SearchArgs {
    /// Additional database connections reserved for searches.
    #[arg(long, env = "API_SEARCH_CONNECTIONS", default_value_t = 2)]
    pub search_connections: u32,

    /// How long a search may take in the database.
    #[arg(long, env = "API_SEARCH_TIMEOUT_MS", default_value = "3000", value_parser = milliseconds)]
    pub search_timeout: Duration,
}

/// Limits and timeouts for client connections.
#[derive(Debug, Clone, clap::Args)]
pub struct ConnectionArgs {
    /// Maximum number of client connections, capped by the open file limit.
    #[arg(long, env = "API_MAX_CONNECTIONS", default_value_t = 4096)]
    pub max_client_connections: usize,

    /// Connections from one address. Not counted behind a proxy (API_TRUST_FORWARDED_FOR).
    #[arg(long, env = "API_MAX_CONNECTIONS_PER_ADDRESS", default_value_t = 1024)]
    pub max_client_connections_per_address: usize,

    /// Timeout for the TLS handshake.
    #[arg(long, env = "API_HANDSHAKE_TIMEOUT_MS", default_value = "10000", value_parser = milliseconds)]
    pub handshake_timeout: Duration,

    /// Timeout for the headers of a connection's first request.
    #[arg(long, env = "API_HEAD_TIMEOUT_MS", default_value = "10000", value_parser = milliseconds)]
    pub head_timeout: Duration,

    /// How long a connection may be idle between requests.
    #[arg(long, env = "API_IDLE_TIMEOUT_MS", default_value = "75000", value_parser = milliseconds)]
    pub idle_timeout: Duration,

    /// Timeout for a client to read a response.
    #[arg(long, env = "API_WRITE_TIMEOUT_MS", default_value = "30000", value_parser = milliseconds)]
    pub write_timeout: Duration,
}

impl ConnectionArgs {
    /// The connection limit per address. Behind a proxy all connections have the same address, so
    /// only the total limit applies.
    pub fn most_per_address(&self, behind_proxy: bool) -> usize {
        match behind_proxy {
            true => self.max_client_connections,
            false => self.max_client_connections_per_address,
        }
    }

    /// The timeouts of client connections.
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

    /// Rejects guessable values for the secrets that authenticate other systems.
    ///
    /// # Errors
    /// When a secret is weak. The error names the setting, but not its value.
    pub fn require_strong_secrets(&self) -> anyhow::Result<()> {
        for secret in self.github_secrets() {
            require_secret("GITHUB_WEBHOOK_SECRET", secret.expose_secret())?;
        }
        let others = [
            ("API_BROKER_SECRET", &self.broker_secret),
            ("API_SANDBOX_SECRET", &self.sandbox_secret),
        ];
        for (name, secret) in others {
            // An empty secret disables the feature, so it grants no access.
            if !secret.expose_secret().trim().is_empty() {
                require_secret(name, secret.expose_secret())?;
            }
        }
        Ok(())
    }

    /// The settings for verifying tokens, including those of Supabase Auth if users sign in there.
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
    fn empty_webhook_secret_counts_as_unset() {
        assert!(
            parse(&["--github-webhook-secret", ""])
                .github_secrets()
                .is_empty()
        );
    }

    #[test]
    fn only_the_total_connection_limit_applies_behind_a_proxy() {
        let connections = parse(&["--max-client-connections", "9"]).connections;
        assert_eq!(connections.most_per_address(true), 9);
        assert_eq!(connections.most_per_address(false), 1024);
    }

    #[test]
    fn incomplete_tls_settings_are_refused() {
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
