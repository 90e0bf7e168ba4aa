//! Sandboxes. They are requested and terminated in the database, and used through the runner.

use std::future::pending;
use std::pin::pin;
use std::time::Duration;

use axum::Json;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use devart_api_base::auth::Session;
use devart_api_base::data::page::{Limit, Page};
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::http::change::Change;
use devart_api_base::http::idempotency_key::idempotency_key;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::{Id, UrlQuery};
use devart_api_base::http::waiting;
use devart_api_base::intake::body::JsonBody;
use devart_api_base::model::sandbox::{SandboxCommand, SandboxLogQuery, SandboxPath};
use devart_api_base::openapi::{Problem, Problems, Stopped};
use devart_api_base::routes;
use devart_api_base::sandbox_proxy::{SandboxProxy, until};
use devart_api_base::state::AppState;
use devart_kit::auth::{AGENT_TOKEN_LIFETIME, SandboxProgram, TaskLease};
use serde_json::{Value, json};
use tokio::time::{Instant, sleep, sleep_until};
use utoipa_axum::router::OpenApiRouter;
use uuid::Uuid;

use super::data::{self, SandboxUse};
use super::model::{
    Archive, CommandOutcome, NewSandbox, Sandbox, SandboxEnd, SandboxExtension, SandboxFilter,
    SandboxToken, SandboxTokenRequest, SandboxWait, WrittenFiles,
};

/// The polling interval, needed because wake-ups may be lost.
const BETWEEN_LOOKS: Duration = Duration::from_secs(1);

/// How often access is checked again while a client follows a log.
const BETWEEN_QUESTIONS: Duration = Duration::from_secs(15);

/// The statuses which mean that the caller has lost access: the key or session has ended, the role
/// has changed, or the sandbox is deleted.
const NOT_FOR_THE_CALLER: [StatusCode; 3] = [
    StatusCode::UNAUTHORIZED,
    StatusCode::FORBIDDEN,
    StatusCode::NOT_FOUND,
];

pub fn router() -> OpenApiRouter<AppState> {
    routes![
        request,
        list,
        get,
        terminate,
        token,
        extend,
        exec,
        logs,
        read_files,
        write_files
    ]
}

/// Request a sandbox
///
/// Agents can request their own sandboxes, supervisors any. The sandbox can reach only the
/// destinations in `egress`. It ends when its lifetime or its task's lease ends, or its agent is
/// deactivated.
#[utoipa::path(
    post, path = "/api/agents/{id}/request-sandbox", tag = "sandboxes",
    params(("id" = Uuid, Path)), request_body = NewSandbox,
    responses(
        (status = 202, body = Sandbox),
        (status = 402, description = "Over budget, or the work is stopped", body = Problem,
         content_type = "application/problem+json"),
        Problems,
    ),
)]
async fn request(Id(id): Id, change: Change<NewSandbox>) -> ApiResult<Response> {
    change
        .run(async |db, sandbox| Reply::accepted(&data::request(db, id, &sandbox).await?))
        .await
}

/// List sandboxes
///
/// Newest first.
#[utoipa::path(
    get, path = "/api/sandboxes", tag = "sandboxes", params(SandboxFilter),
    responses((status = 200, body = Page<Sandbox>), Problems),
)]
async fn list(
    session: Session,
    UrlQuery(filter): UrlQuery<SandboxFilter>,
) -> ApiResult<Json<Page<Sandbox>>> {
    let limit = Limit::new(filter.limit)?;
    let page = data::list(&mut *session.begin().await?, &filter, limit).await?;
    Ok(Json(page))
}

/// Get a sandbox
///
/// With `wait_seconds`, the request is held until the sandbox runs or has ended, or the time is up.
#[utoipa::path(
    get, path = "/api/sandboxes/{id}", tag = "sandboxes",
    params(("id" = Uuid, Path), SandboxWait),
    responses((status = 200, body = Sandbox), Problems),
)]
async fn get(
    State(state): State<AppState>,
    mut session: Session,
    Id(id): Id,
    UrlQuery(wait): UrlQuery<SandboxWait>,
) -> ApiResult<Json<Sandbox>> {
    let deadline = Instant::now() + wait.timeout()?;
    let mut permit = None;
    loop {
        let mut changed = pin!(state.sandbox_changed.notified());
        // Subscribe before reading, so that no wake-up is missed.
        changed.as_mut().enable();
        let sandbox = data::get(&mut *session.begin().await?, id).await?;
        let is_over = Instant::now() >= deadline || state.shutdown.is_cancelled();
        if is_over || !sandbox.is_beginning() {
            return Ok(Json(sandbox));
        }
        if permit.is_none() {
            session.leave_turn();
            permit = Some(state.limits.lasting.take(session.identity.id()).await?);
        }
        tokio::select! {
            () = waiting::on_purpose(changed) => {}
            () = state.shutdown.cancelled() => {}
            () = sleep_until(deadline.min(Instant::now() + BETWEEN_LOOKS)) => {}
        }
        session.recheck().await?;
    }
}

