//! A tool server: its list of tools, and its sessions, one for each gateway key. A task's key lasts
//! for one attempt, so no attempt sees the state that another one left.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use anyhow::Context;
use devart_kit::http_client::root_cause;
use rmcp::model::Tool;
use rmcp::service::{ClientInitializeError, ServiceError};
use tokio::sync::OnceCell;

use super::config_file::ServerConfig;
use super::http::{self, Http};
use super::session::Session;
use super::store::Store;
use crate::config::Config;
use crate::credential::Credential;

const IDLE_TIMEOUT: Duration = Duration::from_secs(600);
const SWEEP_INTERVAL: Duration = Duration::from_secs(10);

pub struct Server {
    pub name: String,
    pub config: Arc<ServerConfig>,
    pub store: Store,
    /// For connecting, and for each call.
    pub timeout: Duration,
    max_sessions: usize,
    http: Option<Http>,
    state: Mutex<State>,
    /// Held while the tools are listed for the first time.
    discovery: tokio::sync::Mutex<()>,
}

#[derive(Default)]
struct State {
    /// As the latest session listed them.
    tools: Option<Arc<[Tool]>>,
    instructions: Option<String>,
    slots: HashMap<[u8; 32], Slot>,
}

struct Slot {
    caller: Arc<Credential>,
    session: Arc<OnceCell<Arc<Session>>>,
    used_at: Instant,
}

impl Slot {
    fn is_idle(&self) -> bool {
        let is_unused = |session| Arc::strong_count(session) == 1;
        Arc::strong_count(&self.session) == 1 && self.session.get().is_none_or(is_unused)
    }
}

impl Server {
    pub fn new(name: String, mut config: ServerConfig, store: Store, gateway: &Config) -> Self {
        let client = |url: &str| Http::new(url, gateway).ok();
        let http = config.url.as_deref().and_then(client);
        if config.url.is_some() && http.is_none() {
            config.problem = Some("its url in GATEWAY_MCP_CONFIG is not valid".to_owned());
        }
        Self {
            name,
            config: Arc::new(config),
            store,
            timeout: Duration::from_secs(gateway.mcp_timeout_seconds),
            max_sessions: gateway.mcp_sessions,
            http,
            state: Mutex::default(),
            discovery: tokio::sync::Mutex::default(),
        }
    }

    /// The tools. They stay listed while the server is down, so that a replay needs no server.
    pub async fn tools(&self) -> Result<Arc<[Tool]>, String> {
        let _discovery = self.discovery.lock().await;
        if self.state().tools.is_none() {
            self.connect().await?;
        }
        Ok(self.state().tools.clone().unwrap_or_default())
    }

    /// The server's advice to models, known once its tools are.
    pub fn instructions(&self) -> Option<String> {
        self.state().instructions.clone()
    }

    /// The caller's session, if it has one that is still open.
    pub fn session(&self, caller: &Credential) -> Option<Arc<Session>> {
        let mut state = self.state();
        let slot = state.slots.get_mut(&caller.secret)?;
        slot.used_at = Instant::now();
        let session = Arc::clone(slot.session.get()?);
        if session.client.is_transport_closed() {
            state.slots.remove(&caller.secret);
            return None;
        }
        Some(session)
    }

    /// Opens a session for a caller that the database has authenticated.
    pub async fn open_session(&self, caller: &Arc<Credential>) -> Result<Arc<Session>, String> {
        let cell = self.slot_for(caller)?;
        cell.get_or_try_init(|| self.connect()).await.cloned()
    }

    /// Closes the caller's session once its calls have finished.
    pub fn close_session(&self, caller: &Credential) {
        self.state().slots.remove(&caller.secret);
    }

