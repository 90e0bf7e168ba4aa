//! Agents and their keys.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use devart_api_base::auth::{KeyCheckedLater, Session};
use devart_api_base::data::page::{Limit, Page};
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::{Id, Key, UrlQuery};
use devart_api_base::intake::body::{JsonBody, NoBody};
use devart_api_base::model::agent::HeartbeatAnswer;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use devart_kit::auth::{AGENT_TOKEN_LIFETIME, Identity, TaskLease};
use devart_kit::db::OneTrip;
use utoipa_axum::router::OpenApiRouter;
use uuid::Uuid;

use super::data;
use super::model::{
    Activation, ActivityFilter, Agent, AgentActivity, AgentDetail, AgentFilter, AgentToken,
    Heartbeat, IssuedKey, NewAgent, NewKey, RegisteredAgent, TokenRequest,
};

/// The size limit for the detail of a batched heartbeat, enough for about 50 leases. A larger
/// heartbeat would delay the others in its batch.
const MAX_BATCHED_DETAIL_BYTES: usize = 2048;

pub fn router() -> OpenApiRouter<AppState> {
    routes![
        register, list, get, activity, heartbeat, activate, create_key, delete_key, token
    ]
}

/// Register an agent
///
/// Returns its key, which is shown only once.
#[utoipa::path(
    post, path = "/api/agents/register", tag = "agents", request_body = NewAgent,
    responses((status = 201, body = RegisteredAgent), Problems),
)]
async fn register(change: Change<NewAgent>) -> ApiResult<Response> {
    change
        .run(async |db, agent| {
            let registered = data::register(db, &agent).await?;
            Ok(Reply::created(&registered)?.showing_once("api_key"))
        })
        .await
}

/// List agents
///
/// Newest first.
#[utoipa::path(
    get, path = "/api/agents", tag = "agents", params(AgentFilter),
    responses((status = 200, body = Page<Agent>), Problems),
)]
async fn list(
    session: Session,
    UrlQuery(filter): UrlQuery<AgentFilter>,
) -> ApiResult<Json<Page<Agent>>> {
    let limit = Limit::new(filter.limit)?;
    let page = data::list(&mut *session.begin().await?, &filter, limit).await?;
    Ok(Json(page))
}

/// Get an agent
///
/// Includes the names of its active keys.
#[utoipa::path(
    get, path = "/api/agents/{id}", tag = "agents", params(("id" = Uuid, Path)),
    responses((status = 200, body = AgentDetail), Problems),
)]
async fn get(session: Session, Id(id): Id) -> ApiResult<Json<AgentDetail>> {
    let mut db = session.begin().await?;
    Ok(Json(data::get(&mut db, id).await?))
}

/// List agent activity
///
/// Each agent's spend today, recent outcomes and recent tasks.
#[utoipa::path(
    get, path = "/api/agents/activity", tag = "agents", params(ActivityFilter),
    responses((status = 200, body = Page<AgentActivity>), Problems),
)]
async fn activity(
    session: Session,
    UrlQuery(filter): UrlQuery<ActivityFilter>,
) -> ApiResult<Json<Page<AgentActivity>>> {
    let (limit, hours) = (Limit::new(filter.limit)?, filter.hours()?);
    let mut db = session.begin().await?;
    Ok(Json(data::activity(&mut db, &filter, hours, limit).await?))
}

/// Send a heartbeat
///
/// Extends the leases of all tasks the calling agent has, and says whether it should stop.
#[utoipa::path(
    put, path = "/api/agents/heartbeat", tag = "agent work", request_body = Heartbeat,
    responses((status = 200, body = HeartbeatAnswer), Problems),
)]
async fn heartbeat(
    State(state): State<AppState>,
    _: KeyCheckedLater,
    mut change: Change<Heartbeat>,
) -> ApiResult<Response> {
    let has_key = change.idempotency_key().is_some();
    let (session, body) = change.parts();
    let detail = body.detail.as_ref().map(|it| it.text());
    let is_small = detail.is_none_or(|it| it.len() <= MAX_BATCHED_DETAIL_BYTES);
    if is_small && !has_key && matches!(session.identity, Identity::Agent { .. }) {
        // Many processes may share one key, and a batched request uses no connection of its own.
        session.leave_turn();
        let item = session.item(detail.map(str::to_owned));
        if let Some(answer) = state.heartbeats.run(item).await? {
            session.remember_key(&state);
            return Ok(Json(answer.0).into_response());
        }
        session.take_turn(&state).await?;
    }
    session.recheck().await?;
    change
        .call(async |db, body| Reply::ok(&data::heartbeat(db, &body).await?))
        .await
}

