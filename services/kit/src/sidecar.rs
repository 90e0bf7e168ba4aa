//! Runs a bridge process: its settings, outbox workers, health endpoint and graceful shutdown.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use axum::Router;
use clap::Args;
use metrics_exporter_prometheus::PrometheusHandle;
use secrecy::{ExposeSecret, SecretString};
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;

use crate::config::{PoolArgs, TelemetryArgs};
use crate::db::{self, Database};
use crate::endpoint::{self, ReadyCheck};
use crate::health::database_problem;
use crate::http_client::{self, install_ring};
use crate::outbox::{self, OutboxHandler, OutboxOptions};
use crate::startup_check::StartupCheck;
use crate::{memory, shutdown, telemetry};

/// A claim that has waited longer than this makes the bridge not ready.
const LONG_SILENCE: Duration = Duration::from_secs(5);

/// The settings that every bridge has.
#[derive(Debug, Clone, Args)]
pub struct SidecarArgs {
    /// Postgres URL, with the bridge's own role `devart_bridge_<bridge>`.
    #[arg(long, env = "BRIDGE_DATABASE_URL", hide_env_values = true)]
    pub database_url: SecretString,

    /// Address and port for the health and metrics endpoints.
    #[arg(long, env = "BRIDGE_BIND", default_value = "127.0.0.1:8090")]
    pub bind: SocketAddr,

    #[command(flatten)]
    pub outbox: OutboxOptions,

    #[command(flatten)]
    pub pool: PoolArgs,

    #[command(flatten)]
    pub telemetry: TelemetryArgs,
}

/// A started bridge, with logs, metrics, signal handling and database connections.
pub struct Sidecar {
    /// The database connections.
    pub database: Database,
    /// Cancelled when the process is asked to stop.
    pub shutdown: CancellationToken,
    /// Extra routes to serve beside the health endpoint. Initially empty.
    pub routes: Router,
    /// The endpoint's connection limits, in total and per address.
    pub places: (usize, usize),
    args: SidecarArgs,
    metrics: PrometheusHandle,
}

impl Sidecar {
    /// Initializes the process without starting its work. Does not need the database to be up.
    /// `application` is its `application_name` in Postgres.
    ///
    /// # Errors
    /// When a setting is invalid.
    pub fn start(args: SidecarArgs, application: &str) -> anyhow::Result<Self> {
        memory::give_big_blocks_back();
        install_ring();
        telemetry::init_logs(&args.telemetry)?;
        http_client::check_settings()?;
        let metrics = telemetry::init_metrics()?;
        let shutdown = shutdown::on_signal()?;
        let url = args.database_url.expose_secret();
        let options = db::connect_options(url, application, &args.pool)
            .context("BRIDGE_DATABASE_URL is not a valid database URL")?;
        let listening = db::listen_options(url, application, &args.pool).context(
            "DATABASE_DIRECT_URL (or BRIDGE_DATABASE_URL if it is not set) cannot be used for \
             LISTEN",
        )?;
        Ok(Self {
            database: Database::open(options, listening, &args.pool, &shutdown),
            shutdown,
            routes: Router::new(),
            places: endpoint::PLACES,
            args,
            metrics,
        })
    }

    /// Runs `work`, and shuts it down if the startup check finds a different schema version.
    ///
    /// # Errors
    /// When the schema does not match, or `work` fails.
    pub async fn lead<F>(self, work: impl FnOnce(Self) -> F) -> anyhow::Result<()>
    where
        F: Future<Output = anyhow::Result<()>>,
    {
        let startup_check = StartupCheck::ask(self.database.pool.clone(), &self.shutdown);
        let outcome = work(self).await;
        startup_check.outcome().await?;
        outcome
    }

    /// Delivers the handler's topic until shutdown.
    ///
    /// # Errors
    /// When the address is in use, or the role may not deliver the topic.
    pub async fn run<H: OutboxHandler>(mut self, handler: H) -> anyhow::Result<()> {
        let handler = Arc::new(handler);
        let asked = Arc::clone(&handler);
        let trouble: ReadyCheck = Arc::new(move || {
            let handler = Arc::clone(&asked);
            Box::pin(async move { handler.trouble().await })
        });
        let _endpoint = self.open(trouble).await?;
        self.deliver(handler).await
    }

    /// Serves health, metrics and `routes` until the handle is dropped. `trouble` reports why
    /// deliveries are failing. A bridge with several topics calls this instead of `run`.
    ///
    /// # Errors
    /// When the address is in use.
    pub async fn open(&mut self, trouble: ReadyCheck) -> anyhow::Result<AbortOnDropHandle<()>> {
        let (metrics, routes) = (self.metrics.clone(), std::mem::take(&mut self.routes));
        let ready = self.ready_check(trouble);
        endpoint::serve(self.args.bind, metrics, ready, routes, self.places).await
    }

    /// Enables one topic and delivers it until the process is asked to stop.
    ///
    /// # Errors
    /// When the role may not deliver it.
    pub async fn deliver<H: OutboxHandler>(&self, handler: H) -> anyhow::Result<()> {
        let (database, shutdown) = (self.database.clone(), self.shutdown.clone());
        self.args.outbox.validate()?;
        let registering = outbox::register_topic(&database.pool, H::TOPIC);
        shutdown.run_until_cancelled(registering).await;
        outbox::run(database, handler, self.args.outbox, shutdown).await
    }

    fn ready_check(&self, trouble: ReadyCheck) -> ReadyCheck {
        let (database, shutdown) = (self.database.clone(), self.shutdown.clone());
        Arc::new(move || {
            let (database, shutdown) = (database.clone(), shutdown.clone());
            let trouble = Arc::clone(&trouble);
            Box::pin(async move {
                if shutdown.is_cancelled() {
                    return Some("it is stopping".to_owned());
                }
                if let Some(trouble) = silence(&database) {
                    return Some(trouble);
                }
                if let Some(problem) = database_problem(&database.pool).await {
                    return Some(problem.to_string());
                }
                trouble().await
            })
        })
    }
}

/// Detects a hung claim. One connection can hang while the others still respond.
fn silence(database: &Database) -> Option<String> {
    let silent = database
        .pulse
        .silent_for()
        .filter(|it| *it > LONG_SILENCE)?;
    let seconds = silent.as_secs();
    Some(format!("the database has not responded for {seconds} s"))
}
