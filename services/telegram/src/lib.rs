//! The bridge to Telegram: alerts and approvals that the database writes to the outbox are told to
//! people, and what linked people want is handed to the database, which does it with their rights.
//!
//! ```text
//! outbox ──► handler ──► chat (one message a second) ──► bot ──► Telegram
//! database ◄── people ◄── updates (poll or webhook) ◄───────────────┘
//! ```
//!
//! Telegram takes about one message per second and chat. A process keeps to that (`rate_limit`):
//! alerts that wait for a chat become one message, as many as fit (`chat`). Processes do not know
//! of each other, so N replicas may write N messages a second; then Telegram answers 429, and they
//! wait as long as it says. One replica is enough: a second one only shortens an outage.

mod answer;
mod bot;
mod chat;
mod chats;
mod command;
pub mod config;
mod handler;
mod intent;
mod message;
mod notification;
mod people;
mod question;
mod rate_limit;
mod updates;
mod usage;

use std::sync::Arc;

use clap::Parser;
use devart_kit::sidecar::Sidecar;
use tokio_util::task::AbortOnDropHandle;

use config::{Config, Telegram, Updates};
use handler::Alerts;
use people::People;
use updates::{Polling, Webhook};

/// The process, from its settings to its orderly end. Here and not in `main.rs`, where all that
/// this library has compiled of other crates would be compiled again.
///
/// # Errors
/// When a setting is unusable, the address of health and metrics is taken, or the database role may
/// not deliver the topic.
#[tokio::main]
pub async fn main() -> anyhow::Result<()> {
    let config = Config::parse();
    let sidecar = Sidecar::start(config.sidecar.clone(), "devart-telegram")?;
    sidecar.lead(|sidecar| run(&config, sidecar)).await
}

/// Tells people, and does what they want, until the process is asked to stop. Needs neither
/// Telegram nor the database to be up.
async fn run(config: &Config, sidecar: Sidecar) -> anyhow::Result<()> {
    match config.telegram()? {
        Some(telegram) => speak(telegram, sidecar).await,
        None => {
            tracing::warn!("TELEGRAM_BOT_TOKEN is not set: alerts are only logged");
            sidecar.run(Alerts::only_logged()).await
        }
    }
}

async fn speak(telegram: Telegram, mut sidecar: Sidecar) -> anyhow::Result<()> {
    let bot = Arc::new(telegram.bot);
    let people = People::new(sidecar.database.pool.clone());
    let has_buttons = telegram.updates != Updates::Off;
    let alerts = Alerts::to(
        Arc::clone(&bot),
        telegram.chats,
        people.clone(),
        has_buttons,
    );
    match telegram.updates {
        Updates::Poll(wait) => {
            let polling = Polling::begin(bot, people, wait, sidecar.shutdown.child_token());
            let outcome = sidecar.run(alerts).await;
            polling.end().await;
            outcome
        }
        Updates::Webhook(url) => {
            sidecar.routes = Webhook::new(Arc::clone(&bot), people).router();
            let _opening = AbortOnDropHandle::new(tokio::spawn(Webhook::open(bot, url)));
            sidecar.run(alerts).await
        }
        Updates::Off => sidecar.run(alerts).await,
    }
}
