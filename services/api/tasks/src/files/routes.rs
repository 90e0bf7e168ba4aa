//! The input and output files of tasks. They pass through in parts, each in its own transaction.

use std::io;

use axum::Json;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use devart_api_base::auth::{Session, TaskAccess};
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::http::url::{FileId, Id, UrlQuery};
use devart_api_base::model::file::TaskFile;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use futures::{TryStreamExt, stream};
use utoipa_axum::router::OpenApiRouter;

use super::data::{self, Upload};
use super::model::{FileName, TaskFiles};
use super::upload;

pub fn router() -> OpenApiRouter<AppState> {
    routes![upload_input, list_files, upload_output, download_file]
}

/// Upload an input file
///
/// The body is the file, at most 25 MiB. Pass its id in `files` when you create the task, within an
/// hour. An upload serves one task.
#[utoipa::path(
    post, path = "/api/files", tag = "applications", params(FileName),
    request_body(content = String, content_type = "application/octet-stream"),
    responses((status = 201, body = TaskFile), Problems),
)]
async fn upload_input(
    State(state): State<AppState>,
    session: Session,
    UrlQuery(FileName { name }): UrlQuery<FileName>,
    request: Request,
) -> ApiResult<Response> {
    let upload = Upload {
        name,
        ..Upload::default()
    };
    receive(&state, session, upload, request).await
}

/// Upload an output file
///
/// The body is the file, at most 25 MiB. It replaces the task's output of that name. A task can have
/// 100 files, with 100 MiB in total.
#[utoipa::path(
    post, path = "/api/tasks/{id}/files", tag = "agent work",
    params(("id" = Uuid, Path), ("X-Lease-Token" = Uuid, Header), FileName),
    request_body(content = String, content_type = "application/octet-stream"),
    responses((status = 201, body = TaskFile), Problems),
)]
async fn upload_output(
    State(state): State<AppState>,
    session: Session,
    Id(id): Id,
    UrlQuery(FileName { name }): UrlQuery<FileName>,
    request: Request,
) -> ApiResult<Response> {
    let upload = Upload {
        name,
        task_id: Some(id),
        lease_token: Some(upload::lease_token(&request)?),
        ..Upload::default()
    };
    receive(&state, session, upload, request).await
}

async fn receive(
    state: &AppState,
    session: Session,
    mut upload: Upload,
    request: Request,
) -> ApiResult<Response> {
    let content_type = request.headers().get(header::CONTENT_TYPE);
    upload.content_type = content_type
        .filter(|value| !value.is_empty())
        .map(|value| String::from_utf8_lossy(value.as_bytes()).into_owned());
    let file = upload::receive(state, session, upload, request).await?;
    Ok((StatusCode::CREATED, Json(file)).into_response())
}

/// List a task's files
///
/// Accepts the task's access token, which sees only output files.
#[utoipa::path(
    get, path = "/api/tasks/{id}/files", tag = "applications", params(("id" = Uuid, Path)),
    responses((status = 200, body = TaskFiles), Problems),
)]
async fn list_files(access: TaskAccess, Id(id): Id) -> ApiResult<Json<TaskFiles>> {
    let items = data::list(&mut *access.begin().await?, id, access.token()).await?;
    Ok(Json(TaskFiles { items }))
}

/// Download a file
///
/// Always an attachment, whatever its type. Accepts the task's access token for output files.
#[utoipa::path(
    get, path = "/api/tasks/{id}/files/{file_id}", tag = "applications",
    params(("id" = Uuid, Path), ("file_id" = Uuid, Path)),
    responses((status = 200, body = String, content_type = "application/octet-stream"), Problems),
)]
async fn download_file(
    State(state): State<AppState>,
    mut access: TaskAccess,
    Id(id): Id,
    FileId(file_id): FileId,
) -> ApiResult<Response> {
    let all = {
        let mut db = access.begin().await?;
        let all = data::list(&mut db, id, access.token()).await?;
        // Check access before the response's status is sent, because the first part is read only
        // afterwards.
        if let Some(file) = all.iter().find(|it| it.id == file_id) {
            data::read(&mut db, id, file_id, file.size, access.token()).await?;
        }
        all
    };
    let missing = || ApiError::not_found(format!("The task has no file with the id {file_id}."));
    let file = all.into_iter().find(|file| file.id == file_id);
    let TaskFile { name, size, .. } = file.ok_or_else(missing)?;
    let permit = access.last(&state).await?;
    let parts = stream::try_unfold(
        (0, (state, access, permit)),
        move |(start, held)| async move {
            if start >= size {
                return ApiResult::Ok(None);
            }
            let part = {
                let (state, access, _) = &held;
                let _slot = state.file_slots.acquire().await;
                let mut db = access.begin().await?;
                data::read(&mut db, id, file_id, start, access.token()).await?
            };
            let next = start + part.len() as i64;
            Ok((next > start).then_some((part, (next, held))))
        },
    );
    let body = Body::from_stream(parts.map_err(|error| io::Error::other(error.detail())));
    let name: String = url::form_urlencoded::byte_serialize(name.as_bytes()).collect();
    let name = name.replace('+', "%20").replace('*', "%2A");
    let headers = [
        (header::CONTENT_TYPE, "application/octet-stream".to_owned()),
        (header::CONTENT_LENGTH, size.to_string()),
        (
            header::CONTENT_DISPOSITION,
            format!("attachment; filename*=UTF-8''{name}"),
        ),
    ];
    Ok((headers, body).into_response())
}
