//! The bridge's settings, parsed once at start.

use std::time::Duration;

use anyhow::{Context, ensure};
use clap::Parser;
use devart_kit::config::comma_separated;
use devart_kit::http_client::HttpOptions;
use devart_kit::sidecar::SidecarArgs;
use devart_kit::strong_secret::require_token;
use devart_messages::links::Links;
use secrecy::{ExposeSecret, SecretString};

use crate::bot::{Bot, LONGEST_WAIT, chat_and_topic};
use crate::rate_limit::MOST_CHATS;
use crate::updates::Source;

/// Telegram's API.
const OFFICIAL: &str = "https://api.telegram.org";

/// Sends alerts to Telegram and handles users' commands and approvals.
#[derive(Debug, Clone, Parser)]
#[command(name = "devart-telegram", version)]
pub struct Config {
    /// The bot token from BotFather. Without a token, alerts are only logged and acknowledged.
    #[arg(long, env = "TELEGRAM_BOT_TOKEN", hide_env_values = true)]
    pub telegram_bot_token: Option<SecretString>,

    /// Alert recipients: up to 30 chat IDs or channel @names, comma-separated. CHAT:TOPIC chooses
    /// a topic of a forum.
    // Group IDs are negative.
    #[arg(
        long,
        env = "TELEGRAM_CHAT_ID",
        default_value = "",
        allow_hyphen_values = true
    )]
    pub telegram_chat_id: String,

    /// Base URL of the Bot API. The server's certificate must be signed by an authority that this
    /// machine trusts, or that the file SSL_CERT_FILE names.
    #[arg(long, env = "TELEGRAM_API_URL", default_value = OFFICIAL)]
    pub telegram_api_url: String,

    /// Proxy URL, such as http://user:password@host:port. Overrides DEVART_PROXY_URL.
    #[arg(long, env = "TELEGRAM_PROXY_URL", hide_env_values = true)]
    pub telegram_proxy_url: Option<SecretString>,

    /// How to receive updates from Telegram: poll, webhook or off.
    #[arg(long, env = "TELEGRAM_UPDATES", value_enum, default_value = "poll")]
    pub telegram_updates: Source,

    /// With TELEGRAM_UPDATES=webhook: the HTTPS URL that forwards to the path /telegram on
    /// BRIDGE_BIND.
    #[arg(long, env = "TELEGRAM_WEBHOOK_URL", default_value = "")]
    pub telegram_webhook_url: String,

    /// Long polling timeout in seconds, at most 50.
    #[arg(
        long,
        env = "TELEGRAM_POLL_SECONDS",
        default_value_t = 25,
        value_parser = clap::value_parser!(u64).range(1..=LONGEST_WAIT.as_secs())
    )]
    pub telegram_poll_seconds: u64,

    /// Public URL of the API, for links to the console.
    #[arg(long, env = "API_PUBLIC_URL", value_name = "URL", default_value = "")]
    pub public_url: String,

    #[command(flatten)]
    pub sidecar: SidecarArgs,
}

/// The bot and its alert chats.
pub struct Telegram {
    pub bot: Bot,
    /// The alert chats. There is at least one.
    pub chats: Vec<String>,
    pub updates: Updates,
    pub links: Option<Links>,
}

/// How the bridge receives updates.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Updates {
    /// Long polling with this timeout.
    Poll(Duration),
    /// A webhook at this URL.
    Webhook(String),
    Off,
}

impl Config {
    /// Builds the Telegram configuration, or returns `None` if no token is set.
    ///
    /// # Errors
    /// When the token, the chats or a URL is invalid. The error does not contain the token.
    pub fn telegram(&self) -> anyhow::Result<Option<Telegram>> {
        let token = self
            .telegram_bot_token
            .as_ref()
            .map(|it| it.expose_secret().trim());
        let Some(token) = token.filter(|it| !it.is_empty()) else {
            return Ok(None);
        };
        ensure!(
            token
                .chars()
                .all(|it| it.is_ascii_alphanumeric() || ":_-".contains(it)),
            "TELEGRAM_BOT_TOKEN is not a bot token: it has characters other than letters, digits, \
             : _ and -"
        );
        let chats = comma_separated(&self.telegram_chat_id);
        ensure!(
            (1..=MOST_CHATS).contains(&chats.len()),
            "TELEGRAM_CHAT_ID must name 1 to {MOST_CHATS} chats when TELEGRAM_BOT_TOKEN is set, not {}",
            chats.len()
        );
        for chat in &chats {
            ensure!(
                chat_and_topic(chat).is_some(),
                "TELEGRAM_CHAT_ID has {chat}, but the topic in CHAT:TOPIC must be a positive number"
            );
        }
        let url = match self.telegram_api_url.trim().trim_end_matches('/') {
            "" => OFFICIAL,
            url => url,
        };
        require_token("TELEGRAM_BOT_TOKEN", token, url)?;
        let bot = Bot::new(url, token, self.http_options())
            .context("TELEGRAM_API_URL or TELEGRAM_PROXY_URL cannot be used")?;
        let links = (!self.public_url.is_empty()).then(|| self.public_url.parse());
        Ok(Some(Telegram {
            bot,
            chats,
            updates: self.updates()?,
            links: links.transpose().map_err(anyhow::Error::msg)?,
        }))
    }

