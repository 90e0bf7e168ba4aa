//! The state that handlers share.

use std::ops::Deref;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::FromRef;
use axum::http::StatusCode;
use devart_kit::auth::Tokens;
use devart_kit::connections::Places;
use devart_kit::descriptors;
use metrics_exporter_prometheus::PrometheusHandle;
use secrecy::SecretString;
use sqlx::types::Json;
use tokio::sync::{Notify, Semaphore};
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use crate::batches::Batches;
use crate::broker_auth::BrokerAuth;
use crate::config::Config;
use crate::console::Console;
use crate::data::fleet::{self, AgentItem, Claimant};
use crate::error::{ApiError, ApiResult};
use crate::git_proxy::GitProxy;
use crate::hints::Hints;
use crate::issuer::Issuer;
use crate::limits::Limits;
use crate::long_poll::LongPoll;
use crate::maintenance::Maintenance;
use crate::model::agent::HeartbeatAnswer;
use crate::pools::Pools;
use crate::postgrest::Postgrest;
use crate::realtime_proxy::RealtimeProxy;
use crate::sandbox_proxy::SandboxProxy;
use crate::schema_gate::SchemaGate;
use crate::task_watch::TaskWatch;

/// A cheap handle on everything a handler may need.
#[derive(Clone)]
pub struct AppState(Arc<Shared>);

/// The shared state, which lives as long as the process.
pub struct Shared {
    pub pools: Pools,
    pub schema: SchemaGate,
    pub tokens: Tokens,
    pub limits: Arc<Limits>,
    pub places: Arc<Places>,
    /// Whether client addresses are taken from X-Forwarded-For.
    pub trust_forwarded_for: bool,
    /// Whether this process terminates TLS.
    pub speaks_tls: bool,
    pub github_secrets: Vec<SecretString>,
    /// None where Supabase Auth issues sessions.
    issuer: Option<Issuer>,
    pub broker: BrokerAuth,
    pub console: Arc<Console>,
    /// Whether the console is built into this program.
    pub has_console: bool,
    /// `None` without `REALTIME_URL`, and with Supabase, which has its own realtime server.
    pub realtime: Option<RealtimeProxy>,
    /// None without `API_POSTGREST_URL`.
    pub postgrest: Option<Postgrest>,
    /// Serves the repositories of tasks.
    pub git: GitProxy,
    /// The URL at which agents reach the model gateway, without `/v1`.
    pub gateway_url: Option<String>,
    /// `None` if no sandbox runner is configured.
    sandboxes: Option<SandboxProxy>,
    pub request_timeout: Duration,
    pub long_poll: LongPoll,
    pub heartbeats: Batches<AgentItem<String>, Option<Json<HeartbeatAnswer>>>,
    pub claimants: Batches<AgentItem<Uuid>, Claimant>,
    /// Agents by the hash of their key.
    pub key_owners: Hints<[u8; 32], Uuid>,
    /// Agents whose last long poll found nothing.
    pub idle_agents: Hints<Uuid, ()>,
    /// Notified when a search query has been embedded.
    pub embedded: Notify,
    /// Notified when a sandbox starts or ends.
    pub sandbox_changed: Notify,
    /// Bounds how many claims are tried in the database at once.
    pub claim_slots: Semaphore,
    /// Limits concurrent key checks, to keep the pool's queue short. In a long queue, no request
    /// has enough time left to open a connection, so the pool would never recover.
    pub key_slots: Semaphore,
    /// Bounds the connections that uploads and downloads use.
    pub file_slots: Semaphore,
    pub task_watch: TaskWatch,
    pub maintenance: Maintenance,
    pub metrics: PrometheusHandle,
    pub shutdown: CancellationToken,
}

impl FromRef<AppState> for Arc<Console> {
    fn from_ref(state: &AppState) -> Self {
        Arc::clone(&state.console)
    }
}

