//! An authenticated request: the caller, identified from the headers, and its database access.

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, header};
use devart_core::api_key::Holder;
use devart_kit::auth::{AUDIENCE, Identity, PresentedKey};
use devart_kit::db::{self, Caller, Pool, Role, Transaction};
use futures::future::BoxFuture;
use serde_json::json;
use tokio::time::timeout;

use super::task_token::{self, LeaseBoundToken};
use crate::data;
use crate::data::fleet::AgentItem;
use crate::error::{ApiError, ApiResult};
use crate::keyed_semaphore::KeyedPermit;
use crate::state::AppState;

pub const AGENT_KEY: &str = "x-agent-key";
pub const SERVICE_KEY: &str = "x-service-key";
pub const PROJECT: &str = "x-devart-project";
pub const ACCESS_TOKEN_PREFIX: &str = "dvb_";

/// The caller of an authenticated request, and the pool that serves it.
pub struct Session {
    pub identity: Identity,
    pub caller: Caller,
    pub pool: Pool,
    /// Present when the caller authenticated with a key rather than a token.
    key: Option<PresentedKey>,
    /// Permits that count this request against the caller's concurrency limit and, with a task
    /// token, against the task's limit.
    turns: Vec<KeyedPermit>,
}

impl Session {
    /// Opens a transaction as the caller.
    ///
    /// # Errors
    /// 503 when the database cannot be reached.
    pub async fn begin(&self) -> ApiResult<Transaction> {
        Ok(db::begin_as(&self.pool, &self.caller).await?)
    }

    /// Opens a transaction for a search, which has its own pool and timeout. The caller's next
    /// search waits until the returned permit is dropped.
    ///
    /// # Errors
    /// 429 when no permit becomes free in time, 503 when the database cannot be reached.
    pub async fn begin_search(&self, state: &AppState) -> ApiResult<(KeyedPermit, Transaction)> {
        let searcher = self.identity.counted_as();
        let turn = state.limits.searches.take(searcher).await?;
        let search = db::begin_as(&state.pools.searches, &self.caller).await?;
        Ok((turn, search))
    }

    /// Checks a key again: a request that has waited must notice that it was revoked.
    ///
    /// # Errors
    /// 401 when the key is no longer valid.
    pub async fn recheck(&self) -> ApiResult<()> {
        if let Some(key) = &self.key {
            key.authenticate(&self.pool).await?;
        }
        Ok(())
    }

    /// Switches to the project in the request's header. An inaccessible project is rejected here,
    /// because not every query checks the current project.
    async fn enter_project(&mut self, headers: &HeaderMap) -> ApiResult<()> {
        let Some(name) = headers.get(PROJECT).filter(|name| !name.is_empty()) else {
            return Ok(());
        };
        let name = String::from_utf8_lossy(name.as_bytes());
        self.caller = self.caller.clone().in_project(&name);
        let mut db = self.begin().await?;
        Ok(data::caller::require_current(&mut db).await?)
    }

    /// Rejects a task token whose lease has ended. Otherwise the policies would hide all rows, and
    /// the caller would see a valid but empty result.
    async fn require_lease(&self) -> ApiResult<()> {
        let Identity::AgentOnTask { .. } = self.identity else {
            return Ok(());
        };
        if data::caller::has_task(&mut *self.begin().await?).await? {
            return Ok(());
        }
        let detail =
            "the token is no longer valid: its lease has ended, or its agent is deactivated";
        Err(ApiError::forbidden(detail))
    }

    /// Returns the session of a rejected request that used a task token, without calling
    /// `require_lease`. Returns `None` for other credentials.
    ///
    /// # Errors
    /// 401 for an invalid token.
    pub async fn on_task(headers: &HeaderMap, state: &AppState) -> ApiResult<Option<Self>> {
        let Credential::Token(token) = Credential::of(headers)? else {
            return Ok(None);
        };
        let session = by_token(token, state).await?;
        let is_on_task = matches!(session.identity, Identity::AgentOnTask { .. });
        Ok(is_on_task.then_some(session))
    }

    /// Counts the request against the caller's limit of concurrent requests.
    ///
    /// # Errors
    /// 429 when no permit becomes free in time.
    pub async fn take_turn(&mut self, state: &AppState) -> ApiResult<()> {
        let limits = &state.limits;
        if let Identity::AgentOnTask { task_id, .. } = self.identity {
            self.turns.push(limits.task_tokens.take(task_id).await?);
        }
        let turns = match self.identity {
            Identity::Person { .. } | Identity::ServiceAccount { .. } => &limits.people,
            Identity::Agent { .. } | Identity::AgentOnTask { .. } => &limits.agents,
        };
        self.turns.push(turns.take(self.identity.id()).await?);
        Ok(())
    }

