//! The bridge's settings, parsed once at start.

use std::time::Duration;

use anyhow::anyhow;
use clap::{Command, CommandFactory, FromArgMatches, Parser};
use devart_core::libpq_url::Login;
use devart_kit::config::milliseconds;
use devart_kit::sidecar::SidecarArgs;
use devart_kit::strong_secret::require_login;
use lapin::uri::{AMQPUri, SASLMechanism};
use secrecy::{ExposeSecret, SecretString};

/// The AMQP heartbeat timeout, unless the URL sets one.
const HEARTBEAT_SECONDS: u16 = 10;

/// The default batch size and concurrency. A broker confirms hundreds of messages as fast as one,
/// so larger batches save database commits (`make bench`, `bridge`).
const STEP: &str = "500";

/// Publishes task notifications to RabbitMQ.
#[derive(Debug, Clone, Parser)]
#[command(name = "devart-rabbitmq", version)]
pub struct Config {
    /// The broker: amqp://user:password@host:port/vhost, or amqps:// with TLS. The broker's
    /// certificate must be signed by an authority that this machine trusts, or that the file
    /// SSL_CERT_FILE names.
    #[arg(long, env = "RABBITMQ_URL", hide_env_values = true)]
    pub rabbitmq_url: SecretString,

    /// How often queues are reconciled with the database, so that every waiting task has a
    /// notification.
    #[arg(long, env = "BRIDGE_LANE_CHECK_INTERVAL_MS", default_value = "30000", value_parser = milliseconds)]
    pub lane_check_interval: Duration,

    /// A queue is recreated if it confirms no message for this long while the broker accepts
    /// messages.
    #[arg(long, env = "BRIDGE_CONFIRM_TIMEOUT_MS", default_value = "30000", value_parser = milliseconds)]
    pub confirm_timeout: Duration,

    #[command(flatten)]
    pub sidecar: SidecarArgs,
}

impl Config {
    /// Parses the arguments and environment. Exits with a message if they are invalid.
    pub fn read() -> Self {
        let matches = Self::with_own_defaults().get_matches();
        Self::from_arg_matches(&matches).unwrap_or_else(|error| error.exit())
    }

    fn with_own_defaults() -> Command {
        Self::command()
            .mut_arg("batch_size", |it| it.default_value(STEP))
            .mut_arg("concurrency", |it| it.default_value(STEP))
    }

    /// Disables lapin's log unless the filter names it. lapin logs errors that it also returns,
    /// including the expected "not found" when checking for a queue.
    pub fn with_quiet_client(mut self) -> Self {
        let filter = &mut self.sidecar.telemetry.log_filter;
        if !filter.contains("lapin") {
            let asked_for = match filter.trim() {
                "" => "info",
                asked_for => asked_for,
            };
            *filter = format!("{asked_for},lapin=off");
        }
        self
    }

    /// Parses the broker's URL.
    ///
    /// # Errors
    /// When RABBITMQ_URL is not an AMQP URL, or its password is weak. The error omits the URL.
    pub fn broker_address(&self) -> anyhow::Result<AMQPUri> {
        let url = self.rabbitmq_url.expose_secret();
        let mut address: AMQPUri = url
            .parse()
            .map_err(|error| anyhow!("RABBITMQ_URL is not an amqp:// or amqps:// URL: {error}"))?;
        let password = "the password in RABBITMQ_URL (guest, if there is none)";
        require_login(password, &login(&address))?;
        address.query.heartbeat.get_or_insert(HEARTBEAT_SECONDS);
        Ok(address)
    }
}

/// The credentials that lapin will use. It defaults the user and password to `guest`.
fn login(address: &AMQPUri) -> Login {
    let userinfo = address.authority.userinfo.clone();
    let without_password = [
        Some(SASLMechanism::External),
        Some(SASLMechanism::Anonymous),
    ];
    Login {
        host: address.authority.host.clone(),
        user: userinfo.username,
        password: match without_password.contains(&address.query.auth_mechanism) {
            true => String::new(),
            false => userinfo.password,
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(url: &str) -> Config {
        let arguments = [
            "devart-rabbitmq",
            "--rabbitmq-url",
            url,
            "--database-url",
            "postgres://a@b/c",
        ];
        let matches = Config::with_own_defaults().try_get_matches_from(arguments);
        Config::from_arg_matches(&matches.expect("arguments")).expect("a configuration")
    }

    #[test]
    fn batch_size_and_concurrency_default_to_500() {
        let options = parse("amqp://h/").sidecar.outbox;
        assert_eq!((options.batch_size, options.concurrency), (500, 500));
    }

    #[test]
    fn a_dead_connection_is_noticed_soon_unless_the_url_says_otherwise() {
        let heartbeat = |url| {
            let address = parse(url).broker_address().expect("a broker's URL");
            address.query.heartbeat
        };
        assert_eq!(heartbeat("amqp://127.0.0.1/"), Some(HEARTBEAT_SECONDS));
        assert_eq!(heartbeat("amqps://127.0.0.1/?heartbeat=60"), Some(60));
    }

    #[test]
    fn invalid_url_is_refused_without_being_echoed() {
        let error = parse("http://u:hunter2@h/")
            .broker_address()
            .expect_err("refused");
        assert!(error.to_string().contains("RABBITMQ_URL"), "{error}");
        assert!(!error.to_string().contains("hunter2"), "{error}");
    }

    #[test]
    fn default_login_is_refused_unless_the_broker_is_local() {
        let address = |url: &str| parse(url).broker_address();
        for login in ["guest:guest@", "me@", ""] {
            let error = address(&format!("amqp://{login}mq.example.org/")).expect_err(login);
            assert!(error.to_string().contains("RABBITMQ_URL"), "{error}");
            assert!(address(&format!("amqp://{login}127.0.0.1/")).is_ok());
        }
        assert!(address("amqps://mq.example.org/?auth_mechanism=external").is_ok());
    }

    #[test]
    fn client_library_logs_only_on_request() {
        let filter = |asked_for: &str| {
            let mut config = parse("amqp://h/");
            config.sidecar.telemetry.log_filter = asked_for.to_owned();
            config.with_quiet_client().sidecar.telemetry.log_filter
        };
        assert_eq!(filter(""), "info,lapin=off");
        assert_eq!(filter("debug"), "debug,lapin=off");
        assert_eq!(filter("info,lapin=trace"), "info,lapin=trace");
    }

    #[test]
    fn debug_output_hides_the_password() {
        assert!(!format!("{:?}", parse("amqp://u:hunter2@h/")).contains("hunter2"));
    }
}