    /// Lists the tools, and then closes sessions that are idle or whose attempt has ended, forever.
    pub async fn maintain(self: Arc<Self>) {
        let _ = self.tools().await;
        loop {
            tokio::time::sleep(SWEEP_INTERVAL).await;
            let is_kept = |slot: &Slot| !slot.is_idle() || slot.used_at.elapsed() < IDLE_TIMEOUT;
            self.state().slots.retain(|_, slot| is_kept(slot));
            let callers = Vec::from_iter(self.state().slots.values().map(|it| it.caller.clone()));
            for caller in callers {
                if let Ok(None) = self.store.offered_tools(&caller, "").await {
                    self.close_session(&caller);
                }
            }
        }
    }

    /// The root cause of an error, without credentials and without the URL, which may hold one.
    pub fn explain(&self, error: &anyhow::Error) -> String {
        let transport = match (error.downcast_ref(), error.downcast_ref()) {
            (Some(ClientInitializeError::TransportError { error, .. }), _)
            | (_, Some(ServiceError::TransportSend(error))) => match error.error.downcast_ref() {
                // This variant does not report its source.
                Some(http::Error::Client(error)) => Some(root_cause(error)),
                _ => Some(root_cause(error)),
            },
            _ => None,
        };
        let mut text = transport.unwrap_or_else(|| error.root_cause().to_string());
        if let Some(url) = self.config.url.as_deref().filter(|_| self.http.is_some()) {
            text = text.replace(url, &self.name);
        }
        self.config
            .secrets
            .redact(&text)
            .chars()
            .take(1000)
            .collect()
    }

    fn slot_for(&self, caller: &Arc<Credential>) -> Result<Arc<OnceCell<Arc<Session>>>, String> {
        let slots = &mut self.state().slots;
        if slots.len() >= self.max_sessions && !slots.contains_key(&caller.secret) {
            let idle = slots.iter().filter(|(_, slot)| slot.is_idle());
            let Some((&oldest, _)) = idle.min_by_key(|(_, slot)| slot.used_at) else {
                let name = &self.name;
                return Err(format!(
                    "all sessions of the server {name} are busy (GATEWAY_MCP_SESSIONS)"
                ));
            };
            slots.remove(&oldest);
        }
        let slot = slots.entry(caller.secret).or_insert_with(|| Slot {
            caller: Arc::clone(caller),
            session: Arc::default(),
            used_at: Instant::now(),
        });
        Ok(Arc::clone(&slot.session))
    }

    /// Opens a connection, and reports the server's tools or the error to the database.
    async fn connect(&self) -> Result<Arc<Session>, String> {
        let (name, seconds) = (&self.name, self.timeout.as_secs());
        let opened = match tokio::time::timeout(self.timeout, self.open_and_list()).await {
            Ok(opened) => opened.map_err(|error| self.explain(&error)),
            Err(_) => Err(format!("it did not respond within {seconds} s")),
        };
        let tools = opened.as_ref().map(|(_, tools)| &tools[..]);
        let reported = self.store.report(name, &self.config, tools).await;
        let (session, tools) = opened
            .map_err(|cause| format!("the server {name} is unavailable: {cause}"))
            .inspect_err(|error| tracing::warn!(server = name, "{error}"))?;
        if let Err(error) = reported {
            tracing::warn!(server = name, %error, "cannot record a server's tools: {error}");
            return Err("devart's database is unavailable".to_owned());
        }
        let instructions = session
            .client
            .peer_info()
            .and_then(|it| it.instructions.clone());
        self.state().instructions = instructions.map(|it| self.config.secrets.redact(&it));
        self.state().tools = Some(tools.into());
        Ok(Arc::new(session))
    }

    async fn open_and_list(&self) -> anyhow::Result<(Session, Vec<Tool>)> {
        let session = Session::open(&self.name, &self.config, self.http.as_ref()).await?;
        let mut tools = serde_json::to_value(session.client.list_all_tools().await?)?;
        self.config.secrets.redact_json(&mut tools);
        let tools = serde_json::from_value(tools).context("reading the list of tools")?;
        Ok((session, tools))
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