/// End a sandbox
///
/// Deletes its files. Has no effect on a sandbox that has already ended.
#[utoipa::path(
    delete, path = "/api/sandboxes/{id}", tag = "sandboxes", params(("id" = Uuid, Path)),
    request_body = SandboxEnd, responses((status = 202, body = Sandbox), Problems),
)]
async fn terminate(Id(id): Id, change: Change<SandboxEnd>) -> ApiResult<Response> {
    change
        .run(async |db, end| {
            let reason = end.reason.as_deref();
            Reply::accepted(&data::terminate(db, id, reason).await?)
        })
        .await
}

/// Extend a sandbox
///
/// Postpones its expiry.
#[utoipa::path(
    post, path = "/api/sandboxes/{id}/extend", tag = "sandboxes", params(("id" = Uuid, Path)),
    request_body = SandboxExtension, responses((status = 200, body = Sandbox), Problems),
)]
async fn extend(Id(id): Id, change: Change<SandboxExtension>) -> ApiResult<Response> {
    change
        .run(async |db, body| Reply::ok(&data::extend(db, id, body.seconds).await?))
        .await
}

/// Run a command in a sandbox
///
/// The response starts when the command does, sends whitespace as a keep-alive, and ends with the
/// result object. Disconnecting kills the command. A command starts at most once per
/// `Idempotency-Key`; its output is not stored, so a retry returns 409.
#[utoipa::path(
    post, path = "/api/sandboxes/{id}/exec", tag = "sandboxes", params(("id" = Uuid, Path)),
    request_body = SandboxCommand,
    responses(
        (status = 200, body = CommandOutcome),
        Stopped,
        Problems,
    ),
)]
async fn exec(
    State(state): State<AppState>,
    Id(id): Id,
    change: Change<SandboxCommand>,
) -> ApiResult<Response> {
    let running = state.limits.lasting.take(change.caller_id()).await?;
    let (door, mut allowed) = (state.sandboxes(), None);
    change
        .run(async |db, command| {
            data::note_use(db, id, SandboxUse::Exec, command.noted()).await?;
            // Without a runner, roll back, so that nothing is recorded and the idempotency key
            // stays unused.
            door.as_ref().map_err(ApiError::clone)?;
            allowed = Some(command);
            Ok(Reply::no_content())
        })
        .await?;
    let command = allowed.ok_or_else(begun_already)?;
    let answer = door?.run(id, &command).await?;
    Ok(holding(running, answer))
}

/// Holds the permit until the streamed response ends or is dropped.
fn holding(turn: impl Send + 'static, answer: Response) -> Response {
    until(answer, async move {
        let _turn = turn;
        pending::<()>().await;
    })
}

fn begun_already() -> ApiError {
    let detail =
        "a command was already started with this Idempotency-Key; its output is not stored";
    ApiError::new(StatusCode::CONFLICT, "duplicate", detail).with_field("Idempotency-Key")
}

/// Read the log of a sandbox
///
/// Returns the last lines. With `follow`, also streams new lines.
#[utoipa::path(
    get, path = "/api/sandboxes/{id}/logs", tag = "sandboxes",
    params(("id" = Uuid, Path), SandboxLogQuery),
    responses(
        (status = 200, body = String, content_type = "text/plain"),
        Stopped,
        Problems,
    ),
)]
async fn logs(
    State(state): State<AppState>,
    mut session: Session,
    Id(id): Id,
    UrlQuery(query): UrlQuery<SandboxLogQuery>,
) -> ApiResult<Response> {
    query.check()?;
    let door = way_in(&state, &session, id, SandboxUse::Logs, json!({})).await?;
    let answer = door.logs(id, &query).await?;
    if !query.follow {
        return Ok(answer);
    }
    session.leave_turn();
    let following = state.limits.lasting.take(session.identity.id()).await?;
    Ok(until(answer, async move {
        let _following = following;
        tokio::select! {
            () = state.shutdown.cancelled() => {}
            () = refused(&session, id) => {}
        }
    }))
}

