//! A bridge as a process: from its settings to an outbox worker with a health endpoint, and to its
//! orderly end.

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

/// A claim that was not answered for longer is no usual one.
const LONG_SILENCE: Duration = Duration::from_secs(5);

/// The settings that every bridge has.
#[derive(Debug, Clone, Args)]
pub struct SidecarArgs {
    /// Postgres, as the bridge's own role `devart_bridge_<bridge>`.
    #[arg(long, env = "BRIDGE_DATABASE_URL", hide_env_values = true)]
    pub database_url: SecretString,

    /// Address and port of health and metrics.
    #[arg(long, env = "BRIDGE_BIND", default_value = "127.0.0.1:8090")]
    pub bind: SocketAddr,

    #[command(flatten)]
    pub outbox: OutboxOptions,

    #[command(flatten)]
    pub pool: PoolArgs,

    #[command(flatten)]
    pub telemetry: TelemetryArgs,
}

/// A started bridge: logs, metrics, signals and the way to the database.
pub struct Sidecar {
    /// The way to the database.
    pub database: Database,
    /// Cancelled when the process is asked to stop.
    pub shutdown: CancellationToken,
    /// What the bridge serves beside its health, for systems that call it. At first nothing.
    pub routes: Router,
    /// For how many connections it serves that, in all and from one address.
    pub places: (usize, usize),
    args: SidecarArgs,
    metrics: PrometheusHandle,
}

impl Sidecar {
    /// Starts everything but the work. Does not need the database to be up. `application` is the
    /// name that Postgres shows.
    ///
    /// # Errors
    /// When a setting is unusable.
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

    /// Does the work of the bridge, unless the database's first answer is that its schema is not
    /// this program's.
    ///
    /// # Errors
    /// Then, and those of the work.
    pub async fn lead<F>(self, work: impl FnOnce(Self) -> F) -> anyhow::Result<()>
    where
        F: Future<Output = anyhow::Result<()>>,
    {
        let startup_check = StartupCheck::ask(self.database.pool.clone(), &self.shutdown);
        let outcome = work(self).await;
        startup_check.outcome().await?;
        outcome
    }

    /// Delivers the handler's topic until the process is asked to stop.
    ///
    /// # Errors
    /// When the address is taken, or the role may not deliver the topic.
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

    /// Answers about health and metrics, and serves the routes, until the handle is dropped.
    /// `trouble`: why messages do not get through. For a bridge that then delivers several topics.
    ///
    /// # Errors
    /// When the address is taken.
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

/// One connection may have fallen silent while the others answer.
fn silence(database: &Database) -> Option<String> {
    let silent = database
        .pulse
        .silent_for()
        .filter(|it| *it > LONG_SILENCE)?;
    let seconds = silent.as_secs();
    Some(format!("the database has not responded for {seconds} s"))
}