    /// Notes that the database has just accepted the agent's key: see [`KeyCheckedLater`].
    pub fn remember_key(&self, state: &AppState) {
        if let (Identity::Agent { id }, Some(key)) = (&self.identity, &self.key) {
            state.key_owners.leave(key.sha256(), *id);
        }
    }

    /// The calling agent's item for a batch.
    pub fn item<T>(&self, argument: Option<T>) -> AgentItem<T> {
        AgentItem {
            agent_id: self.identity.id(),
            claims: self.caller.claims().to_owned(),
            argument,
        }
    }

    /// Stops counting the request against the concurrency limit, because it is about to wait.
    pub fn leave_turn(&mut self) {
        self.turns.clear();
    }

    /// Moves the request to the caller's limit of long-running requests.
    ///
    /// # Errors
    /// 429 when the caller has too many of them.
    pub async fn last(&mut self, state: &AppState) -> ApiResult<KeyedPermit> {
        self.leave_turn();
        state.limits.lasting.take(self.identity.id()).await
    }

    /// The key that the caller presented. `None` for a token, even one that was issued for a key.
    pub fn key(&self) -> Option<&PresentedKey> {
        self.key.as_ref()
    }
}

impl FromRequestParts<AppState> for Session {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &AppState) -> ApiResult<Self> {
        authenticate(parts, state).await
    }
}

/// Authenticates a request. The future is boxed, so that it is compiled here and not in every crate
/// that has handlers.
fn authenticate<'a>(parts: &'a Parts, state: &'a AppState) -> BoxFuture<'a, ApiResult<Session>> {
    Box::pin(async move {
        let is_checked_later = parts.extensions.get::<KeyCheckedLater>().is_some()
            && !parts.headers.contains_key(PROJECT);
        let mut session = match Credential::of(&parts.headers)? {
            Credential::AgentKey(key) => by_agent_key(key, is_checked_later, state).await?,
            Credential::ServiceKey(key) => by_service_key(key, state).await?,
            Credential::Token(token) => by_token(token, state).await?,
        };
        // An agent's concurrency limit bounds these requests, of which fast code makes thousands.
        let is_work = parts.extensions.get::<IsWork>().is_some()
            && matches!(session.identity, Identity::Agent { .. });
        if !is_work {
            let principal = session.identity.counted_as();
            state.limits.count_principal(principal)?;
        }
        session.take_turn(state).await?;
        session.require_lease().await?;
        session.enter_project(&parts.headers).await?;
        Ok(session)
    })
}

/// A marker for routes whose own SQL statement rejects a revoked key. If it is extracted before the
/// [`Session`], the session takes the key's owner from the last accepted request instead of
/// querying the database.
#[derive(Clone)]
pub struct KeyCheckedLater;

impl FromRequestParts<AppState> for KeyCheckedLater {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, _: &AppState) -> ApiResult<Self> {
        parts.extensions.insert(Self);
        Ok(Self)
    }
}

/// Marks a request for a step or a tool call, which does not count against an agent's rate limit.
#[derive(Clone)]
pub(crate) struct IsWork;

