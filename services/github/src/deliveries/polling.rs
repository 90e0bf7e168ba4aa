//! Passes the events in an App's delivery log to the database, oldest first. The database records
//! each GUID with its effects, so a restart or a second bridge repeats nothing.

use std::collections::{HashMap, HashSet};
use std::time::{Duration, Instant};

use devart_kit::nul::without_nul;
use serde_json::{Value, json};
use time::OffsetDateTime;

use super::log::{self, Attempt};
use crate::access::Access;
use crate::refusal::{Kind, OfGithub, Refusal};
use crate::store::Store;

/// Deliveries appear in the log minutes late, so each poll reads this period again.
const OVERLAP: Duration = Duration::from_mins(30);

/// After this time, a delivery that GitHub fails to return is recorded with the error.
const RETRY_TIME: Duration = Duration::from_hours(1);

/// The number of events in one call of the database's filter.
const BATCH: usize = 1000;

#[derive(Default)]
pub struct Poller {
    /// When each event that GitHub does not return first failed.
    failing: HashMap<String, Instant>,
    /// The installations whose permissions this process has stored.
    installations: HashSet<u64>,
}

impl Poller {
    /// Processes new events from `since` on. Takes and returns the time up to which all are done.
    pub async fn poll(
        &mut self,
        store: &Store,
        app: &Access,
        since: OffsetDateTime,
        until: Option<OffsetDateTime>,
    ) -> Result<OffsetDateTime, Refusal> {
        let from = until.map_or(since, |it| since.max(it - OVERLAP));
        let (mut attempts, mut until) = log::back_to(app, from).await?;
        attempts.sort_by_key(|it| (it.delivered_at, it.id));
        let mut guids = HashSet::new();
        attempts.retain(|it| it.delivered_at >= since && guids.insert(it.guid.clone()));
        self.failing.retain(|guid, _| guids.contains(guid));
        for batch in attempts.chunks(BATCH) {
            let describe =
                |it: &Attempt| json!({"guid": it.guid, "event": it.event, "action": it.action});
            let listed = without_nul(batch.iter().map(describe).collect());
            let wanted = store.deliveries_to_read(&listed).await?;
            for attempt in batch.iter().filter(|it| wanted.contains(&it.guid)) {
                match self.take(store, app, attempt).await {
                    Ok(()) => {
                        self.record_grants(store, app, attempt.installation_id)
                            .await
                    }
                    Err(it) if concerns_all(&it) => return Err(it),
                    Err(refusal) => {
                        tracing::warn!("cannot read the delivery {} yet: {refusal}", attempt.guid);
                        until = until.min(attempt.delivered_at);
                    }
                }
            }
        }
        Ok(until)
    }

    async fn take(
        &mut self,
        store: &Store,
        app: &Access,
        attempt: &Attempt,
    ) -> Result<(), Refusal> {
        let Attempt {
            id, guid, event, ..
        } = attempt;
        let refusal = match log::read(app, *id).await {
            Ok(delivery) => return receive(store, guid, event, &delivery, false).await,
            Err(refusal) if concerns_all(&refusal) => return Err(refusal),
            Err(refusal) => refusal,
        };
        // A listed delivery may not be readable yet.
        let may_pass = !refusal.is_permanent() || refusal.is_missing();
        let first_failure = self
            .failing
            .entry(guid.clone())
            .or_insert_with(Instant::now);
        if may_pass && first_failure.elapsed() < RETRY_TIME {
            return Err(refusal);
        }
        Ok(store
            .receive_polled(guid, event, Err(&refusal.words), false)
            .await?)
    }

    /// For `devart doctor`, since the installation's own event may be older than polling.
    async fn record_grants(&mut self, store: &Store, app: &Access, id: Option<u64>) {
        if let Some(id) = id.filter(|it| !self.installations.contains(it))
            && let Ok(installation) = app.get(&format!("/app/installations/{id}")).await
            && store.record_grants(&installation).await.is_ok()
        {
            self.installations.insert(id);
        }
    }
}

/// Processes an event again, as its redelivery to the API would.
pub async fn repeat(store: &Store, app: &Access, id: u64) -> Result<(), Refusal> {
    let delivery = log::read(app, id).await?;
    let (Some(guid), Some(event)) = (delivery["guid"].as_str(), delivery["event"].as_str()) else {
        return Err(Refusal::unreadable("it lacks guid or event"));
    };
    receive(store, guid, event, &delivery, true).await
}

/// A payload that is missing, or that the database refuses, is recorded with the reason.
async fn receive(
    store: &Store,
    guid: &str,
    event: &str,
    delivery: &Value,
    is_repeat: bool,
) -> Result<(), Refusal> {
    let payload = without_nul(delivery["request"]["payload"].clone());
    let outcome = match payload.is_object() {
        true => store
            .receive_polled(guid, event, Ok(&payload), is_repeat)
            .await
            .map_err(Refusal::from),
        false => Err(Refusal::invalid("GitHub's log does not have it")),
    };
    match outcome {
        Err(it) if it.is_permanent() => Ok(store
            .receive_polled(guid, event, Err(&it.words), is_repeat)
            .await?),
        outcome => outcome,
    }
}

/// Whether the other deliveries would fail in the same way.
fn concerns_all(refusal: &Refusal) -> bool {
    matches!(refusal.kind, Kind::Limited(_) | Kind::Unauthenticated)
}
