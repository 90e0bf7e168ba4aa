//! Identifies the caller of `/mcp`, to decide which tools are listed.

use axum::extract::FromRequestParts;
use axum::http::HeaderValue;
use axum::http::request::Parts;
use devart_api_base::auth::Session;
use devart_api_base::auth::session::{AGENT_KEY, Credential};
use devart_api_base::data::caller;
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::state::AppState;
use devart_core::api_key::Holder;
use devart_kit::auth::Identity;
use serde::Deserialize;
use uuid::Uuid;

/// The kinds of caller that tools are listed for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Audience {
    /// A user or service account that may only read.
    Reader,
    /// A user or service account that may create tasks.
    Writer,
    /// An agent, with its key or with a task token.
    Agent,
}

/// The attempt that a task token is for.
#[derive(Clone, Copy, Deserialize)]
pub struct Lease {
    pub task_id: Uuid,
    pub lease_token: Option<Uuid>,
}

/// An authenticated caller.
#[derive(Clone)]
pub struct McpCaller {
    pub id: Uuid,
    pub audience: Audience,
    pub lease: Option<Lease>,
}

impl McpCaller {
    /// Authenticates the caller, and releases its concurrency permits, because the tool's own
    /// requests need them.
    ///
    /// # Errors
    /// 401 without a valid credential, 403 for a user without a role.
    pub async fn authenticate(parts: &mut Parts, state: &AppState) -> ApiResult<Self> {
        accept_agent_key_as_bearer(parts)?;
        let session = Session::from_request_parts(parts, state).await?;
        let (audience, lease) = match session.identity {
            Identity::Agent { .. } => (Audience::Agent, None),
            Identity::AgentOnTask { .. } => {
                let lease = serde_json::from_str(session.caller.claims());
                (Audience::Agent, lease.ok())
            }
            Identity::Person { .. } | Identity::ServiceAccount { .. } => {
                (audience_of_user(&session).await?, None)
            }
        };
        let id = session.identity.id();
        Ok(Self {
            id,
            audience,
            lease,
        })
    }
}

/// Accepts an agent's key as a bearer token, because MCP clients send every credential that way.
fn accept_agent_key_as_bearer(parts: &mut Parts) -> ApiResult<()> {
    if let Credential::Token(token) = Credential::of(&parts.headers)?
        && token.split('_').next() == Some(Holder::Agent.prefix())
        && let Ok(key) = HeaderValue::from_str(token)
    {
        parts.headers.insert(AGENT_KEY, key);
    }
    Ok(())
}

async fn audience_of_user(session: &Session) -> ApiResult<Audience> {
    let mut db = session.begin().await?;
    if caller::role(&mut db).await?.is_none() {
        return Err(ApiError::forbidden(
            "you have no role; ask an admin for one",
        ));
    }
    match caller::may_create_tasks(&mut db).await? {
        true => Ok(Audience::Writer),
        false => Ok(Audience::Reader),
    }
}