    fn updates(&self) -> anyhow::Result<Updates> {
        Ok(match self.telegram_updates {
            Source::Poll => Updates::Poll(Duration::from_secs(self.telegram_poll_seconds)),
            Source::Off => Updates::Off,
            Source::Webhook => {
                let url = self.telegram_webhook_url.trim();
                ensure!(
                    url.starts_with("https://") || url.starts_with("http://"),
                    "TELEGRAM_WEBHOOK_URL must be an HTTPS URL when TELEGRAM_UPDATES is webhook"
                );
                Updates::Webhook(url.to_owned())
            }
        })
    }

    fn http_options(&self) -> HttpOptions {
        let proxy = self.telegram_proxy_url.clone();
        HttpOptions {
            // Treat an empty variable, common in `.env` files, as unset.
            proxy: proxy.filter(|url| !url.expose_secret().trim().is_empty()),
            ..HttpOptions::default()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(token: &str, chats: &str, url: &str) -> Config {
        Config::parse_from([
            "devart-telegram",
            "--telegram-bot-token",
            token,
            "--telegram-chat-id",
            chats,
            "--telegram-api-url",
            url,
            "--database-url",
            "postgres://a@b/c",
        ])
    }

    const TOKEN: &str = "123456:hunter2_of-the-tests";

    fn refusal(config: &Config) -> String {
        let error = config.telegram().err().expect("refused");
        format!("{error:#}")
    }

    #[test]
    fn empty_token_counts_as_unset() {
        let config = parse(" ", "1", OFFICIAL);
        assert!(config.telegram().expect("usable").is_none());
    }

    #[test]
    fn several_chats_can_be_configured() {
        let config = parse("1:a", "-100, @ops,", "http://127.0.0.1:1/");
        let telegram = config.telegram().expect("usable").expect("a token");
        assert_eq!(telegram.chats, ["-100", "@ops"]);
    }

    #[test]
    fn a_webhook_needs_an_address() {
        let mut config = parse(TOKEN, "-100", OFFICIAL);
        let updates = |config: &Config| config.telegram().map(|it| it.expect("a token").updates);
        let poll = Updates::Poll(Duration::from_secs(25));
        assert_eq!(updates(&config).expect("usable"), poll);
        config.telegram_updates = Source::Webhook;
        assert!(refusal(&config).contains("TELEGRAM_WEBHOOK_URL"));
        config.telegram_webhook_url = "https://example.org/telegram".to_owned();
        let webhook = Updates::Webhook(config.telegram_webhook_url.clone());
        assert_eq!(updates(&config).expect("usable"), webhook);
    }

    #[test]
    fn invalid_settings_are_named_without_leaking_the_token() {
        for (config, name) in [
            (parse("hunter2:a/b", "1", OFFICIAL), "TELEGRAM_BOT_TOKEN"),
            (parse("hunter2:a", "1", OFFICIAL), "TELEGRAM_BOT_TOKEN"),
            (parse(TOKEN, "", OFFICIAL), "TELEGRAM_CHAT_ID"),
            (parse(TOKEN, "-1:alerts", OFFICIAL), "TELEGRAM_CHAT_ID"),
            (parse(TOKEN, "1", "ftp://h"), "TELEGRAM_API_URL"),
            (parse(TOKEN, "1", "http://a b"), "TELEGRAM_API_URL"),
            (parse(TOKEN, "1", "h"), "TELEGRAM_API_URL"),
        ] {
            let refusal = refusal(&config);
            assert!(refusal.contains(name), "{refusal}");
            assert!(!refusal.contains("hunter2"), "{refusal}");
            assert!(!format!("{config:?}").contains("hunter2"));
        }
    }
}
