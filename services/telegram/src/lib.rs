//! The Telegram bridge. It sends alerts and approval requests from the outbox, and passes linked
//! users' commands to the database, which runs them with those users' permissions.
//!
//! Outgoing messages go through `handler`, `chat` and `bot`. Incoming ones arrive in `updates`, by
//! polling or webhook, and reach the database through `people`.
//!
//! Telegram accepts about one message per second per chat. Each process observes that limit
//! (`rate_limit`) and merges as many waiting alerts as fit into one message (`chat`). Replicas do
//! not coordinate, so N of them may send N messages per second. Telegram then returns 429, and they
//! wait as instructed. One replica is enough: a second one only shortens an outage.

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

/// Runs the process from configuration to graceful shutdown. This is not in `main.rs`, where the
/// generic code of other crates would be compiled a second time.
///
/// # Errors
/// When a setting is invalid, the health and metrics address is in use, or the database role may
/// not deliver the topic.
#[tokio::main]
pub async fn main() -> anyhow::Result<()> {
    let config = Config::parse();
    let sidecar = Sidecar::start(config.sidecar.clone(), "devart-telegram")?;
    sidecar.lead(|sidecar| run(&config, sidecar)).await
}

/// Sends messages and handles commands until shutdown. Needs neither Telegram nor the database to
/// be up.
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
        telegram.links,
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
