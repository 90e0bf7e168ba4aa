//! The Bot API client, which sends messages and receives updates.
//!
//! The token is part of the URL, which is why `devart_kit::http_client` omits URLs from its errors.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use devart_kit::http_client::{HttpAnswer, HttpClient, HttpOptions};
use reqwest::StatusCode;
use secrecy::{ExposeSecret, SecretString};
use serde::Deserialize;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use tokio::sync::OnceCell;

use crate::message::Message;

/// The cap on a requested retry delay, in case a proxy asks for more than Telegram would.
const LONGEST_SILENCE: Duration = Duration::from_secs(3600);

/// The maximum long polling timeout.
pub const LONGEST_WAIT: Duration = Duration::from_secs(50);

/// The number of updates per request, and the response size limit. A button press includes its
/// message, with up to 4096 characters and their formatting entities.
const NEWS_AT_ONCE: u32 = 50;
const LARGEST_NEWS: usize = 8 << 20;

/// The update types that the bot subscribes to.
const WANTED: [&str; 2] = ["message", "callback_query"];

/// Telegram's length limit for the notice shown after a button press.
const LONGEST_NOTE: usize = 200;

/// Telegram refuses this ID. A message without a topic goes there.
const GENERAL_TOPIC: u32 = 1;

/// A Telegram bot.
pub struct Bot {
    api: HttpClient,
    /// A client with a longer timeout, for long polling.
    news: HttpClient,
    token: SecretString,
    is_heard: AtomicBool,
    username: OnceCell<String>,
}

/// The result of a Bot API call.
#[derive(Debug, PartialEq, Eq)]
pub enum Answer {
    /// The call succeeded, with this result.
    Accepted(Value),
    /// Rate-limited, with the retry delay if Telegram specified one.
    Limited {
        error: String,
        after: Option<Duration>,
    },
    /// A permanent error. `is_about_message` is true if a different message might succeed.
    Refused {
        reason: String,
        is_about_message: bool,
    },
    /// The group became a supergroup, which has another id.
    Moved { to: i64, reason: String },
    /// A temporary error. The call may have taken effect.
    Failed { error: String },
}

#[derive(Deserialize)]
struct Reply {
    ok: bool,
    description: Option<String>,
    #[serde(default)]
    parameters: Parameters,
    #[serde(default)]
    result: Value,
}

#[derive(Default, Deserialize)]
struct Parameters {
    /// In seconds.
    retry_after: Option<u64>,
    migrate_to_chat_id: Option<i64>,
}

impl Bot {
    /// Creates a bot for the API at `url`, which has no trailing slash.
    ///
    /// # Errors
    /// When `url` is not an HTTP URL, or this machine has no CA certificates for HTTPS.
    pub fn new(url: &str, token: &str, options: HttpOptions) -> anyhow::Result<Self> {
        let url = format!("{url}/bot{token}");
        let patient = HttpOptions {
            timeout: options.timeout + LONGEST_WAIT,
            largest_answer: LARGEST_NEWS,
            ..options.clone()
        };
        Ok(Self {
            api: HttpClient::new(&url, options)?,
            news: HttpClient::new(&url, patient)?,
            token: token.into(),
            is_heard: AtomicBool::new(true),
            username: OnceCell::new(),
        })
    }

    /// The bot's Telegram ID, which is the prefix of its token. 0 if the token has none.
    pub fn id(&self) -> i64 {
        let token = self.token.expose_secret();
        let number = token.split(':').next().and_then(|it| it.parse().ok());
        number.unwrap_or(0)
    }

    /// The secret that authenticates Telegram's webhook calls. It is a hash of the token, so all
    /// replicas share it and it does not reveal the token.
    pub fn webhook_secret(&self) -> String {
        let token = self.token.expose_secret();
        hex::encode(Sha256::digest(format!("devart webhook {token}")))
    }

    /// Whether the last message reached Telegram with working settings. True before the first one.
    pub fn is_heard(&self) -> bool {
        self.is_heard.load(Ordering::Relaxed)
    }

    /// Whether this is known to be the username of another bot.
    pub async fn is_another(&self, name: &str) -> bool {
        let own = self.username.get_or_try_init(async || {
            match self.call(&self.api, "getMe", &json!({})).await {
                Answer::Accepted(me) => me["username"].as_str().map(str::to_owned).ok_or(()),
                _ => Err(()),
            }
        });
        own.await.is_ok_and(|own| !own.eq_ignore_ascii_case(name))
    }