impl AppState {
    /// Builds the state from the settings. Does not need the database to be up.
    ///
    /// # Errors
    /// When a setting is unusable.
    pub fn new(
        config: &Config,
        has_console: bool,
        metrics: PrometheusHandle,
        shutdown: CancellationToken,
    ) -> anyhow::Result<Self> {
        let connections = config.connections.max_client_connections;
        let limits = Limits::new(&config.limits, &config.pool, connections);
        let behind_proxy = config.limits.trust_forwarded_for;
        let descriptors = descriptors::raise_limit();
        // Each WebSocket takes two file descriptors. Half of the connections are left for other
        // requests.
        let websockets = (connections / 2).min(descriptors / 4);
        let realtime = match config.embedded_issuer() {
            true => RealtimeProxy::new(&config.realtime_url, websockets)?,
            false => None,
        };
        let places = Places::new(
            connections,
            config.connections.most_per_address(behind_proxy),
            descriptors - realtime.as_ref().map_or(0, |_| websockets),
        );
        let gateway_url = config.gateway_url.trim().trim_end_matches('/');
        let gateway_url = gateway_url.trim_end_matches("/v1");
        let pools = Pools::new(config)?;
        Ok(Self(Arc::new(Shared {
            heartbeats: Batches::start(pools.agents.clone(), fleet::heartbeats),
            claimants: Batches::start(pools.agents.clone(), fleet::claimants),
            pools,
            schema: SchemaGate::default(),
            tokens: Tokens::new(&config.checking_of_tokens(), &config.signing)?,
            limits: Arc::new(limits),
            places: Arc::new(places),
            trust_forwarded_for: config.limits.trust_forwarded_for,
            speaks_tls: config.tls.files()?.is_some(),
            github_secrets: config.github_secrets(),
            issuer: config
                .embedded_issuer()
                .then(|| Issuer::new(config, has_console))
                .transpose()?,
            broker: BrokerAuth::new(&config.broker_secret, &config.broker_vhost),
            console: Arc::new(Console::new(config)?),
            has_console,
            realtime,
            postgrest: Postgrest::new(&config.postgrest_url)?,
            git: GitProxy::new(&config.github_bridge_url, &config.git_bridge_url)?,
            gateway_url: (!gateway_url.is_empty()).then(|| gateway_url.to_owned()),
            sandboxes: SandboxProxy::new(&config.sandbox_url, &config.sandbox_secret)?,
            request_timeout: config.request_timeout,
            long_poll: LongPoll::default(),
            key_owners: Hints::default(),
            idle_agents: Hints::default(),
            embedded: Notify::new(),
            sandbox_changed: Notify::new(),
            claim_slots: Semaphore::new(config.concurrent_claims.max(1)),
            key_slots: Semaphore::new(config.pool.max_connections.max(1) as usize),
            file_slots: Semaphore::new(config.pool.max_connections.div_ceil(4).max(1) as usize),
            task_watch: TaskWatch::default(),
            maintenance: Maintenance::new(config.maintain_interval),
            metrics,
            shutdown,
        })))
    }
}

impl Shared {
    /// The embedded issuer. Its endpoints are served only if it exists.
    ///
    /// # Errors
    /// 404 when Supabase Auth is used instead.
    pub fn issuer(&self) -> ApiResult<&Issuer> {
        self.issuer.as_ref().ok_or_else(ApiError::issued_elsewhere)
    }

    /// The proxy to the sandbox runner.
    ///
    /// # Errors
    /// 409 when no runner is configured, because a retry would not help.
    pub fn sandboxes(&self) -> ApiResult<&SandboxProxy> {
        self.sandboxes.as_ref().ok_or_else(|| {
            let detail = "no sandbox runner is configured: API_SANDBOX_URL is not set";
            ApiError::new(StatusCode::CONFLICT, "wrong_state", detail)
        })
    }
}

impl Deref for AppState {
    type Target = Shared;

    fn deref(&self) -> &Shared {
        &self.0
    }
}
