//! What people do in the stand-in's chats, told to the bot as Telegram does: when it asks, or by
//! calling its webhook.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::{Context, Result, ensure};
use devart_kit::http_client;
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout_at};

/// Telegram's header by which a webhook knows it.
const SECRET: &str = "x-telegram-bot-api-secret-token";

/// What was not taken is told again so often, with a pause between.
const MOST_CALLS: u32 = 300;
const BETWEEN_CALLS: Duration = Duration::from_millis(100);

/// Updates on their way to the bot.
pub(super) struct People {
    state: Mutex<State>,
    /// Counts what those who ask must look at again.
    changes: watch::Sender<u64>,
}

#[derive(Default)]
struct State {
    waiting: VecDeque<Value>,
    last_id: i64,
    /// Who asked last; those before get no answer.
    asker: u64,
    webhook: Option<Webhook>,
}

/// Where the bot wants to be called.
#[derive(Debug, Clone, Deserialize)]
pub(super) struct Webhook {
    url: String,
    #[serde(default)]
    secret_token: String,
}

/// How the bot asks for updates.
#[derive(Debug, Deserialize)]
pub(super) struct Question {
    #[serde(default)]
    offset: i64,
    #[serde(default)]
    timeout: u64,
    #[serde(default = "most_updates")]
    limit: usize,
}

fn most_updates() -> usize {
    100
}

impl People {
    pub fn new() -> Self {
        // Another run's numbers must not come again: the bot knows what it has done.
        let since_1970 = SystemTime::now().duration_since(UNIX_EPOCH);
        let last_id = since_1970.map_or(0, |it| it.as_millis() as i64);
        let state = State {
            last_id,
            ..State::default()
        };
        Self {
            state: Mutex::new(state),
            changes: watch::channel(0).0,
        }
    }

    /// Tells the bot of an update, which gets its number here unless it has one.
    pub fn tell(self: &Arc<Self>, mut update: Value) {
        let mut state = self.state();
        if let Some(update) = update.as_object_mut()
            && !update.contains_key("update_id")
        {
            state.last_id += 1;
            update.insert("update_id".to_owned(), json!(state.last_id));
        }
        match state.webhook.clone() {
            Some(webhook) => drop(tokio::spawn(call(webhook, update))),
            None => state.waiting.push_back(update),
        }
        drop(state);
        self.wake();
    }

    /// The updates from the offset on, or why there is no answer: another asks at the same time, or
    /// a webhook is called.
    pub async fn ask(&self, question: &Question) -> Result<Value, &'static str> {
        let mut changes = self.changes.subscribe();
        let asker = self.begin_to_ask(question.offset);
        self.wake();
        let deadline = Instant::now() + Duration::from_secs(question.timeout);
        loop {
            changes.borrow_and_update();
            let is_late = Instant::now() >= deadline;
            if let Some(answer) = self.look(asker, question.limit, is_late) {
                return answer;
            }
            let _ = timeout_at(deadline, changes.changed()).await;
        }
    }

    /// Gives the next update this id, as Telegram may after a quiet week.
    pub fn restart_ids(&self, first: i64) {
        self.state().last_id = first - 1;
    }

    /// How many updates the bot has not confirmed.
    pub fn unconfirmed(&self) -> usize {
        self.state().waiting.len()
    }

    /// Confirms what is before the offset. Telegram ignores one that is far beyond its newest update.
    fn begin_to_ask(&self, offset: i64) -> u64 {
        let mut state = self.state();
        let id = |update: &Value| update["update_id"].as_i64();
        let newest = state.waiting.iter().filter_map(id).max();
        if newest.is_some_and(|newest| offset <= newest.saturating_add(11)) {
            state
                .waiting
                .retain(|update| id(update).is_none_or(|id| id >= offset));
        }
        state.asker += 1;
        state.asker
    }

    fn look(&self, asker: u64, limit: usize, is_late: bool) -> Option<Result<Value, &'static str>> {
        let state = self.state();
        if state.webhook.is_some() {
            return Some(Err(
                "Conflict: can't use getUpdates method while webhook is active; \
                 use deleteWebhook to delete the webhook first",
            ));
        }
        if state.asker != asker {
            return Some(Err("Conflict: terminated by other getUpdates request; \
                 make sure that only one bot instance is running"));
        }
        let updates: Vec<&Value> = state.waiting.iter().take(limit).collect();
        (is_late || !updates.is_empty()).then(|| Ok(json!(updates)))
    }

    /// Calls this webhook from now on, with what waits, too; or none.
    pub fn set_webhook(&self, webhook: Option<Webhook>) {
        let mut state = self.state();
        if let Some(webhook) = &webhook {
            for update in std::mem::take(&mut state.waiting) {
                tokio::spawn(call(webhook.clone(), update));
            }
        }
        state.webhook = webhook;
        drop(state);
        self.wake();
    }

    fn wake(&self) {
        self.changes.send_modify(|count| *count += 1);
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

async fn call(webhook: Webhook, update: Value) {
    for _ in 0..MOST_CALLS {
        match call_once(&webhook, &update).await {
            Ok(()) => return,
            Err(_) => sleep(BETWEEN_CALLS).await,
        }
    }
    warn!("the webhook did not take {update}");
}

async fn call_once(webhook: &Webhook, update: &Value) -> Result<()> {
    let client = http_client::local().timeout(Duration::from_secs(30));
    let request = client.build().context("making an HTTP client")?;
    let request = request.post(&webhook.url).json(update);
    let answer = request.header(SECRET, &webhook.secret_token).send().await?;
    ensure!(answer.status().is_success(), "{}", answer.status());
    Ok(())
}
