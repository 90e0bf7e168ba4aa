//! The reconcile loop. Each round compares the desired state with the observed state and corrects
//! the differences.
//!
//! Slow operations (a slow cluster, a sandbox that does not start) run in the background, so that
//! they delay no other sandbox.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::time::Duration;

use metrics::{gauge, histogram};
use time::OffsetDateTime;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use super::leader::Leadership;
use super::operation::{Done, Failure, Operations, Told};
use super::step::{Step, is_news, step};
use super::store::Store;
use super::{Desired, Observed, Phase, Runner, RunnerError, Status};
use crate::listener::Wakeups;

/// There is a round at least this often.
const INTERVAL: Duration = Duration::from_secs(5);

/// After a round, the loop pauses for this multiple of its duration, so that thousands of changing
/// sandboxes do not saturate a CPU.
const REST: u32 = 2;

/// The delay before retrying a sandbox whose operation failed.
const PAUSE: Duration = Duration::from_secs(5);

/// The reconcile loop of one process.
pub(super) struct Reconciler<R> {
    runner: Arc<R>,
    store: Store,
    errands: Operations,
    /// The earliest retry time of each sandbox whose operation failed.
    pauses: HashMap<Uuid, Instant>,
    /// The sandboxes that have been sent a token, with the start time that it was sent for.
    introduced: HashMap<Uuid, Option<OffsetDateTime>>,
    /// Whether this process is the leader.
    lead: Leadership,
    /// The last round's error, for the readiness check.
    trouble: watch::Sender<Option<String>>,
}

