//! Reports to the database how the bridge is connected, and gets the events that did not reach the
//! API. An App without a URL has its delivery log polled. For any other App, GitHub is asked to
//! repeat failed deliveries, which it does not do by itself.

pub mod log;
pub mod polling;

use std::sync::Arc;
use std::time::{Duration, Instant};

use time::OffsetDateTime;

use crate::access::Access;
use crate::config::Config;
use crate::store::Polling;
use crate::topics::Bridge;
use polling::Poller;

/// The delay before the first report is tried again.
const DATABASE_RETRY: Duration = Duration::from_secs(2);

struct Watcher<'a> {
    bridge: &'a Bridge,
    config: &'a Config,
}

pub async fn watch(bridge: Arc<Bridge>, config: Config) {
    let watcher = Watcher {
        bridge: &bridge,
        config: &config,
    };
    // This does not wait for GitHub, which may be down.
    while let Err(error) = watcher.report(None, None).await {
        tracing::warn!("cannot report to the database: {error}");
        tokio::time::sleep(DATABASE_RETRY).await;
    }
    let (mut poller, mut is_first) = (Poller::default(), true);
    loop {
        if let Err(error) = watcher.period(&mut poller, is_first).await {
            tracing::warn!("cannot look at the App's deliveries: {error}");
            let retry = config
                .github_polling_interval
                .min(config.github_deliveries_interval);
            tokio::time::sleep(retry).await;
        }
        is_first = false;
    }
}

impl Watcher<'_> {
    /// Takes one `GITHUB_DELIVERIES_INTERVAL_MS`, so that a change of the App's URL is noticed.
    async fn period(&self, poller: &mut Poller, is_first: bool) -> anyhow::Result<()> {
        let (started, length) = (Instant::now(), self.config.github_deliveries_interval);
        let app = self.bridge.github.as_ref().and_then(|it| it.app());
        let has_no_url = match app {
            // A mock or a proxy that starts with this process may not be up yet.
            Some(app) if is_first => log::has_no_url(&app.without_health()).await?,
            Some(app) => log::has_no_url(app).await?,
            None => false,
        };
        let mut state = self.report(Some(has_no_url), None).await?;
        match (app, state.polling_since) {
            (Some(app), Some(since)) if has_no_url => loop {
                let store = &self.bridge.store;
                let until = poller.poll(store, app, since, state.polled_until).await?;
                state = self.report(None, Some(until)).await?;
                tokio::time::sleep(self.config.github_polling_interval).await;
                if started.elapsed() >= length {
                    return Ok(());
                }
            },
            // An API that started with this process may not be ready, and each redelivery is
            // requested only once.
            (Some(app), since) if !is_first => {
                if let Err(error) = self.request_missed(app, since).await {
                    tracing::warn!("cannot look for deliveries that failed: {error}");
                }
            }
            _ => {}
        }
        tokio::time::sleep(length).await;
        Ok(())
    }

    /// Queues an outbox message for each missed event (`topics/redelivery.rs`), so that the
    /// requests survive a crash. Events that polling has skipped as too old stay skipped.
    async fn request_missed(
        &self,
        app: &Access,
        since: Option<OffsetDateTime>,
    ) -> anyhow::Result<()> {
        let failed = log::failed(app, since).await?;
        if failed.is_empty() {
            return Ok(());
        }
        for guid in self.bridge.store.missed(&failed).await? {
            tracing::info!(%guid, "asking GitHub to redeliver {guid}, which failed");
        }
        Ok(())
    }

    async fn report(
        &self,
        is_polling: Option<bool>,
        polled_until: Option<OffsetDateTime>,
    ) -> sqlx::Result<Polling> {
        let github = self.bridge.github.as_ref();
        let (store, is_demo) = (&self.bridge.store, self.config.github_bridge_is_demo);
        store
            .report_bridge(github, is_demo, is_polling, polled_until)
            .await
    }
}