/// Activate or deactivate an agent
///
/// Deactivation requeues its tasks and refuses its claims.
#[utoipa::path(
    put, path = "/api/agents/{id}/activation", tag = "agents", params(("id" = Uuid, Path)),
    request_body = Activation, responses((status = 200, body = Agent), Problems),
)]
async fn activate(Id(id): Id, change: Change<Activation>) -> ApiResult<Response> {
    change
        .run(async |db, body| Reply::ok(&data::set_activation(db, id, body.active).await?))
        .await
}

/// Create another key
///
/// For rotation: the agent's other key works until it is revoked. The new key is shown only once.
#[utoipa::path(
    post, path = "/api/agents/{id}/keys", tag = "agents", params(("id" = Uuid, Path)),
    request_body = NewKey, responses((status = 201, body = IssuedKey), Problems),
)]
async fn create_key(Id(id): Id, change: Change<NewKey>) -> ApiResult<Response> {
    change
        .run(async |db, body| {
            let key = data::rotate_key(db, id, body.expires_at).await?;
            Ok(Reply::created(&key)?.showing_once("api_key"))
        })
        .await
}

/// Revoke a key
///
/// Takes effect immediately.
#[utoipa::path(
    delete, path = "/api/agents/{id}/keys/{key_id}", tag = "agents",
    params(("id" = Uuid, Path), ("key_id" = String, Path)),
    responses((status = 204), Problems),
)]
async fn delete_key(Id(id): Id, Key(key_id): Key, change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| {
            data::revoke_key(db, id, &key_id).await?;
            Ok(Reply::no_content())
        })
        .await
}

/// Exchange a key for a token
///
/// The token is valid for 15 minutes, or until the key is revoked, and cannot be exchanged again.
/// With `task_id` and `lease_token`, it is limited to that task and expires with the lease. Use
/// this for less trusted code, such as a sandbox.
#[utoipa::path(
    post, path = "/api/agents/token", tag = "agent work", security(("agent_key" = [])),
    request_body = TokenRequest, responses((status = 200, body = AgentToken), Problems),
)]
async fn token(
    State(state): State<AppState>,
    session: Session,
    JsonBody(request): JsonBody<TokenRequest>,
) -> ApiResult<Json<AgentToken>> {
    let (Identity::Agent { id }, Some(key)) = (&session.identity, session.key()) else {
        let detail = "send X-Agent-Key: only an agent's key can be exchanged";
        return Err(ApiError::forbidden(detail));
    };
    let lease = match request.task_id.zip(request.lease_token) {
        Some((task_id, lease_token)) => Some(lease(&session, *id, task_id, lease_token).await?),
        None => None,
    };
    Ok(Json(AgentToken {
        access_token: state.tokens.issue_for_agent(*id, key, lease)?,
        token_type: "bearer",
        expires_in: AGENT_TOKEN_LIFETIME.as_secs() as i64,
        task_id: request.task_id,
    }))
}

async fn lease(
    session: &Session,
    agent_id: Uuid,
    task_id: Uuid,
    lease_token: Uuid,
) -> ApiResult<TaskLease> {
    let db = OneTrip::Alone(&session.pool);
    let attempt = data::attempt_under(db, agent_id, task_id, lease_token).await?;
    let lost = || {
        let detail = "lease_token is not the current lease of a task of yours";
        ApiError::new(StatusCode::CONFLICT, "lease_lost", detail).with_field("lease_token")
    };
    Ok(TaskLease {
        task_id,
        attempt: attempt.ok_or_else(lost)?,
        lease_token,
    })
}
