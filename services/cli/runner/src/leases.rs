//! Heartbeats: they extend the leases of running tasks, and find out which tasks must end.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use devart_common::warn;
use reqwest::Method;
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::runtime;
use tokio::sync::{RwLock, oneshot};
use tokio::time::{sleep, timeout};
use uuid::Uuid;

use crate::api::{Api, Failure};
use crate::obstacle::Interruption;

/// The time between heartbeats, and so how long a command outlives a cancellation or a budget
/// refusal.
const INTERVAL: Duration = Duration::from_secs(2);
const BEAT_TIMEOUT: Duration = Duration::from_secs(10);

/// The right to work on one attempt of a task.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Deserialize)]
pub struct Lease {
    pub task_id: Uuid,
    pub lease_token: Uuid,
}

impl Lease {
    /// Calls one of the task's routes under this lease.
    pub async fn change(
        self,
        api: &Api,
        method: Method,
        action: &str,
        mut body: Value,
    ) -> Result<Value, Failure> {
        body["lease_token"] = json!(self.lease_token);
        let path = format!("/api/tasks/{}/{action}", self.task_id);
        api.change(method, &path, &body).await
    }

    /// Adds a line of the runner's own to the task's log.
    pub async fn log(self, api: &Api, note: &str) {
        let body = json!({"lines": [{"message": format!("devart: {note}")}]});
        // The attempt does not depend on its log.
        let _logged = self.change(api, Method::POST, "logs", body).await;
    }

    /// Reports that the attempt has stopped after losing its lease, so that the next task of its
    /// concurrency key or conversation can start.
    pub async fn free_slot(self, api: &Api) {
        let path = format!("/api/tasks/{}/free-slot", self.task_id);
        let body = json!({"lease_token": self.lease_token});
        // A task without a key has no slot, and a slot is also freed when the lease expires.
        let _freed = api.send(Method::POST, &path, Some(&body), None).await;
    }

    /// Reports that this attempt lacks the files for which the task's approvals were given.
    pub async fn void_approvals(self, api: &Api) -> Result<(), Failure> {
        match self
            .change(api, Method::POST, "lost-state", json!({}))
            .await
        {
            Err(failure) if failure.status == Some(404) => {
                warn!(
                    "task {}: the API cannot void its approvals; upgrade it",
                    self.task_id
                );
                Ok(())
            }
            reported => reported.map(drop),
        }
    }
}

/// The leases of the running attempts. An attempt that was interrupted has no sender.
#[derive(Clone, Default)]
pub struct Leases {
    running: Arc<Mutex<HashMap<Lease, Option<oneshot::Sender<Interruption>>>>>,
    /// Shared by the heartbeats in flight.
    beats: Arc<RwLock<()>>,
    concurrency: u16,
    takes_general_tasks: bool,
}

impl Leases {
    pub fn new(concurrency: u16, takes_general_tasks: bool) -> Self {
        Self {
            concurrency,
            takes_general_tasks,
            ..Self::default()
        }
    }

    /// Extends the lease until [`Leases::remove`].
    pub fn add(&self, lease: Lease) -> oneshot::Receiver<Interruption> {
        let (sender, receiver) = oneshot::channel();
        self.lock().insert(lease, Some(sender));
        receiver
    }

    pub fn remove(&self, lease: Lease) {
        self.lock().remove(&lease);
    }

    /// Lets the lease expire in a second, which is how the database learns of a crash.
    pub async fn expire(&self, api: &Api, lease: Lease) -> Result<Value, Failure> {
        self.remove(lease);
        // A heartbeat in flight would extend it again.
        drop(self.beats.write().await);
        lease
            .change(api, Method::POST, "extend-lease", json!({"seconds": 1}))
            .await
    }

    pub fn requeue_all(&self, reason: &str) {
        for lease in self.all() {
            self.interrupt(lease, Interruption::Requeue(reason.to_owned()));
        }
    }

