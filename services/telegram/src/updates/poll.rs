//! Long polling for updates. A lease ensures that one process polls at a time.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, bail};
use devart_kit::reconnect::Pauses;
use serde_json::Value;
use tokio::task::JoinHandle;
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use super::{FIRST_PAUSE, Intake, LONGEST_PAUSE};
use crate::bot::{Answer, Bot};
use crate::intent::update_id;
use crate::people::People;

/// How long the lease outlasts the polling timeout. It delays the takeover from a killed process.
const TURN_MARGIN: Duration = Duration::from_secs(15);

/// How often a process tries to acquire the lease while another holds it.
const BETWEEN_TURNS: Duration = Duration::from_secs(2);

/// The timeout for releasing the lease at shutdown.
const FAREWELL: Duration = Duration::from_secs(2);

/// A handle to the polling task.
pub struct Polling {
    stop: CancellationToken,
    running: JoinHandle<()>,
}

struct Poller {
    bot: Arc<Bot>,
    people: People,
    intake: Intake,
    /// Identifies this process among the bot's replicas.
    holder: Uuid,
    wait: Duration,
    /// The offset for the next poll, which confirms the last batch; 0 if there is nothing to
    /// confirm. It is reset after use, because after a week without updates Telegram restarts its
    /// IDs at a random value, possibly below the offset.
    offset: i64,
}

impl Polling {
    /// Polls until `stop`, with the long polling timeout `wait`.
    pub fn begin(bot: Arc<Bot>, people: People, wait: Duration, stop: CancellationToken) -> Self {
        let poller = Poller {
            intake: Intake::new(people.clone(), Arc::clone(&bot)),
            bot,
            people,
            holder: Uuid::new_v4(),
            wait,
            offset: 0,
        };
        let running = tokio::spawn(poller.run(stop.clone()));
        Self { stop, running }
    }

    /// Stops polling and releases the lease, so that another process can take over immediately.
    pub async fn end(self) {
        self.stop.cancel();
        // The task ends within this time, or has panicked.
        let _ = timeout(2 * FAREWELL, self.running).await;
    }
}

impl Poller {
    async fn run(mut self, stop: CancellationToken) {
        stop.run_until_cancelled(self.ask_for_ever()).await;
        let farewell = self.people.take_turn(self.bot.id(), self.holder, 0);
        // If the release fails, the lease expires by itself.
        let _ = timeout(FAREWELL, farewell).await;
    }

    async fn ask_for_ever(&mut self) {
        let mut pauses = Pauses::new(FIRST_PAUSE, LONGEST_PAUSE);
        loop {
            match self.ask().await {
                Ok(true) => pauses = Pauses::new(FIRST_PAUSE, LONGEST_PAUSE),
                Ok(false) => sleep(BETWEEN_TURNS).await,
                Err(error) => {
                    tracing::warn!("cannot poll Telegram for updates: {error:#}");
                    sleep(pauses.after(Duration::ZERO)).await;
                }
            }
        }
    }

    /// Polls once. Returns false if another process holds the lease.
    async fn ask(&mut self) -> anyhow::Result<bool> {
        let turn = (self.wait + TURN_MARGIN).as_secs();
        let is_ours = self.people.take_turn(self.bot.id(), self.holder, turn);
        if !is_ours.await.context("acquiring the polling lease")? {
            self.offset = 0;
            return Ok(false);
        }
        match self.bot.news(self.offset, self.wait).await {
            Answer::Accepted(Value::Array(updates)) => self.take(&updates).await?,
            Answer::Accepted(_) => bail!("the Telegram response is not a list"),
            Answer::Limited { error, after } => {
                sleep(after.unwrap_or_default()).await;
                bail!(error);
            }
            Answer::Refused { reason, .. } | Answer::Moved { reason, .. } => {
                // Polling is rejected while a webhook is registered, perhaps by an earlier
                // configuration.
                self.bot.close_webhook().await;
                bail!(reason);
            }
            Answer::Failed { error } => bail!(error),
        }
        Ok(true)
    }

    /// Handles updates in order. The next poll confirms them.
    async fn take(&mut self, updates: &[Value]) -> anyhow::Result<()> {
        for update in updates {
            self.intake.take_patiently(update).await;
        }
        let newest = updates.iter().filter_map(update_id).max();
        let next = newest.map_or(0, |id| id.saturating_add(1));
        let previous = std::mem::replace(&mut self.offset, next);
        if !updates.is_empty() && (newest.is_none() || next == previous) {
            bail!("Telegram sent a repeated update, or one without an ID");
        }
        Ok(())
    }
}
