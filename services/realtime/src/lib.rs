//! Streams row changes to browsers over the Supabase Realtime protocol, for installations without
//! Supabase. The `@supabase/supabase-js` client works unchanged.
//!
//! `wal` reads changes into `backlog`. `fanout` checks row security in Postgres and puts each
//! change into the `queue` of every `client` that may see it.
//!
//! Nothing is stored: a client that may have missed a change is notified and refetches.
//! docs/design/api.md explains why.

mod access_changes;
mod as_caller;
mod backlog;
mod client;
pub mod config;
mod fanout;
mod filter;
mod followed;
mod handshake;
mod pgoutput;
mod protocol;
mod queue;
mod registry;
mod snapshot;
mod table;
mod viewer;
mod wal;

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use axum::response::IntoResponse;
use devart_kit::auth::Verifier;
use devart_kit::config::{PoolArgs, comma_separated};
use devart_kit::connections::{self, Handlers, Places};
use devart_kit::db::Pool;
use devart_kit::endpoint::{self, ReadyCheck};
use devart_kit::health::database_problem;
use devart_kit::startup_check::StartupCheck;
use devart_kit::{db, descriptors, memory};
use metrics_exporter_prometheus::PrometheusHandle;
use secrecy::ExposeSecret;
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tokio_util::task::{AbortOnDropHandle, TaskTracker};

use client::Shared;
use config::Config;
use fanout::{Fanout, SlowFilters};
use followed::Catalog;
use registry::Registry;
use wal::{Address, Reader, Stream};

const APPLICATION: &str = "devart-realtime";

/// The timeout for evaluating filters on a few hundred rows.
const FILTER_TIMEOUT: Duration = Duration::from_millis(250);
const FILTER_CONNECTIONS: u32 = 2;

const TIDY_INTERVAL: Duration = Duration::from_secs(60);

/// How long shutdown waits for clients to be notified.
const FAREWELL_TIMEOUT: Duration = Duration::from_secs(5);

/// Serves until `shutdown`. Does not need the database to be up.
///
/// # Errors
/// When a setting is invalid, the address cannot be bound, or the database's schema version does
/// not match this program.
pub async fn serve(
    config: Config,
    metrics: PrometheusHandle,
    shutdown: CancellationToken,
) -> anyhow::Result<()> {
    let url = config.database_url.expose_secret();
    let address = Address::parse(url).context(UNUSABLE_URL)?;
    let pool = pool(url, &config.pool)?;
    let filters = pool_of_filters(url, &config.pool)?;
    let registry = Arc::new(Registry::default());
    let (stream, state) = watch::channel(Stream::Away("WAL streaming has not started".to_owned()));
    let (backlog, waiting) = wal::backlog();
    let reader = Reader {
        address,
        registry: Arc::clone(&registry),
        backlog,
        stream,
    };
    let fanout = Fanout {
        registry: Arc::clone(&registry),
        pool: pool.clone(),
        filters: filters.clone(),
        slow_filters: SlowFilters::default(),
    };
    let _reader = AbortOnDropHandle::new(tokio::spawn(reader.run()));
    let _fanout = AbortOnDropHandle::new(tokio::spawn(fanout.run(waiting)));
    let _tidying = AbortOnDropHandle::new(tokio::spawn(stay_small()));
    let shared = Arc::new(Shared {
        verifier: Verifier::new(&config.checking_of_tokens())?,
        pool: pool.clone(),
        filters,
        registry,
        catalog: Catalog::default(),
        stream: state.clone(),
        bounds: config.clients.bounds(),
        clients: TaskTracker::new(),
        shutdown: shutdown.clone(),
    });
    let startup_check = StartupCheck::ask(pool.clone(), &shutdown);
    let ready = ready_check(pool, state, shutdown.clone());
    listen(&config, metrics, ready, Arc::clone(&shared)).await?;
    shared.clients.close();
    let heard = tokio::time::timeout(FAREWELL_TIMEOUT, shared.clients.wait());
    if heard.await.is_err() {
        tracing::warn!("some clients were not notified of the shutdown");
    }
    tracing::info!("stopped");
    startup_check.outcome().await?;
    Ok(())
}

/// Periodically returns free memory to the OS. A burst of changes briefly uses tens of megabytes.
async fn stay_small() {
    loop {
        tokio::time::sleep(TIDY_INTERVAL).await;
        memory::give_free_memory_back();
    }
}

const UNUSABLE_URL: &str = "REALTIME_DATABASE_URL is not a valid database URL";

/// Restricts `search_path` to `pg_catalog`. Policy conditions name all other objects with their
/// schema.
fn pool(url: &str, args: &PoolArgs) -> anyhow::Result<Pool> {
    let options = db::connect_options(url, APPLICATION, args).context(UNUSABLE_URL)?;
    let options = options.options([("search_path", "pg_catalog")]);
    Ok(db::lazy_pool(options, args))
}

fn pool_of_filters(url: &str, args: &PoolArgs) -> anyhow::Result<Pool> {
    let args = PoolArgs {
        max_connections: FILTER_CONNECTIONS,
        statement_timeout: FILTER_TIMEOUT,
        ..args.clone()
    };
    pool(url, &args)
}

/// Serves clients and probes until shutdown.
async fn listen(
    config: &Config,
    metrics: PrometheusHandle,
    ready: ReadyCheck,
    shared: Arc<Shared>,
) -> anyhow::Result<()> {
    let clients = &config.clients;
    let (most, most_per_address) = (
        clients.max_client_connections,
        clients.max_client_connections_per_address,
    );
    let descriptors = descriptors::raise_limit();
    let by_name = Arc::new(Places::new(most, most_per_address, descriptors));
    // Behind a proxy all connections come from its address.
    let (places, by_name) = match clients.trust_forwarded_for {
        true => (
            Arc::new(Places::new(most, most, descriptors)),
            Some(by_name),
        ),
        false => (by_name, None),
    };
    let shutdown = shared.shutdown.clone();
    let context = handshake::Context {
        shared,
        origins: comma_separated(&config.cors_origins),
        places: by_name,
    };
    let socket = TcpListener::bind(config.bind).await.with_context(|| {
        let bind = config.bind;
        format!("cannot listen on {bind}: is the port already taken?")
    })?;
    let bind = socket.local_addr()?;
    tracing::info!(%bind, "serving on ws://{bind}/realtime/v1/websocket");
    let handlers = Handlers {
        router: endpoint::router(metrics, ready).merge(handshake::routes(context)),
        turned_away: handshake::too_many,
        tls: None,
        unreadable: IntoResponse::into_response,
    };
    connections::serve(socket, handlers, places, clients.times(), shutdown).await;
    Ok(())
}

fn ready_check(
    pool: Pool,
    stream: watch::Receiver<Stream>,
    shutdown: CancellationToken,
) -> ReadyCheck {
    Arc::new(move || {
        let (pool, stream, shutdown) = (pool.clone(), stream.clone(), shutdown.clone());
        Box::pin(async move {
            if shutdown.is_cancelled() {
                return Some("it is stopping".to_owned());
            }
            if let Some(problem) = database_problem(&pool).await {
                return Some(problem.to_string());
            }
            match &*stream.borrow() {
                Stream::Live => None,
                Stream::Away(trouble) => Some(trouble.clone()),
            }
        })
    })
}