/// Read files of a sandbox
///
/// Returns a file or a folder as a `tar` archive.
#[utoipa::path(
    get, path = "/api/sandboxes/{id}/files", tag = "sandboxes",
    params(("id" = Uuid, Path), SandboxPath),
    responses(
        (status = 200, body = Archive, content_type = "application/x-tar"),
        Stopped,
        Problems,
    ),
)]
async fn read_files(
    State(state): State<AppState>,
    mut session: Session,
    Id(id): Id,
    UrlQuery(path): UrlQuery<SandboxPath>,
) -> ApiResult<Response> {
    let detail = json!({"path": path.path});
    let door = way_in(&state, &session, id, SandboxUse::Read, detail).await?;
    session.leave_turn();
    let reading = state.limits.lasting.take(session.identity.id()).await?;
    let answer = door.read_files(id, &path).await?;
    Ok(holding(reading, answer))
}

/// Write files into a sandbox
///
/// Unpacks a `tar` archive into a folder, creating the folder if needed.
#[utoipa::path(
    put, path = "/api/sandboxes/{id}/files", tag = "sandboxes",
    params(("id" = Uuid, Path), SandboxPath),
    request_body(content = Archive, content_type = "application/x-tar"),
    responses(
        (status = 200, body = WrittenFiles),
        Stopped,
        Problems,
    ),
)]
async fn write_files(
    State(state): State<AppState>,
    mut session: Session,
    Id(id): Id,
    UrlQuery(path): UrlQuery<SandboxPath>,
    request: Request,
) -> ApiResult<Json<WrittenFiles>> {
    let detail = json!({"path": path.path});
    let door = way_in(&state, &session, id, SandboxUse::Write, detail).await?;
    session.leave_turn();
    let _writing = state.limits.lasting.take(session.identity.id()).await?;
    door.write_files(id, &path, request.into_body()).await?;
    Ok(Json(WrittenFiles { path: path.path }))
}

/// Exchange a sandbox's token
///
/// For the program in the sandbox. Each sandbox token can be exchanged once, and the response
/// contains the next one. The access token is limited to the sandbox's task. Send an unguessable
/// `Idempotency-Key` of at least 16 characters so that a lost response can be requested again
/// within a minute.
#[utoipa::path(
    post, path = "/api/sandboxes/token", tag = "agent work", security(()),
    request_body = SandboxTokenRequest, responses((status = 200, body = SandboxToken), Problems),
)]
async fn token(
    State(state): State<AppState>,
    headers: HeaderMap,
    JsonBody(request): JsonBody<SandboxTokenRequest>,
) -> ApiResult<Json<SandboxToken>> {
    let key = idempotency_key(&headers)?;
    let pool = &state.pools.agents;
    let exchanged = data::exchange_token(pool, &request.token, key.as_deref()).await?;
    let unknown = || ApiError::unauthenticated("the token is unknown, already used, or expired");
    let exchanged = exchanged.ok_or_else(unknown)?;
    let program = SandboxProgram {
        sandbox_id: exchanged.sandbox_id,
        agent_id: exchanged.agent_id,
        key_id: exchanged.key_id,
        lease: TaskLease {
            task_id: exchanged.task_id,
            attempt: exchanged.attempt,
            lease_token: exchanged.lease_token,
        },
    };
    let age = Duration::from_secs(exchanged.seconds_ago.unsigned_abs().into());
    Ok(Json(SandboxToken {
        access_token: state.tokens.issue_for_sandbox(&program, age)?,
        token_type: "bearer",
        expires_in: AGENT_TOKEN_LIFETIME.saturating_sub(age).as_secs() as i64,
        task_id: exchanged.task_id,
        next_token: exchanged.next_token,
    }))
}

/// Authorizes and records the operation, and returns the proxy to the runner. Nothing is recorded
/// if no runner is configured.
async fn way_in<'a>(
    state: &'a AppState,
    session: &Session,
    id: Uuid,
    used_for: SandboxUse,
    detail: Value,
) -> ApiResult<&'a SandboxProxy> {
    let mut transaction = session.begin().await?;
    data::note_use(&mut transaction, id, used_for, detail).await?;
    let door = state.sandboxes()?;
    transaction.commit().await?;
    Ok(door)
}

/// Resolves when the caller may no longer read the log. A suspended sandbox or a database outage
/// does not end it.
async fn refused(session: &Session, id: Uuid) {
    loop {
        sleep(BETWEEN_QUESTIONS).await;
        match ask_again(session, id).await {
            Err(error) if NOT_FOR_THE_CALLER.contains(&error.status()) => return,
            _ => {}
        }
    }
}

/// Checks access again. It never commits, so that reading the log is recorded only once.
async fn ask_again(session: &Session, id: Uuid) -> ApiResult<()> {
    session.recheck().await?;
    let mut db = session.begin().await?;
    data::note_use(&mut db, id, SandboxUse::Logs, json!({})).await?;
    Ok(())
}