/// The credential that a request presents.
#[derive(Debug, PartialEq, Eq)]
pub enum Credential<'a> {
    AgentKey(&'a str),
    ServiceKey(&'a str),
    Token(&'a str),
}

impl<'a> Credential<'a> {
    /// Reads the credential from the headers. A service account may also send its key as a bearer
    /// token.
    ///
    /// # Errors
    /// 401 when the request has no credential.
    pub fn of(headers: &'a HeaderMap) -> ApiResult<Self> {
        let text = |value: &'a HeaderValue| value.to_str().unwrap_or_default();
        if let Some(key) = headers.get(AGENT_KEY) {
            return Ok(Self::AgentKey(text(key)));
        }
        if let Some(key) = headers.get(SERVICE_KEY) {
            return Ok(Self::ServiceKey(text(key)));
        }
        let token = bearer(headers)?;
        let prefix = token.split('_').next();
        match prefix == Some(Holder::ServiceAccount.prefix()) {
            true => Ok(Self::ServiceKey(token)),
            false => Ok(Self::Token(token)),
        }
    }
}

async fn by_agent_key(key: &str, is_checked_later: bool, state: &AppState) -> ApiResult<Session> {
    let key = PresentedKey::parse(key)?;
    let owner = is_checked_later.then(|| state.key_owners.take(&key.sha256()));
    let id = match owner.flatten() {
        Some(id) => id,
        None => {
            let pool = &state.pools.agents;
            let slot = timeout(pool.acquire_timeout(), state.key_slots.acquire());
            let _slot = slot.await.map_err(|_| ApiError::unavailable())?;
            key.authenticate(pool).await?
        }
    };
    Ok(Session {
        identity: Identity::Agent { id },
        caller: state.tokens.agent_caller(id, &key),
        pool: state.pools.agents.clone(),
        key: Some(key),
        turns: Vec::new(),
    })
}

async fn by_service_key(key: &str, state: &AppState) -> ApiResult<Session> {
    let key = PresentedKey::parse_for(Holder::ServiceAccount, key)?;
    let id = key.authenticate(&state.pools.people).await?;
    let role = Role::Authenticated;
    // The database identifies the account by `service_key_id`, and checks that the key is valid.
    let claims = json!({
        "sub": id, "service_key_id": key.id(), "role": role.as_str(), "aud": AUDIENCE,
    });
    Ok(Session {
        identity: Identity::ServiceAccount { id },
        caller: Caller::new(role, &claims),
        pool: state.pools.people.clone(),
        key: Some(key),
        turns: Vec::new(),
    })
}

async fn by_token(token: &str, state: &AppState) -> ApiResult<Session> {
    if token.split('_').next() == Some(task_token::PREFIX) {
        return by_task_token(token, state).await;
    }
    if token.starts_with(ACCESS_TOKEN_PREFIX) {
        let detail = "an access token can only follow, answer and cancel its task";
        return Err(ApiError::unauthenticated(detail));
    }
    let (identity, caller) = state.tokens.verify(token).await?;
    let pool = match &identity {
        Identity::Agent { .. } | Identity::AgentOnTask { .. } => &state.pools.agents,
        Identity::Person { .. } | Identity::ServiceAccount { .. } => &state.pools.people,
    };
    Ok(Session {
        pool: pool.clone(),
        identity,
        caller,
        key: None,
        turns: Vec::new(),
    })
}

/// Builds the same claims as a signed task token has. The database uses them to check the key and
/// the agent.
async fn by_task_token(token: &str, state: &AppState) -> ApiResult<Session> {
    let LeaseBoundToken {
        task_id,
        key_id,
        secret,
    } = LeaseBoundToken::parse(token)?;
    let pool = &state.pools.agents;
    let lease = data::tokens::authenticate(pool, task_id, &key_id, &secret).await?;
    let lease = lease.ok_or_else(|| {
        ApiError::unauthenticated("this task token is unknown, or its lease has ended")
    })?;
    let (id, role) = (lease.agent_id, Role::DevartAgent);
    let claims = json!({
        "sub": id, "role": role.as_str(), "aud": AUDIENCE, "key_id": key_id, "task_id": task_id,
        "attempt": lease.attempt, "lease_token": lease.lease_token,
    });
    Ok(Session {
        identity: Identity::AgentOnTask { id, task_id },
        caller: Caller::new(role, &claims),
        pool: pool.clone(),
        key: None,
        turns: Vec::new(),
    })
}

fn bearer(headers: &HeaderMap) -> ApiResult<&str> {
    headers
        .get(header::AUTHORIZATION)
        .and_then(|value| value.to_str().ok())
        .and_then(|value| value.split_once(' '))
        .filter(|(scheme, _)| scheme.eq_ignore_ascii_case("bearer"))
        .map(|(_, token)| token.trim())
        .ok_or_else(|| {
            ApiError::unauthenticated(
                "send Authorization: Bearer <token>, X-Agent-Key or X-Service-Key",
            )
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn token_in(value: &'static str) -> Option<String> {
        let mut headers = HeaderMap::new();
        headers.insert(header::AUTHORIZATION, HeaderValue::from_static(value));
        bearer(&headers).ok().map(str::to_owned)
    }

    #[test]
    fn a_key_of_a_service_account_may_come_as_a_token() {
        let credential = |name: &'static str, value: &'static str| {
            let mut headers = HeaderMap::new();
            headers.insert(name, HeaderValue::from_static(value));
            format!("{:?}", Credential::of(&headers).expect("there is one"))
        };
        assert_eq!(credential("x-agent-key", "a"), r#"AgentKey("a")"#);
        assert_eq!(credential("x-service-key", "a"), r#"ServiceKey("a")"#);
        let by_bearer = credential("authorization", "Bearer dvs_a");
        assert_eq!(by_bearer, r#"ServiceKey("dvs_a")"#);
        let token = credential("authorization", "Bearer ey_a.b.c");
        assert_eq!(token, r#"Token("ey_a.b.c")"#);
    }

    #[test]
    fn the_scheme_is_bearer_in_any_case() {
        assert_eq!(token_in("Bearer abc").as_deref(), Some("abc"));
        assert_eq!(token_in("bearer abc").as_deref(), Some("abc"));
        assert_eq!(token_in("Basic abc"), None);
        assert_eq!(token_in("abc"), None);
    }
}
