//! Telegram's rate limits, per bot and per chat.

use std::time::Duration;

use tokio::time::{Instant, sleep_until};

use crate::bot::Answer;

/// Telegram accepts 30 messages per second from a bot, and each chat may get one per second.
pub const MOST_CHATS: usize = 30;

/// The pause between a response and the chat's next message. Measuring from the response keeps
/// messages a second apart at any latency.
const PAUSE: Duration = Duration::from_secs(1);

/// When a chat may be sent its next message.
pub struct RateLimit {
    free_at: Instant,
}

impl RateLimit {
    /// Allows the first message immediately.
    pub fn new() -> Self {
        Self {
            free_at: Instant::now(),
        }
    }

    /// Waits until the next message may be sent.
    pub async fn wait(&self) {
        sleep_until(self.free_at).await;
    }

    /// Records a response, which starts the pause.
    pub fn answered(&mut self, answer: &Answer) {
        self.free_at = Instant::now() + silence(answer);
    }
}

/// The pause after a response: one second, or the delay that Telegram requested (`retry_after`).
fn silence(answer: &Answer) -> Duration {
    match answer {
        Answer::Limited {
            after: Some(after), ..
        } => PAUSE.max(*after),
        _ => PAUSE,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rate_limit_pause_lasts_at_least_a_second() {
        let limited = |after| Answer::Limited {
            error: String::new(),
            after,
        };
        assert_eq!(
            silence(&limited(Some(Duration::from_secs(9)))),
            Duration::from_secs(9)
        );
        for answer in [
            limited(Some(Duration::ZERO)),
            limited(None),
            Answer::Accepted(serde_json::Value::Null),
        ] {
            assert_eq!(silence(&answer), PAUSE);
        }
    }
}