/// Why a round failed.
#[derive(Debug, thiserror::Error)]
enum RoundError {
    #[error("the database returned an error or is unreachable: {0}")]
    Database(#[from] sqlx::Error),
    #[error("{0}")]
    Runner(#[from] RunnerError),
}

impl<R: Runner> Reconciler<R> {
    pub fn new(runner: Arc<R>, store: Store, trouble: watch::Sender<Option<String>>) -> Self {
        let lead = store.lead.clone();
        Self {
            runner,
            store,
            errands: Operations::new(lead.clone()),
            pauses: HashMap::new(),
            introduced: HashMap::new(),
            lead,
            trouble,
        }
    }

    /// Runs rounds until shutdown. Waits out outages of the database or cluster.
    pub async fn run(mut self, mut wakeups: Wakeups, shutdown: CancellationToken) {
        let runner = Arc::clone(&self.runner);
        let mut rested = Instant::now();
        let mut next = rested;
        loop {
            tokio::select! {
                () = shutdown.cancelled() => break,
                done = self.errands.done() => {
                    if self.settle(done).await {
                        next = next.min(rested);
                    }
                }
                () = wakeups.next() => next = next.min(rested),
                () = runner.changed() => next = next.min(rested),
                () = sleep_until(next) => {
                    let began_at = Instant::now();
                    let outcome = self.round().await;
                    self.note(outcome);
                    let took = began_at.elapsed();
                    histogram!("devart_sandbox_round_duration_seconds").record(took);
                    rested = Instant::now() + took * REST;
                    next = Instant::now() + INTERVAL;
                }
            }
        }
        self.end().await;
    }

    fn note(&self, outcome: Result<(), RoundError>) {
        let trouble = outcome.err().map(|error| error.to_string());
        if let Some(trouble) = &trouble {
            tracing::warn!("sandboxes are left as they are: {trouble}");
        }
        self.trouble.send_replace(trouble);
    }

    async fn round(&mut self) -> Result<(), RoundError> {
        if !self.acts().await? {
            return Ok(());
        }
        let outcome = self.put_right().await;
        if self.lead.is_in_doubt() {
            // Another process took over during the round, which is not an error.
            self.acts().await?;
            return Ok(());
        }
        outcome
    }

    async fn put_right(&mut self) -> Result<(), RoundError> {
        // Read the desired state first. An observed sandbox that is missing from it is either an
        // orphan or was created after the read. The database decides which.
        let wishes = self.store.wishes().await?;
        let observed = self.runner.observe().await?;
        // Observing may have been slow, so check the lease again.
        if !self.acts().await? {
            return Ok(());
        }
        gauge!("devart_sandboxes_observed").set(observed.len() as f64);
        let mut there: HashMap<_, _> = observed.into_iter().map(|it| (it.id, it)).collect();
        let mut news = wishes.unreadable;
        for Observed { id, .. } in &news {
            there.remove(id);
        }
        self.forget(&wishes.desired);
        for desired in wishes.desired {
            let seen = there.remove(&desired.id);
            news.extend(self.tend(desired, seen));
        }
        there.retain(|id, _| !self.errands.is_busy(*id));
        news.extend(there.into_values());
        self.tell(&news).await?;
        Ok(())
    }

    /// Renews the lease if it is due, and returns whether this process is the leader.
    async fn acts(&mut self) -> sqlx::Result<bool> {
        if self.lead.is_due() {
            let trouble = self.runner.trouble().await;
            let enforced = self.runner.enforced();
            let before = self.lead.lease_token();
            let asked = self.store.ask_for_lead(trouble.as_deref(), &enforced);
            asked.await?;
            if self.lead.lease_token() != before {
                // Another leader may have issued new tokens and exited before delivering them.
                self.introduced.clear();
            }
            if self.lead.lease_token().is_none() {
                self.errands.give_up().await;
                // The new leader reports the state of the stopped sandboxes.
                let _ = self.runner.stop().await;
            }
        }
        Ok(self.lead.lease_token().is_some())
    }

    /// Drops expired retry delays, and the token records of sandboxes that are not desired.
    fn forget(&mut self, desired: &[Desired]) {
        let now = Instant::now();
        self.pauses.retain(|_, until| *until > now);
        let desired: HashSet<Uuid> = desired.iter().map(|it| it.id).collect();
        self.introduced.retain(|id, _| desired.contains(id));
    }

    /// Starts the operation that a sandbox needs. Returns its observed state if the row differs.
    fn tend(&mut self, desired: Desired, seen: Option<Observed>) -> Option<Observed> {
        let id = desired.id;
        if self.errands.is_busy(id) {
            return None;
        }
        let news = seen.clone().filter(|it| is_news(&desired, it));
        match step(&desired, seen.as_ref()) {
            _ if self.pauses.contains_key(&id) => {}
            Step::Miss(phase) => {
                let errand = look(Arc::clone(&self.runner), desired, phase);
                self.errands.begin(id, errand);
            }
            Step::Leave => self.introduce(&desired, seen),
            Step::Apply => {
                let errand = apply(Arc::clone(&self.runner), desired);
                self.errands.begin(id, errand);
            }
            Step::Remove => {
                let errand = remove(Arc::clone(&self.runner), desired);
                self.errands.begin(id, errand);
            }
        }
        news
    }

    /// Delivers a token to a sandbox that has just started. A sandbox without egress needs none.
    fn introduce(&mut self, desired: &Desired, seen: Option<Observed>) {
        let Some(seen) = seen.filter(|it| it.phase == Phase::Running) else {
            return;
        };
        let (id, started_at) = (desired.id, seen.started_at);
        if desired.egress.is_empty() || self.introduced.get(&id) == Some(&started_at) {
            return;
        }
        self.introduced.insert(id, started_at);
        let (runner, store) = (Arc::clone(&self.runner), self.store.clone());
        self.errands.begin(id, async move {
            let token = store.token(id).await;
            let token = token.map_err(|error| RunnerError::Later(error.to_string()))?;
            if let Some(token) = token {
                runner.deliver(id, &token.into()).await?;
            }
            Ok(None)
        });
    }

    /// Reports the results of operations. Returns true if a round is needed soon: a sandbox has
    /// started and may need a token, or another process has become the leader.
    async fn settle(&mut self, done: Vec<Done>) -> bool {
        if self.lead.is_in_doubt() {
            // The database would reject this process's reports.
            return true;
        }
        let mut news = Vec::new();
        for Done { id, told } in done {
            match told {
                Ok(told) => news.extend(told),
                Err(Failure { error, is_awaited }) => {
                    tracing::warn!(sandbox.id = %id, "sandbox {id}: {error}");
                    self.pauses.insert(id, Instant::now() + PAUSE);
                    self.introduced.remove(&id);
                    news.extend(is_awaited.then(|| why_it_does_not_run(id, &error)));
                }
            }
        }
        if let Err(error) = self.tell(&news).await {
            // The next round observes the same state again.
            tracing::warn!(%error, "cannot record the status of sandboxes: {error}");
        }
        self.lead.is_in_doubt() || news.iter().any(|it| it.phase == Phase::Running)
    }

    /// Reports to the database, and removes the orphans that it returns.
    async fn tell(&mut self, news: &[Observed]) -> sqlx::Result<()> {
        for orphan in self.store.report(news).await? {
            let runner = Arc::clone(&self.runner);
            self.errands.begin(orphan, async move {
                runner.remove(orphan, Duration::ZERO).await?;
                Ok(None)
            });
        }
        Ok(())
    }

    async fn end(mut self) {
        self.errands.give_up().await;
        let ended = self.runner.stop().await;
        if let Err(error) = self.store.report(&ended).await {
            tracing::warn!(%error, "cannot record that sandboxes have ended: {error}");
        }
    }
}

/// Brings a sandbox to its desired state.
async fn apply(runner: Arc<impl Runner>, desired: Desired) -> Told {
    let observed = runner.apply(&desired).await.map_err(|error| Failure {
        error,
        is_awaited: matches!(desired.status, Status::Requested | Status::Provisioning),
    })?;
    Ok(Some(observed))
}

/// Ends a sandbox.
async fn remove(runner: Arc<impl Runner>, desired: Desired) -> Told {
    let observed = runner.remove(desired.id, desired.grace()).await?;
    Ok(Some(observed))
}

/// Looks up a sandbox that was not observed, and reconciles it. If it does not exist, reports the
/// phase `missing`.
async fn look(runner: Arc<impl Runner>, desired: Desired, missing: Phase) -> Told {
    let Some(seen) = runner.look(desired.id).await? else {
        return Ok(Some(Observed {
            generation: Some(desired.generation),
            ..Observed::new(desired.id, missing)
        }));
    };
    match step(&desired, Some(&seen)) {
        Step::Apply => apply(runner, desired).await,
        Step::Remove => remove(runner, desired).await,
        Step::Leave | Step::Miss(_) => Ok(Some(seen).filter(|it| is_news(&desired, it))),
    }
}

/// The state to report for a failed start. `Refused` is permanent, and other errors are retried.
fn why_it_does_not_run(id: Uuid, error: &RunnerError) -> Observed {
    let phase = match error {
        RunnerError::Refused(_) => Phase::Failed,
        _ => Phase::Provisioning,
    };
    Observed::new(id, phase).because(&error.to_string())
}
