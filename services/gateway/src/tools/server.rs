//! A tool server: its list of tools, and its sessions, one for each gateway key and grant. A task's
//! key lasts for one attempt, so no attempt sees the state that another one left.

use std::borrow::Cow;
use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::{Duration, Instant};

use anyhow::Context;
use devart_kit::http_client::root_cause;
use rmcp::model::Tool;
use rmcp::service::{ClientInitializeError, ServiceError};
use rmcp::transport::auth::AuthError;
use tokio::sync::OnceCell;
use tokio_util::task::TaskTracker;
use uuid::Uuid;

use super::config_file::ServerConfig;
use super::http::{self, Http};
use super::oauth::{Account, OAuth};
use super::secrets::Secrets;
use super::session::Session;
use super::store::Store;
use crate::config::Config;
use crate::credential::{Credential, Secret};

const IDLE_TIMEOUT: Duration = Duration::from_secs(600);
const SWEEP_INTERVAL: Duration = Duration::from_secs(10);

pub struct Server {
    pub name: String,
    pub config: Arc<ServerConfig>,
    pub store: Store,
    /// The timeout for connecting, and for each call.
    pub timeout: Duration,
    pub oauth: Option<Arc<OAuth>>,
    tasks: TaskTracker,
    is_announced: AtomicBool,
    max_sessions: usize,
    http: Option<Http>,
    state: Mutex<State>,
    /// Held while the tools are listed for the first time.
    discovery: tokio::sync::Mutex<()>,
}

#[derive(Default)]
struct State {
    /// The tools as the latest session listed them. Unused if each owner has an account.
    tools: Option<Arc<[Tool]>>,
    instructions: Option<String>,
    slots: HashMap<SlotKey, Slot>,
    /// The accounts, by grant. The sessions of one account share its token.
    accounts: HashMap<Option<Uuid>, Weak<Account>>,
}

