//! Receives updates by webhook.

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::to_bytes;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::routing::post;
use devart_kit::reconnect::Pauses;
use subtle::ConstantTimeEq;
use tokio::time::{sleep, timeout};

use super::{FIRST_PAUSE, Intake, LONGEST_PAUSE};
use crate::bot::{Answer, Bot};
use crate::people::People;

/// The path that Telegram calls, directly or through a proxy.
const PATH: &str = "/telegram";

/// The header that authenticates Telegram.
const SECRET: &str = "x-telegram-bot-api-secret-token";

/// An update has at most a message of 4096 characters, plus the message of a pressed button.
const LARGEST_UPDATE: usize = 1 << 20;
const BODY_TIMEOUT: Duration = Duration::from_secs(10);

/// The handler of [`PATH`].
pub struct Webhook {
    intake: Intake,
    secret: String,
}

impl Webhook {
    pub fn new(bot: Arc<Bot>, people: People) -> Self {
        Self {
            secret: bot.webhook_secret(),
            intake: Intake::new(people, bot),
        }
    }

    /// The route that receives updates.
    pub fn router(self) -> Router {
        Router::new()
            .route(PATH, post(receive))
            .with_state(Arc::new(self))
    }

    /// Registers `url` as the webhook, retrying until Telegram accepts it.
    pub async fn open(bot: Arc<Bot>, url: String) {
        let mut pauses = Pauses::new(FIRST_PAUSE, LONGEST_PAUSE);
        loop {
            let why = match bot.open_webhook(&url).await {
                Answer::Accepted(_) => {
                    tracing::info!("the Telegram webhook is registered");
                    return;
                }
                Answer::Limited { error, .. } | Answer::Failed { error } => error,
                Answer::Refused { reason, .. } | Answer::Moved { reason, .. } => reason,
            };
            tracing::warn!("cannot register TELEGRAM_WEBHOOK_URL yet: {why}");
            sleep(pauses.after(Duration::ZERO)).await;
        }
    }

    fn knows(&self, request: &Request) -> bool {
        let shown = request.headers().get(SECRET);
        shown.is_some_and(|it| it.as_bytes().ct_eq(self.secret.as_bytes()).into())
    }
}

/// Handles an update. Telegram resends it after any status other than 200.
async fn receive(State(webhook): State<Arc<Webhook>>, request: Request) -> StatusCode {
    if !webhook.knows(&request) {
        return StatusCode::UNAUTHORIZED;
    }
    let body = to_bytes(request.into_body(), LARGEST_UPDATE);
    let Ok(Ok(body)) = timeout(BODY_TIMEOUT, body).await else {
        return StatusCode::BAD_REQUEST;
    };
    let Ok(update) = serde_json::from_slice(&body) else {
        return StatusCode::BAD_REQUEST;
    };
    match webhook.intake.take(&update).await {
        Ok(()) => StatusCode::OK,
        Err(error) => {
            tracing::warn!(%error, "an update failed, and Telegram will resend it: {error}");
            StatusCode::SERVICE_UNAVAILABLE
        }
    }
}
