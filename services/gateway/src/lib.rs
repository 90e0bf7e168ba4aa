//! The model gateway: serves OpenAI's, Anthropic's and Gemini's APIs, and meters each call.
//!
//! ```text
//! client ─► routes ─► call: begin (SQL) ─► relay: provider ─► client ─► finish (SQL)
//! ```
//!
//! It keeps no state and decides nothing about money: `sql/idempotent/gateway` does. No transaction
//! is open while a provider works.

mod batches;
mod billed_tools;
mod body;
mod call;
pub mod config;
mod conversation;
mod credential;
mod deflated;
mod digest;
mod ending;
mod endpoint;
mod error;
mod estimate;
mod fixed_headers;
mod gemini;
mod in_flight;
mod incoming;
mod input_count;
mod key_file;
mod masking;
mod media;
mod model_list;
mod named_input;
mod observe;
mod other_models;
mod prefixes;
pub mod process;
mod provider_fetch;
mod provider_objects;
pub mod providers;
mod refusal;
mod relay;
mod report;
mod request;
mod routes;
mod settlement;
mod sse;
mod state;
mod store;
mod tags;
mod tools;
mod traffic;
mod turn;
mod unmetered;
mod unsent;
mod usage;
mod vectors;
mod walk;
mod wire;

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use axum::response::IntoResponse;
use devart_kit::connections::{self, Handlers, Places, Times};
use devart_kit::db::Pool;
use devart_kit::endpoint::ReadyCheck;
use devart_kit::health::database_problem;
use devart_kit::startup_check::StartupCheck;
use devart_kit::{db, descriptors};
use metrics_exporter_prometheus::PrometheusHandle;
use secrecy::ExposeSecret;
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;
use tokio_util::task::{AbortOnDropHandle, TaskTracker};

use config::Config;
use in_flight::InFlight;
use providers::Providers;
use state::Gateway;
use store::Store;

const TIMES: Times = Times {
    handshake: Duration::from_secs(10),
    head: Duration::from_secs(10),
    // Clients in Rust and Go reuse a connection for 90 s, and a call fails if it closes under them.
    idle: Duration::from_secs(100),
    write: Duration::from_secs(60),
};

/// Serves until `shutdown`, then finishes the calls in flight. Does not need the database to be up.
///
/// # Errors
/// When a setting is unusable, the address cannot be bound, or the schema of the database is older
/// than this program.
pub async fn serve(
    config: Config,
    providers: Providers,
    metrics: PrometheusHandle,
    shutdown: CancellationToken,
) -> anyhow::Result<()> {
    let url = config.database_url.expose_secret();
    let options = db::connect_options(url, "devart-gateway", &config.pool)
        .context("GATEWAY_DATABASE_URL is not a usable database URL")?;
    let pool = db::lazy_pool(options, &config.pool);
    providers.read_key_files().await;
    let (lost_tickets, lost) = tokio::sync::mpsc::channel(unsent::MOST_TICKETS);
    let in_flight = InFlight::default();
    let gateway = Arc::new(Gateway {
        lost_tickets,
        in_flight: in_flight.clone(),
        store: Store::new(pool.clone(), &providers, config.hold_seconds, move || {
            in_flight.count()
        }),
        providers,
        hold_wait: Duration::from_secs(config.wait_seconds),
        tasks: TaskTracker::new(),
    });
    let renewing = gateway.in_flight.clone().renew(gateway.store.clone());
    let _renewing = AbortOnDropHandle::new(tokio::spawn(renewing));
    let _releasing =
        AbortOnDropHandle::new(tokio::spawn(unsent::release(lost, gateway.store.clone())));
    let startup_check = StartupCheck::ask(pool.clone(), &shutdown);

    let (tools, tool_servers) = tools::router(Arc::clone(&gateway), pool.clone(), &config)?;
    let socket = TcpListener::bind(config.bind).await.with_context(|| {
        let bind = config.bind;
        format!("cannot listen on {bind}: is the port already taken?")
    })?;
    let (bind, providers) = (socket.local_addr()?, gateway.providers.names());
    tracing::info!(%bind, "serving on http://{bind}/v1, providers: {providers}");
    let reporting = report::run(
        Arc::clone(&gateway),
        bind.port(),
        tool_servers,
        shutdown.clone(),
    );
    gateway.tasks.spawn(reporting);
    let probes = devart_kit::endpoint::router(metrics, ready_check(pool, shutdown.clone()));
    let handlers = Handlers {
        router: probes
            .merge(tools)
            .merge(routes::router(Arc::clone(&gateway))),
        turned_away: routes::too_many_connections,
        tls: None,
        unreadable: IntoResponse::into_response,
    };
    // A call takes two descriptors: the client's and the provider's.
    let (most, descriptors) = (config.max_clients, descriptors::raise_limit() / 2);
    let places = Arc::new(Places::new(most, most, descriptors));
    connections::serve(socket, handlers, places, TIMES, shutdown).await;

    gateway.tasks.close();
    gateway.tasks.wait().await;
    tracing::info!("stopped");
    startup_check.outcome().await?;
    Ok(())
}

fn ready_check(pool: Pool, shutdown: CancellationToken) -> ReadyCheck {
    Arc::new(move || {
        let (pool, shutdown) = (pool.clone(), shutdown.clone());
        Box::pin(async move {
            if shutdown.is_cancelled() {
                return Some("the gateway is stopping".to_owned());
            }
            database_problem(&pool).await.map(|it| it.to_string())
        })
    })
}