/// A caller's secret, and the grant with which it calls.
type SlotKey = (Secret, Option<Uuid>);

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
    pub fn new(
        name: String,
        mut config: ServerConfig,
        store: Store,
        tasks: TaskTracker,
        gateway: &Config,
    ) -> Self {
        let client = |url: &str| Http::new(url, gateway).ok();
        let http = config.url.as_deref().and_then(client);
        if config.url.is_some() && http.is_none() {
            config.problem = Some("its url in GATEWAY_MCP_CONFIG is not valid".to_owned());
        }
        let oauth = OAuth::new(&name, &config, store.0.clone(), gateway).unwrap_or_else(|error| {
            config.problem = Some(error.to_string());
            None
        });
        Self {
            oauth,
            tasks,
            is_announced: AtomicBool::new(false),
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

    /// The kind of account whose connection its calls need, if any.
    pub fn account_kind(&self) -> Option<&'static str> {
        self.oauth.as_ref()?.account()
    }

    /// The account of a grant, or that of the server's client credentials.
    pub fn account(&self, grant_id: Option<Uuid>) -> Option<Arc<Account>> {
        let oauth = Arc::clone(self.oauth.as_ref()?);
        let mut state = self.state();
        let known = state.accounts.entry(grant_id).or_default();
        let account = known
            .upgrade()
            .unwrap_or_else(|| Account::new(oauth, grant_id, self.tasks.clone()));
        *known = Arc::downgrade(&account);
        Some(account)
    }

    /// The secrets to redact from a session with this account.
    pub fn secrets(&self, account: Option<&Account>) -> Cow<'_, Secrets> {
        account.map_or(Cow::Borrowed(&self.config.secrets), |it| {
            Cow::Owned(it.secrets())
        })
    }

    /// Reports a server with connections to the database. Its tools cannot be listed without a
    /// connection.
    pub async fn announce(&self) -> sqlx::Result<()> {
        let (name, oauth) = (&self.name, self.oauth.as_deref());
        self.store
            .report(name, &self.config, oauth, Ok(&[]))
            .await?;
        self.is_announced.store(true, Ordering::Relaxed);
        Ok(())
    }

    /// Makes sure that the database knows a server with connections.
    pub async fn announce_once(&self) -> sqlx::Result<()> {
        match self.is_announced.load(Ordering::Relaxed) {
            true => Ok(()),
            false => self.announce().await,
        }
    }

    /// The tools of a server without connections. They stay listed while it is down, so that a
    /// replay needs no server.
    pub async fn tools(&self) -> Result<Arc<[Tool]>, String> {
        let _discovery = self.discovery.lock().await;
        if self.state().tools.is_none() {
            self.connect(self.account(None)).await?;
        }
        Ok(self.state().tools.clone().unwrap_or_default())
    }

    /// The server's instructions for models, available once its tools have been listed.
    pub fn instructions(&self) -> Option<String> {
        self.state().instructions.clone()
    }

    /// The caller's session, if it has one that is still open.
    pub fn session(&self, caller: &Credential, grant_id: Option<Uuid>) -> Option<Arc<Session>> {
        let (mut state, key) = (self.state(), (caller.secret, grant_id));
        let slot = state.slots.get_mut(&key)?;
        slot.used_at = Instant::now();
        let session = Arc::clone(slot.session.get()?);
        if session.client.is_transport_closed() {
            state.slots.remove(&key);
            return None;
        }
        Some(session)
    }

    /// The session of a caller that the database has authenticated, opened if it has none. `None`
    /// if the grant turned out to have ended.
    pub async fn open_session(
        &self,
        caller: &Arc<Credential>,
        grant_id: Option<Uuid>,
    ) -> Result<Option<Arc<Session>>, String> {
        if let Some(session) = self.session(caller, grant_id) {
            return Ok(Some(session));
        }
        let (cell, account) = (self.slot_for(caller, grant_id)?, self.account(grant_id));
        match cell.get_or_try_init(|| self.connect(account.clone())).await {
            Ok(session) => Ok(Some(Arc::clone(session))),
            Err(_) if account.is_some_and(|it| it.has_ended()) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Closes the caller's sessions once their calls have finished.
    pub fn close_sessions(&self, caller: &Credential) {
        self.state()
            .slots
            .retain(|(secret, _), _| *secret != caller.secret);
    }

    /// Lists the tools, and then closes sessions that are idle or whose attempt has ended, forever.
    pub async fn maintain(self: Arc<Self>) {
        if self.account_kind().is_none() {
            let _ = self.tools().await;
        }
        loop {
            // During a deploy, a gateway with the earlier entry may have reported since.
            if self.account_kind().is_some() {
                let _ = self.announce().await;
            }
            tokio::time::sleep(SWEEP_INTERVAL).await;
            let is_kept = |slot: &Slot| !slot.is_idle() || slot.used_at.elapsed() < IDLE_TIMEOUT;
            self.state().slots.retain(|_, slot| is_kept(slot));
            self.state().accounts.retain(|_, it| it.strong_count() > 0);
            let callers = Vec::from_iter(self.state().slots.values().map(|it| it.caller.clone()));
            for caller in callers {
                if let Ok(None) = self.store.offered_tools(&caller, "").await {
                    self.close_sessions(&caller);
                }
            }
        }
    }

    /// The root cause of an error, without credentials and without the URL, which may hold one.
    pub fn explain(&self, error: &anyhow::Error, account: Option<&Account>) -> String {
        let transport = match (error.downcast_ref(), error.downcast_ref()) {
            (Some(ClientInitializeError::TransportError { error, .. }), _)
            | (_, Some(ServiceError::TransportSend(error))) => match error.error.downcast_ref() {
                // This variant does not report its source.
                Some(http::Error::Client(error)) => Some(root_cause(error)),
                Some(http::Error::Auth(AuthError::OAuthError(cause))) => Some(cause.clone()),
                Some(http::Error::AuthRequired(_)) => {
                    Some("it returned 401. Give it a valid header, or set oauth.account".to_owned())
                }
                _ => Some(root_cause(error)),
            },
            _ => None,
        };
        let mut text = transport.unwrap_or_else(|| error.root_cause().to_string());
        if let Some(url) = self.config.url.as_deref().filter(|_| self.http.is_some()) {
            text = text.replace(url, &self.name);
        }
        self.secrets(account)
            .redact(&text)
            .chars()
            .take(1000)
            .collect()
    }

    fn slot_for(
        &self,
        caller: &Arc<Credential>,
        grant_id: Option<Uuid>,
    ) -> Result<Arc<OnceCell<Arc<Session>>>, String> {
        let key = (caller.secret, grant_id);
        let slots = &mut self.state().slots;
        if slots.len() >= self.max_sessions && !slots.contains_key(&key) {
            let idle = slots.iter().filter(|(_, slot)| slot.is_idle());
            let Some((&oldest, _)) = idle.min_by_key(|(_, slot)| slot.used_at) else {
                let name = &self.name;
                return Err(format!(
                    "all sessions of the server {name} are busy (GATEWAY_MCP_SESSIONS)"
                ));
            };
            slots.remove(&oldest);
        }
        let slot = slots.entry(key).or_insert_with(|| Slot {
            caller: Arc::clone(caller),
            session: Arc::default(),
            used_at: Instant::now(),
        });
        Ok(Arc::clone(&slot.session))
    }

    /// Opens a connection, and reports the server's tools or the error to the database. The error
    /// of one owner's account is neither reported nor logged.
    async fn connect(&self, account: Option<Arc<Account>>) -> Result<Arc<Session>, String> {
        let (name, seconds, kind) = (&self.name, self.timeout.as_secs(), self.account_kind());
        let opened = match tokio::time::timeout(self.timeout, self.open_and_list(&account)).await {
            Ok(opened) => opened.map_err(|error| self.explain(&error, account.as_deref())),
            Err(_) => Err(format!("it did not respond within {seconds} s")),
        };
        let unavailable = |cause: &String| format!("the server {name} is unavailable: {cause}");
        let tools = opened.as_ref().map(|session| &session.tools[..]);
        if let (Err(cause), Some(_)) = (tools, kind) {
            return Err(unavailable(cause));
        }
        let oauth = self.oauth.as_deref();
        let reported = self.store.report(name, &self.config, oauth, tools).await;
        let session = opened
            .map_err(|cause| unavailable(&cause))
            .inspect_err(|error| tracing::warn!(server = name, "{error}"))?;
        if let Err(error) = reported {
            tracing::warn!(server = name, %error, "cannot record a server's tools: {error}");
            return Err("devart's database is unavailable".to_owned());
        }
        if kind.is_none() {
            let instructions = session
                .client
                .peer_info()
                .and_then(|it| it.instructions.clone());
            let secrets = self.secrets(account.as_deref());
            self.state().instructions = instructions.map(|it| secrets.redact(&it));
            self.state().tools = Some(Arc::clone(&session.tools));
        }
        Ok(Arc::new(session))
    }

    async fn open_and_list(&self, account: &Option<Arc<Account>>) -> anyhow::Result<Session> {
        if let Some(account) = account {
            // Get the token first, because both handshakes would otherwise try to get one.
            account.token(None).await?;
        }
        let http = self
            .http
            .as_ref()
            .map(|it| it.with_account(account.clone()));
        let mut session = Session::open(&self.name, &self.config, http.as_ref()).await?;
        let mut tools = serde_json::to_value(session.client.list_all_tools().await?)?;
        self.secrets(account.as_deref()).redact_json(&mut tools);
        let mut tools: Vec<Tool> =
            serde_json::from_value(tools).context("reading the list of tools")?;
        let lists = &self.config.lists;
        lists.check_spelling(&Vec::from_iter(tools.iter().map(|it| &*it.name)))?;
        tools.retain(|it| lists.serves(&it.name));
        session.tools = tools.into();
        session.account.clone_from(account);
        Ok(session)
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
