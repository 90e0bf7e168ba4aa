//! Outgoing webhooks. Each endpoint with due messages gets a task of its own, so a slow one delays
//! no other. The database decides about retries and disabling (sql/idempotent/webhooks).

mod message;
mod sender;
mod store;

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use devart_kit::http_client::GuardedClients;
use devart_kit::sidecar::Sidecar;
use futures::{StreamExt, stream};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use crate::config::Config;
use sender::{Delivery, Sender};
use store::{Batch, Store};

/// Concurrent requests to one endpoint.
const CONCURRENCY: usize = 16;

/// A batch starts no request after this time, so its last one ends within the lease of 30 s.
const BATCH_TIME: Duration = Duration::from_secs(5);

const PAUSE_AFTER_ERROR: Duration = Duration::from_secs(1);

/// Sends webhooks until the process is asked to stop, and then finishes the requests in flight.
pub(crate) async fn run(config: &Config, sidecar: &Sidecar) -> anyhow::Result<()> {
    // Stalled endpoints must not use up the sockets of the others.
    devart_kit::descriptors::raise_limit();
    let worker = Arc::new(Worker {
        store: Store(sidecar.database.pool.clone()),
        sender: Sender::new(
            GuardedClients::new(
                "WEBHOOK",
                &config.webhook_allowed_networks,
                config.webhook_trust_proxy,
                None,
            )?,
            config.links.clone(),
        ),
        shutdown: sidecar.shutdown.clone(),
    });
    let options = config.sidecar.outbox;
    let mut wakeups = sidecar.database.listener.subscribe("devart_notify.webhook");
    let mut tasks: JoinSet<()> = JoinSet::new();
    let mut running: HashMap<Uuid, tokio::task::AbortHandle> = HashMap::new();
    while let Some(due) = worker.shutdown.run_until_cancelled(worker.due()).await {
        for endpoint in due? {
            let start = || tasks.spawn(Arc::clone(&worker).serve(endpoint));
            running.entry(endpoint).or_insert_with(start);
        }
        tokio::select! {
            () = worker.shutdown.cancelled() => break,
            () = wakeups.next() => {}
            () = sleep(Duration::from_millis(options.poll_ms)) => {}
            Some(_) = tasks.join_next() => {}
        }
        while tasks.try_join_next().is_some() {}
        running.retain(|_, task| !task.is_finished());
    }
    let grace = Duration::from_millis(options.shutdown_grace_ms);
    if tokio::time::timeout(grace, tasks.join_all()).await.is_err() {
        tracing::warn!("webhooks were still in flight after {grace:?}, and will be sent again");
    }
    Ok(())
}

struct Worker {
    store: Store,
    sender: Sender,
    shutdown: CancellationToken,
}

impl Worker {
    /// Returns the endpoints with due messages, retrying while the database is unavailable. Fails
    /// if the login may not send webhooks.
    async fn due(&self) -> anyhow::Result<Vec<Uuid>> {
        loop {
            match self.store.due().await {
                Ok(endpoints) => return Ok(endpoints),
                Err(sqlx::Error::Database(error)) if error.code().as_deref() == Some("42501") => {
                    anyhow::bail!(
                        "BRIDGE_DATABASE_URL must log in as devart_bridge_notify: {error}"
                    );
                }
                Err(error) => tracing::warn!(%error, "cannot look for webhooks, retrying"),
            }
            sleep(PAUSE_AFTER_ERROR).await;
        }
    }

    async fn serve(self: Arc<Self>, endpoint: Uuid) {
        if let Err(error) = self.send_batch(endpoint).await {
            tracing::warn!(%error, %endpoint, "cannot claim or record webhooks, retrying");
            sleep(PAUSE_AFTER_ERROR).await;
        }
    }

    async fn send_batch(&self, endpoint: Uuid) -> sqlx::Result<()> {
        let Some(mut batch) = self.store.claim(endpoint).await? else {
            return Ok(());
        };
        let deliveries = self.deliver(&mut batch).await;
        // Outlasting a short outage of the database avoids sending the batch twice.
        for _ in 0..5 {
            if self
                .store
                .record(endpoint, &batch, &deliveries)
                .await
                .is_ok()
            {
                return Ok(());
            }
            sleep(PAUSE_AFTER_ERROR).await;
        }
        self.store.record(endpoint, &batch, &deliveries).await
    }

    async fn deliver(&self, batch: &mut Batch) -> Vec<Delivery> {
        let started = Instant::now();
        let mut messages = std::mem::take(&mut batch.messages.0).into_iter();
        let mut in_flight = stream::FuturesUnordered::new();
        let mut deliveries = Vec::new();
        loop {
            while in_flight.len() < CONCURRENCY
                && started.elapsed() < BATCH_TIME
                && !self.shutdown.is_cancelled()
                && let Some(message) = messages.next()
            {
                in_flight.push(self.sender.send(&*batch, message));
            }
            match in_flight.next().await {
                Some(delivery) => deliveries.push(delivery),
                None => return deliveries,
            }
        }
    }
}