    /// Sends heartbeats until the program exits, on a thread that no task's work can block. Calls
    /// `on_deactivated` if the agent is deactivated.
    pub fn start(
        &self,
        api: &Api,
        on_deactivated: impl Fn() + Send + 'static,
    ) -> anyhow::Result<()> {
        let runtime = runtime::Builder::new_current_thread()
            .enable_all()
            .build()?;
        let (leases, api) = (self.clone(), api.reconnected()?);
        std::thread::spawn(move || runtime.block_on(leases.keep(api, on_deactivated)));
        Ok(())
    }

    async fn keep(self, api: Api, on_deactivated: impl Fn()) {
        let mut is_failing = false;
        loop {
            let outcome = self.beat(&api).await;
            match &outcome {
                Some(Ok(response)) if response["stop"] == true => on_deactivated(),
                Some(Err(failure)) if failure.status == Some(401) => {
                    for lease in self.all() {
                        self.interrupt(lease, Interruption::LeaseLost);
                    }
                }
                Some(Err(failure)) if !is_failing => warn!("heartbeat failed, retrying: {failure}"),
                _ => (),
            }
            is_failing = matches!(outcome, Some(Err(_)));
            sleep(INTERVAL).await;
        }
    }

    /// Sends one heartbeat, and interrupts the attempts that must end. None if it timed out.
    pub async fn beat(&self, api: &Api) -> Option<Result<Value, Failure>> {
        let outcome = timeout(BEAT_TIMEOUT, self.send_beat(api)).await.ok();
        if outcome
            .as_ref()
            .is_none_or(|it| it.as_ref().is_err_and(Failure::is_outage))
        {
            api.note_missed_beat();
        }
        outcome
    }

    async fn send_beat(&self, api: &Api) -> Result<Value, Failure> {
        let _in_flight = self.beats.read().await;
        let leases = self.all();
        let tokens: Vec<_> = leases.iter().map(|it| it.lease_token).collect();
        let runner = concat!("devart-runner/", env!("CARGO_PKG_VERSION"));
        let mut body =
            json!({"detail": {"sdk": runner, "pid": std::process::id(), "lease_tokens": tokens}});
        body["detail"]["takes_general_tasks"] = json!(self.takes_general_tasks);
        if leases.len() >= self.concurrency.into() {
            body["detail"]["full_at"] = json!(self.concurrency);
        }
        let response = api
            .send(Method::PUT, "/api/agents/heartbeat", Some(&body), None)
            .await?;
        let is_any_lost = response["leases_extended"].as_u64() < Some(leases.len() as u64);
        for lease in leases {
            let mut stops = response["stops"].as_array().into_iter().flatten();
            let task_id = json!(lease.task_id);
            if let Some(stop) = stops.find(|it| it["task_id"].is_null() || it["task_id"] == task_id)
            {
                let reason = stop["reason"].as_str().unwrap_or("no reason was given");
                self.interrupt(lease, Interruption::Requeue(format!("stopped: {reason}")));
            } else if is_any_lost && is_lost(api, lease).await {
                self.interrupt(lease, Interruption::LeaseLost);
            }
        }
        Ok(response)
    }

    fn interrupt(&self, lease: Lease, interruption: Interruption) {
        if let Some(sender) = self.lock().get_mut(&lease).and_then(Option::take) {
            // The command may have ended by itself.
            let _sent = sender.send(interruption);
        }
    }

    fn all(&self) -> Vec<Lease> {
        self.lock().keys().copied().collect()
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<Lease, Option<oneshot::Sender<Interruption>>>> {
        self.running.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

async fn is_lost(api: &Api, lease: Lease) -> bool {
    let path = format!("/api/tasks/{}/extend-lease", lease.task_id);
    let body = json!({"lease_token": lease.lease_token});
    let extended = api.send(Method::POST, &path, Some(&body), None).await;
    extended.is_err_and(|it| it.is_lease_lost())
}
