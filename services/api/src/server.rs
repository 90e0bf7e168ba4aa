//! Starts the server and its background tasks, and shuts them down gracefully.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use devart_api_access::sign_in::email::deliver_emails;
use devart_api_access::sign_in::providers::IdentityProviders;
use devart_api_base::config::Config;
use devart_api_base::error::ApiError;
use devart_api_base::pools;
use devart_api_base::state::AppState;
use devart_kit::config::comma_separated;
use devart_kit::connections::{self, Handlers, Tls};
use devart_kit::listener::{Listener, Wakeups};
use devart_kit::memory;
use devart_kit::startup_check::StartupCheck;
use metrics_exporter_prometheus::PrometheusHandle;
use tokio::net::{TcpListener, TcpSocket};
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;

use crate::http::{cors, security_headers};
use crate::{app, console};

/// Fires when tasks became claimable.
const TASKS_CHANNEL: &str = "devart_tasks";

/// Fires when a search query has been embedded.
const KNOWLEDGE_CHANNEL: &str = "devart_knowledge";

/// Fires when a sandbox starts or ends.
const SANDBOXES_CHANNEL: &str = "devart_sandbox_states";

/// How long in-flight requests may continue after the shutdown signal.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(20);

/// The listen backlog. It is large because all agents reconnect at once after a restart. The kernel
/// caps it at `net.core.somaxconn`.
const BACKLOG: u32 = 16_384;

/// Serves until `shutdown`, then drains in-flight requests. Does not need the database to be up.
///
/// # Errors
/// When a setting is invalid, the address cannot be bound, or the schema of the database is older
/// than this program.
pub async fn serve(
    config: Config,
    metrics: PrometheusHandle,
    shutdown: CancellationToken,
) -> anyhow::Result<()> {
    config.require_strong_secrets()?;
    let listening = pools::listen_options(&config)?;
    let cors = cors::layer(&comma_separated(&config.cors_origins))?;
    let state = AppState::new(&config, console::is_built(), metrics, shutdown.clone())?;
    let providers = state
        .issuer()
        .ok()
        .map(|issuer| IdentityProviders::new(&config.issuer, &issuer.public_url))
        .transpose()?;
    let tls = tls(&config, &shutdown)?;
    let socket = listen(config.bind).with_context(|| {
        format!(
            "cannot listen on {}: is the port already taken?",
            config.bind
        )
    })?;
    let listener = Listener::spawn(listening, shutdown.clone());
    let wakeups = listener.subscribe(TASKS_CHANNEL);
    tokio::spawn(call_claims(state.clone(), wakeups));
    let embeddings = listener.subscribe(KNOWLEDGE_CHANNEL);
    tokio::spawn(tell(state.clone(), embeddings, |state| &state.embedded));
    let sandboxes = listener.subscribe(SANDBOXES_CHANNEL);
    tokio::spawn(tell(state.clone(), sandboxes, |state| {
        &state.sandbox_changed
    }));
    let emails = tokio::spawn(deliver_emails(state.clone(), listener, shutdown.clone()));
    Arc::clone(&state.limits).forget_quiet_keys(shutdown.clone());
    let startup_check = StartupCheck::ask(state.pools.readiness.clone(), &shutdown);
    tokio::spawn(keep_asking_for_the_schema(state.clone()));
    tokio::spawn(watch_tasks(state.clone()));
    if !config.maintain_interval.is_zero() {
        let (state, shutdown) = (state.clone(), shutdown.clone());
        tokio::spawn(async move {
            let pool = state.pools.upkeep.clone();
            state.maintenance.run(pool, shutdown).await;
        });
    }
    let handlers = Handlers {
        router: app::router(state.clone(), providers, cors)?,
        turned_away: too_many_connections,
        tls,
        unreadable,
    };
    // Building the router has freed the structures of the OpenAPI document.
    memory::give_free_memory_back();
    let (scheme, bind) = (
        if state.speaks_tls { "https" } else { "http" },
        socket.local_addr()?,
    );
    tracing::info!(%bind, "serving on {scheme}://{bind}");
    let server = connections::serve(
        socket,
        handlers,
        Arc::clone(&state.places),
        config.connections.times(),
        shutdown.clone(),
    );
    tokio::select! {
        () = server => {}
        () = drain_deadline(&shutdown) => {
            tracing::warn!("requests were still in progress after {DRAIN_TIMEOUT:?}");
        }
    }
    // The email worker is also shutting down. Emails that it does not finish are retried later.
    let _ = tokio::time::timeout(DRAIN_TIMEOUT, emails).await;
    let outcome = startup_check.outcome().await;
    state.pools.close().await;
    tracing::info!("stopped");
    outcome.map_err(anyhow::Error::from)
}

fn listen(address: SocketAddr) -> std::io::Result<TcpListener> {
    let socket = match address {
        SocketAddr::V4(_) => TcpSocket::new_v4()?,
        SocketAddr::V6(_) => TcpSocket::new_v6()?,
    };
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    socket.listen(BACKLOG)
}

/// Loads the TLS certificate, if one is configured.
fn tls(config: &Config, shutdown: &CancellationToken) -> anyhow::Result<Option<Tls>> {
    let Some((certificate, key)) = config.tls.files()? else {
        return Ok(None);
    };
    let tls = Tls::open(certificate, key, shutdown.clone());
    tls.context("API_TLS_CERT and API_TLS_KEY cannot be used")
        .map(Some)
}

/// On each wake-up, notifies the requests that wait on `whom`.
async fn tell(state: AppState, mut wakeups: Wakeups, whom: fn(&AppState) -> &Notify) {
    loop {
        tokio::select! {
            () = state.shutdown.cancelled() => return,
            () = wakeups.next() => whom(&state).notify_waiters(),
        }
    }
}

async fn call_claims(state: AppState, wakeups: Wakeups) {
    let calling = state.long_poll.serve(&state.pools.agents, wakeups);
    state.shutdown.run_until_cancelled(calling).await;
}

async fn watch_tasks(state: AppState) {
    let watching = state.task_watch.serve(&state.pools.people);
    state.shutdown.run_until_cancelled(watching).await;
}

async fn keep_asking_for_the_schema(state: AppState) {
    let pool = &state.pools.readiness;
    state.schema.keep_asking(pool, &state.shutdown).await;
}

fn too_many_connections() -> Response {
    let detail = "there are too many connections, in total or from your address; close some";
    let status = StatusCode::SERVICE_UNAVAILABLE;
    protected(ApiError::new(status, "too_many_connections", detail))
}

/// The response to a request head that is malformed or too large.
fn unreadable(status: StatusCode) -> Response {
    let (code, detail) = match status {
        StatusCode::URI_TOO_LONG => ("uri_too_long", "the request's URL is too long"),
        StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE => (
            "head_too_large",
            "a request may have at most 100 headers, totaling at most 64 KiB",
        ),
        _ => ("malformed_request", "this is not a valid HTTP/1.1 request"),
    };
    protected(ApiError::new(status, code, detail))
}

/// Adds the security headers to a response that bypasses the middleware.
fn protected(error: ApiError) -> Response {
    let mut response = error.into_response();
    security_headers::add_to(&mut response);
    response
}

async fn drain_deadline(shutdown: &CancellationToken) {
    shutdown.cancelled().await;
    tokio::time::sleep(DRAIN_TIMEOUT).await;
}
