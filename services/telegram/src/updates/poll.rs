//! Asking Telegram for news, one process at a time.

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

/// How long a turn lasts beyond the time that Telegram may wait: a successor of a process that was
/// killed comes so much later.
const TURN_MARGIN: Duration = Duration::from_secs(15);

/// How often a process asks for its turn while another has it.
const BETWEEN_TURNS: Duration = Duration::from_secs(2);

/// For giving the turn back at the end.
const FAREWELL: Duration = Duration::from_secs(2);

/// A process that asks for news.
pub struct Polling {
    stop: CancellationToken,
    running: JoinHandle<()>,
}

struct Poller {
    bot: Arc<Bot>,
    people: People,
    intake: Intake,
    /// Who we are among the processes of this bot.
    holder: Uuid,
    wait: Duration,
    /// Confirms the last batch; 0 when there is nothing to confirm. It must not be kept any longer:
    /// after a quiet week Telegram restarts its ids at random, possibly below it.
    offset: i64,
}

impl Polling {
    /// Asks until `stop`; Telegram may wait for `wait` before it says that there is nothing.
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

    /// Ends it in good order, so that the next process has its turn at once.
    pub async fn end(self) {
        self.stop.cancel();
        // It takes no longer than that, unless it panicked.
        let _ = timeout(2 * FAREWELL, self.running).await;
    }
}

impl Poller {
    async fn run(mut self, stop: CancellationToken) {
        stop.run_until_cancelled(self.ask_for_ever()).await;
        let farewell = self.people.take_turn(self.bot.id(), self.holder, 0);
        // Unless it is given back it ends by itself.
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

    /// Whether it was our turn.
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
                // It does not answer as long as it calls somebody: as we were told before, perhaps.
                self.bot.close_webhook().await;
                bail!(reason);
            }
            Answer::Failed { error } => bail!(error),
        }
        Ok(true)
    }

    /// One after the other, as they were done. With the next question Telegram forgets them.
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