    /// Sends a message to `CHAT` or `CHAT:TOPIC`, or edits an existing one.
    pub async fn show(&self, address: &str, message: &Message) -> Answer {
        let (chat, topic) = chat_and_topic(address).unwrap_or((address, None));
        let mut arguments = json!({
            "chat_id": chat, "text": message.markdown, "parse_mode": "MarkdownV2",
            "link_preview_options": {"is_disabled": true},
        });
        if !message.buttons.is_empty() {
            arguments["reply_markup"] = json!({"inline_keyboard": message.buttons});
        }
        let answer = match message.replaces {
            None => {
                if let Some(topic) = topic.filter(|it| *it != GENERAL_TOPIC) {
                    arguments["message_thread_id"] = json!(topic);
                }
                self.call(&self.api, "sendMessage", &arguments).await
            }
            Some(id) => {
                arguments["message_id"] = json!(id);
                self.call(&self.api, "editMessageText", &arguments).await
            }
        };
        self.note(chat, &answer);
        answer
    }

    /// Long-polls for updates starting at `offset` (0 for all), for up to `wait`. Telegram then
    /// discards the earlier updates.
    pub async fn news(&self, offset: i64, wait: Duration) -> Answer {
        let arguments = json!({
            "offset": offset, "timeout": wait.as_secs(), "limit": NEWS_AT_ONCE,
            "allowed_updates": WANTED,
        });
        self.call(&self.news, "getUpdates", &arguments).await
    }

    /// Registers the webhook.
    pub async fn open_webhook(&self, url: &str) -> Answer {
        let arguments = json!({
            "url": url, "secret_token": self.webhook_secret(), "allowed_updates": WANTED,
            "max_connections": 8,
        });
        self.call(&self.api, "setWebhook", &arguments).await
    }

    /// Deletes the webhook, which enables polling.
    pub async fn close_webhook(&self) -> Answer {
        self.call(&self.api, "deleteWebhook", &json!({})).await
    }

    /// Acknowledges a button press and shows its result to the user.
    pub async fn answer_press(&self, press: &str, note: &str) -> Answer {
        let note: String = note.chars().take(LONGEST_NOTE).collect();
        let arguments = json!({"callback_query_id": press, "text": note});
        self.call(&self.api, "answerCallbackQuery", &arguments)
            .await
    }

    async fn call(&self, api: &HttpClient, method: &str, arguments: &Value) -> Answer {
        match api.post_json(method, arguments).await {
            Ok(HttpAnswer { status, body, .. }) => {
                understand(status, &body, self.token.expose_secret())
            }
            Err(error) => Answer::Failed {
                error: format!("Telegram {error}"),
            },
        }
    }

    fn note(&self, chat: &str, answer: &Answer) {
        let (outcome, is_heard) = match answer {
            Answer::Accepted(_) => ("accepted", true),
            Answer::Limited { .. } => ("limited", true),
            // A user who has blocked the bot does not make the bridge unhealthy.
            Answer::Refused {
                is_about_message, ..
            } => ("refused", *is_about_message || is_person(chat)),
            Answer::Moved { .. } => ("moved", true),
            Answer::Failed { .. } => ("failed", false),
        };
        metrics::counter!("devart_telegram_messages_total", "outcome" => outcome).increment(1);
        self.is_heard.store(is_heard, Ordering::Relaxed);
    }
}

/// Splits `CHAT` or `CHAT:TOPIC`. `None` if the topic is not a positive number.
pub fn chat_and_topic(address: &str) -> Option<(&str, Option<u32>)> {
    match address.split_once(':') {
        Some((chat, topic)) => Some((chat, Some(topic.parse().ok().filter(|it| *it > 0)?))),
        None => Some((address, None)),
    }
}

/// Whether a chat is private. Groups have negative IDs, and channels have names.
fn is_person(chat: &str) -> bool {
    chat.parse::<i64>().is_ok_and(|id| id > 0)
}

/// Interprets a response from Telegram or from a proxy.
fn understand(status: StatusCode, body: &[u8], token: &str) -> Answer {
    let reply = serde_json::from_slice(body).unwrap_or(Reply {
        ok: false,
        description: None,
        parameters: Parameters::default(),
        result: Value::Null,
    });
    if status.is_success() && reply.ok {
        return Answer::Accepted(reply.result);
    }
    let said = match &reply.description {
        Some(description) => format!("Telegram: {}", without(description, token)),
        None => format!("Telegram returned {status}"),
    };
    if let (true, Some(to)) = (
        status.is_client_error(),
        reply.parameters.migrate_to_chat_id,
    ) {
        return Answer::Moved { to, reason: said };
    }
    match status {
        StatusCode::TOO_MANY_REQUESTS => Answer::Limited {
            error: said,
            after: reply.parameters.retry_after.map(silence),
        },
        _ if status.is_client_error() => Answer::Refused {
            reason: said,
            is_about_message: status == StatusCode::BAD_REQUEST,
        },
        _ => Answer::Failed { error: said },
    }
}

fn silence(seconds: u64) -> Duration {
    LONGEST_SILENCE.min(Duration::from_secs(seconds))
}

