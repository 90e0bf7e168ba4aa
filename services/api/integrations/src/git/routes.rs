//! A task's read-only git remote. It speaks git's smart HTTP protocol, so OpenAPI does not list it.

use axum::RequestExt;
use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::middleware::map_request;
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use devart_api_base::auth::Session;
use devart_api_base::auth::session::{AGENT_KEY, Credential};
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::http::url::Id;
use devart_api_base::state::AppState;
use devart_kit::auth::PresentedKey;
use serde::Deserialize;
use utoipa_axum::router::OpenApiRouter;
use uuid::Uuid;

use super::data;

const READ_ONLY: (StatusCode, &str) = (
    StatusCode::FORBIDDEN,
    "This remote is read-only. Leave your changes in the working tree: devart publishes them as a \
     proposal.",
);

#[derive(Deserialize)]
struct SubmodulePath {
    /// `None` for the task's own repository.
    index: Option<i32>,
}

pub fn router() -> OpenApiRouter<AppState> {
    OpenApiRouter::new()
        .route("/api/tasks/{id}/git/info/refs", get(list_refs))
        .route("/api/tasks/{id}/git/git-upload-pack", post(upload_pack))
        .route("/api/tasks/{id}/git/git-receive-pack", post(READ_ONLY))
        .route(
            "/api/tasks/{id}/git/submodules/{index}/info/refs",
            get(list_refs),
        )
        .route(
            "/api/tasks/{id}/git/submodules/{index}/git-upload-pack",
            post(upload_pack),
        )
        .route_layer(map_request(accept_bearer_key))
}

/// Accepts an agent's key as a bearer token, which git redacts in its traces.
async fn accept_bearer_key(mut request: Request) -> Request {
    if let Ok(Credential::Token(token)) = Credential::of(request.headers())
        && PresentedKey::parse(token).is_ok()
        && let Ok(key) = token.parse()
    {
        request.headers_mut().insert(AGENT_KEY, key);
    }
    request
}

async fn list_refs(
    State(state): State<AppState>,
    session: ApiResult<Session>,
    Id(id): Id,
    request: Request,
) -> Response {
    if request.uri().query() != Some("service=git-upload-pack") {
        return READ_ONLY.into_response();
    }
    let outcome = async { fetch(&state, session?, id, request).await };
    outcome.await.unwrap_or_else(|error| match error.status() {
        // git prints only plain text, and only in response to this request.
        status @ (StatusCode::FORBIDDEN
        | StatusCode::CONFLICT
        | StatusCode::SERVICE_UNAVAILABLE) => (status, error.detail().to_owned()).into_response(),
        _ => error.into_response(),
    })
}

async fn upload_pack(
    State(state): State<AppState>,
    session: Session,
    Id(id): Id,
    request: Request,
) -> ApiResult<Response> {
    fetch(&state, session, id, request).await
}

async fn fetch(
    state: &AppState,
    mut session: Session,
    id: Uuid,
    mut request: Request,
) -> ApiResult<Response> {
    let submodule = request.extract_parts::<Path<SubmodulePath>>().await;
    let submodule =
        submodule.map_err(|_| ApiError::not_found("a submodule's index is a number"))?;
    let mut db = session.begin().await?;
    let ticket = data::ticket(&mut db, id, submodule.index).await?;
    db.commit().await?;
    let permit = session.last(state).await?;
    state.git.forward(&ticket, request, permit).await
}
