//! The workspaces of tasks.

use std::io;

use axum::Json;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use devart_api_base::auth::Session;
use devart_api_base::error::ApiResult;
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::{FileId, Id, Name};
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use futures::{StreamExt, TryStreamExt, stream};
use utoipa_axum::router::OpenApiRouter;

use super::data::{self, Upload};
use super::model::{
    LostState, OpenWorkspace, WorkspaceArchive, WorkspaceOpening, WorkspaceRoom, WorkspaceSave,
    Workspaces,
};
use crate::files::upload;

pub fn router() -> OpenApiRouter<AppState> {
    routes![
        open_workspace,
        upload_archive,
        save_workspace,
        report_lost_state,
        list_workspaces,
        download_archive
    ]
}

/// Open a workspace
///
/// Earlier attempts can no longer save it. Opening `runner` voids the unused approvals that were
/// requested after its last save.
#[utoipa::path(
    post, path = "/api/tasks/{id}/workspaces/{name}/open", tag = "agent work",
    params(("id" = Uuid, Path), ("name" = String, Path)), request_body = WorkspaceOpening,
    responses((status = 200, body = OpenWorkspace), Problems),
)]
async fn open_workspace(
    Id(id): Id,
    Name(name): Name,
    change: Change<WorkspaceOpening>,
) -> ApiResult<Response> {
    change
        .run(async |db, opening| Reply::ok(&data::open(db, id, &name, &opening).await?))
        .await
}

/// Upload a workspace's archive
///
/// The body is the archive. It is deleted after an hour, unless a save names it.
#[utoipa::path(
    post, path = "/api/tasks/{id}/workspaces/{name}/archives", tag = "agent work",
    params(("id" = Uuid, Path), ("name" = String, Path), ("X-Lease-Token" = Uuid, Header)),
    request_body(content = String, content_type = "application/octet-stream"),
    responses((status = 201, body = WorkspaceArchive), Problems),
)]
async fn upload_archive(
    State(state): State<AppState>,
    session: Session,
    Id(task_id): Id,
    Name(name): Name,
    request: Request,
) -> ApiResult<Response> {
    let archive = Upload {
        task_id,
        lease_token: upload::lease_token(&request)?,
        name,
        id: None,
    };
    let id = upload::receive(&state, session, archive, request).await?;
    Ok((StatusCode::CREATED, Json(WorkspaceArchive { id })).into_response())
}

/// Save a workspace
///
/// An attempt's first save begins a new state, except in `runner`. That workspace can also be saved
/// after the lease has ended, until another attempt opens it.
#[utoipa::path(
    post, path = "/api/tasks/{id}/workspaces/{name}/changes", tag = "agent work",
    params(("id" = Uuid, Path), ("name" = String, Path)), request_body = WorkspaceSave,
    responses((status = 200, body = WorkspaceRoom), Problems),
)]
async fn save_workspace(
    Id(id): Id,
    Name(name): Name,
    change: Change<WorkspaceSave>,
) -> ApiResult<Response> {
    change
        .run(async |db, save| {
            let room_bytes = data::save(db, id, &name, &save).await?;
            Reply::ok(&WorkspaceRoom { room_bytes })
        })
        .await
}

/// Report lost files
///
/// Voids the task's unused approvals, because this attempt lacks the files of the previous one.
#[utoipa::path(
    post, path = "/api/tasks/{id}/lost-state", tag = "agent work", params(("id" = Uuid, Path)),
    request_body = LostState, responses((status = 204), Problems),
)]
async fn report_lost_state(Id(id): Id, change: Change<LostState>) -> ApiResult<Response> {
    change
        .run(async |db, lost| {
            data::report_lost(db, id, lost.lease_token).await?;
            Ok(Reply::no_content())
        })
        .await
}

/// List a task's workspaces
///
/// If it has any, this needs the right to read prompts.
#[utoipa::path(
    get, path = "/api/tasks/{id}/workspaces", tag = "tasks", params(("id" = Uuid, Path)),
    responses((status = 200, body = Workspaces), Problems),
)]
async fn list_workspaces(session: Session, Id(id): Id) -> ApiResult<Json<Workspaces>> {
    let items = data::list(&mut *session.begin().await?, id).await?;
    Ok(Json(Workspaces { items }))
}

/// Download a workspace's archive
///
/// Needs the right to read prompts.
#[utoipa::path(
    get, path = "/api/tasks/{id}/workspace-archives/{file_id}", tag = "tasks",
    params(("id" = Uuid, Path), ("file_id" = Uuid, Path)),
    responses((status = 200, body = String, content_type = "application/octet-stream"), Problems),
)]
async fn download_archive(
    State(state): State<AppState>,
    mut session: Session,
    Id(id): Id,
    FileId(file_id): FileId,
) -> ApiResult<Response> {
    let permit = session.last(&state).await?;
    let held = (state, session, permit);
    let mut parts = stream::try_unfold((0, held), move |(start, held)| async move {
        let part = {
            let (state, session, _) = &held;
            let _slot = state.file_slots.acquire().await;
            data::read(&mut *session.begin().await?, id, file_id, start).await?
        };
        let next = start + part.len() as i64;
        ApiResult::Ok((next > start).then_some((part, (next, held))))
    })
    .fuse()
    .boxed();
    // A refusal must come before the response's status.
    let first = parts.try_next().await?;
    let parts = stream::iter(first.map(Ok)).chain(parts);
    let body = Body::from_stream(parts.map_err(|error| io::Error::other(error.detail())));
    let headers = [
        (header::CONTENT_TYPE, "application/octet-stream"),
        (header::CONTENT_DISPOSITION, "attachment"),
    ];
    Ok((headers, body).into_response())
}