/// Redacts the token. An error may echo the request URL, which contains it.
fn without(text: &str, token: &str) -> String {
    [
        token.to_owned(),
        token.replace(':', "%3A"),
        token.replace(':', "%3a"),
    ]
    .iter()
    .fold(text.to_owned(), |text, form| text.replace(form, "<token>"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn answer(status: u16, body: &str) -> Answer {
        understand(
            StatusCode::from_u16(status).expect("a status"),
            body.as_bytes(),
            "12345:SECRET",
        )
    }

    #[test]
    fn token_echoed_by_the_server_is_redacted() {
        for form in ["12345:SECRET", "12345%3ASECRET", "12345%3aSECRET"] {
            let body = json!({"ok": false, "description": format!("no /bot{form}/sendMessage")});
            let Answer::Refused { reason, .. } = answer(404, &body.to_string()) else {
                panic!("not refused");
            };
            assert_eq!(reason, "Telegram: no /bot<token>/sendMessage");
        }
    }

    #[test]
    fn rate_limit_pause_is_capped_at_an_hour() {
        for seconds in [3601, 9_223_372_036_854, u64::MAX] {
            let body = json!({"ok": false, "parameters": {"retry_after": seconds}});
            let Answer::Limited { after, .. } = answer(429, &body.to_string()) else {
                panic!("not limited");
            };
            assert_eq!(after, Some(LONGEST_SILENCE));
        }
    }

    #[test]
    fn only_a_valid_telegram_response_counts_as_success() {
        assert_eq!(
            answer(200, r#"{"ok": true, "result": {"message_id": 1}}"#),
            Answer::Accepted(json!({"message_id": 1}))
        );
        for body in [
            "<html>log in to the hotel's network</html>",
            r#"{"ok": false}"#,
            "",
        ] {
            assert!(matches!(answer(200, body), Answer::Failed { .. }), "{body}");
        }
    }

    #[test]
    fn rate_limit_error_has_the_retry_delay() {
        let body = r#"{"ok": false, "error_code": 429, "description": "Too Many Requests: retry after 7", "parameters": {"retry_after": 7}}"#;
        let Answer::Limited { error, after } = answer(429, body) else {
            panic!("not limited");
        };
        assert_eq!(after, Some(Duration::from_secs(7)));
        assert_eq!(error, "Telegram: Too Many Requests: retry after 7");
        assert!(matches!(
            answer(429, "slow down"),
            Answer::Limited { after: None, .. }
        ));
    }

    #[test]
    fn permanent_refusals_are_distinguished_from_transient_errors() {
        for (status, about_message) in [(400, true), (401, false), (403, false), (404, false)] {
            let refused = Answer::Refused {
                reason: "Telegram: no".to_owned(),
                is_about_message: about_message,
            };
            assert_eq!(
                answer(status, r#"{"ok": false, "description": "no"}"#),
                refused
            );
        }
        for status in [500, 502, 503, 504, 302] {
            assert!(
                matches!(answer(status, "{}"), Answer::Failed { .. }),
                "{status}"
            );
        }
    }

    #[test]
    fn a_group_that_became_a_supergroup_says_its_new_id() {
        let body = r#"{"ok": false, "description": "upgraded", "parameters": {"migrate_to_chat_id": -100123}}"#;
        let Answer::Moved { to, .. } = answer(400, body) else {
            panic!("not moved");
        };
        assert_eq!(to, -100_123);
    }

    #[test]
    fn bot_id_is_the_token_prefix() {
        for (token, id) in [("12345:SECRET", 12345), ("0:stand-in", 0), ("secret", 0)] {
            let bot = Bot::new("http://h", token, HttpOptions::default()).expect("a bot");
            assert_eq!(bot.id(), id);
            assert!(!bot.webhook_secret().contains("SECRET"));
            assert_eq!(bot.webhook_secret().len(), 64);
        }
    }

    #[tokio::test]
    async fn block_in_a_private_chat_is_not_a_bot_failure() {
        let bot = Bot::new("http://h", "1:a", HttpOptions::default()).expect("a bot");
        let blocked = || {
            answer(
                403,
                r#"{"ok": false, "description": "blocked by the user"}"#,
            )
        };
        bot.note("42", &blocked());
        assert!(bot.is_heard());
        bot.note("-42", &blocked());
        assert!(!bot.is_heard());
    }

    #[tokio::test]
    async fn https_is_supported_and_errors_omit_the_url() {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0")
            .await
            .expect("a port");
        let address = listener.local_addr().expect("an address");
        let greeting = tokio::spawn(async move {
            let (stream, _) = listener.accept().await.expect("a client");
            stream.readable().await.expect("bytes");
            let mut first = [0];
            stream.try_read(&mut first).expect("a byte");
            first[0]
        });
        let url = format!("https://{address}");
        let bot = Bot::new(&url, "1:hunter2", HttpOptions::default()).expect("a bot");
        let message = Message::text("hello");
        let Answer::Failed { error } = bot.show("-1", &message).await else {
            panic!("there is nobody");
        };
        assert!(!error.contains("hunter2"), "{error}");
        const TLS_HANDSHAKE: u8 = 22;
        assert_eq!(greeting.await.expect("no panic"), TLS_HANDSHAKE);
        assert!(!bot.is_heard());
    }
}
