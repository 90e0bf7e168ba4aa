//! The loop that claims tasks, and its shutdown.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use anyhow::{Context, Result};
use devart_common::{say, warn};
use reqwest::Method;
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::{Semaphore, watch};
use tokio::task::JoinSet;
use uuid::Uuid;

use crate::api::Api;
use crate::attempt::Attempt;
use crate::cache::Caches;
use crate::cleanup;
use crate::crashes::Crashes;
use crate::leases::{Lease, Leases};
use crate::options::Options;
use crate::program::Program;
use crate::sandbox::Sandbox;

const CLAIM_WAIT_SECONDS: u32 = 20;
const REFUSED: &str = "the API no longer accepts the agent's key";

struct Worker {
    api: Api,
    program: Program,
    sandbox: Option<Sandbox>,
    caches: Option<Caches>,
    options: Options,
    leases: Leases,
    crashes: Crashes,
    slots: Arc<Semaphore>,
}

/// Runs the worker. The first signal lets running commands finish. The second ends them and
/// requeues their tasks.
pub async fn run(
    api: Api,
    program: Program,
    sandbox: Option<Sandbox>,
    options: Options,
) -> Result<()> {
    let concurrency = options.concurrency;
    let worker = Arc::new(Worker {
        caches: sandbox
            .as_ref()
            .and_then(|it| Caches::open(it, options.cache_size)),
        api,
        program,
        sandbox,
        leases: Leases::new(concurrency, options.general_tasks),
        options,
        crashes: Crashes::default(),
        slots: Arc::new(Semaphore::new(concurrency.into())),
    });
    let (drain, mut draining) = watch::channel(false);
    let mut background = JoinSet::new();
    background.spawn(handle_signals(worker.clone(), drain.clone())?);
    worker.leases.start(&worker.api, move || {
        if !drain.send_replace(true) {
            say!("The agent is deactivated. Exiting when the running tasks have finished.");
        }
    })?;
    if worker.options.resume && !worker.options.keep {
        let owner = worker.program.owner(&worker.api);
        background.spawn(cleanup::run(worker.api.clone(), owner));
    }
    background.spawn(cleanup::remove_workspaces());
    let outcome = tokio::select! {
        outcome = claim_tasks(&worker) => outcome,
        _ = draining.wait_for(|it| *it) => Ok(()),
    };
    let _idle = worker.slots.acquire_many(concurrency.into()).await?;
    outcome
}

fn handle_signals(
    worker: Arc<Worker>,
    drain: watch::Sender<bool>,
) -> Result<impl Future<Output = ()>> {
    let mut terminate = signal(SignalKind::terminate())?;
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut hangup = signal(SignalKind::hangup())?;
    Ok(async move {
        loop {
            tokio::select! {
                _ = terminate.recv() => (),
                _ = interrupt.recv() => (),
                _ = hangup.recv() => (),
            }
            match drain.send_replace(true) || worker.options.task.is_some() {
                true => {
                    worker.api.stop_waiting();
                    worker.leases.requeue_all("the runner is shutting down");
                }
                false => say!("Finishing the running tasks. Press Ctrl-C again to requeue them."),
            }
        }
    })
}

/// Returns only if the API refuses the agent, or after the one task of `--task` has begun.
async fn claim_tasks(worker: &Arc<Worker>) -> Result<()> {
    // A heartbeat tells the database which tasks the agent takes, so one must precede the claims.
    loop {
        match worker.leases.beat(&worker.api).await {
            Some(Ok(_)) => break,
            Some(Err(failure)) if failure.status == Some(401) => {
                return Err(failure).context(REFUSED);
            }
            _ => tokio::time::sleep(Duration::from_secs(1)).await,
        }
    }
    loop {
        let slot = worker.slots.clone().acquire_owned().await?;
        let claimed = match worker.options.task {
            Some(id) => start(&worker.api, id).await?,
            None => claim(&worker.api).await?,
        };
        let is_only = worker.options.task.is_some();
        let task = match claimed {
            Some(task) => task,
            None if is_only => return Ok(()),
            None => continue,
        };
        let lease = Lease::deserialize(&task).context("reading a claimed task")?;
        let interrupted = worker.leases.add(lease);
        let worker = worker.clone();
        tokio::spawn(async move {
            let attempt = Attempt {
                api: &worker.api,
                program: &worker.program,
                sandbox: worker.sandbox.as_ref(),
                caches: worker.caches.as_ref(),
                options: &worker.options,
                leases: &worker.leases,
                crashes: &worker.crashes,
                lease,
                task,
                is_turn: OnceLock::new(),
            };
            attempt.run(interrupted).await;
            worker.leases.remove(lease);
            drop(slot);
        });
        if is_only {
            return Ok(());
        }
    }
}

/// `None` if another agent has the task, or it has to wait.
async fn start(api: &Api, id: Uuid) -> Result<Option<Value>> {
    match api
        .change(Method::POST, &format!("/api/tasks/{id}/start"), &json!({}))
        .await
    {
        Err(failure) if failure.status == Some(409) => Ok(None),
        started => Ok(Some(started?)),
    }
}

async fn claim(api: &Api) -> Result<Option<Value>> {
    let body = json!({"max_tasks": 1, "wait_seconds": CLAIM_WAIT_SECONDS});
    let key = Some(Uuid::new_v4());
    let mut has_warned = false;
    loop {
        match api
            .send(Method::POST, "/api/tasks/claim", Some(&body), key)
            .await
        {
            Ok(claimed) => return Ok(claimed["items"].get(0).cloned()),
            Err(failure) if failure.status == Some(401) => {
                return Err(failure).context(REFUSED);
            }
            // A deactivated agent is refused here, and learns why from its next heartbeat.
            Err(failure) if !has_warned => warn!("cannot claim tasks, retrying: {failure}"),
            Err(_) => (),
        }
        has_warned = true;
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}
