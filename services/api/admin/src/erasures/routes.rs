//! Erasures, and the retention periods of a project.

use axum::Json;
use axum::response::Response;
use devart_api_base::auth::Session;
use devart_api_base::data::page::{Limit, Page};
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::{Id, UrlQuery};
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{Erasure, ErasureFilter, ErasurePreview, NewErasure, Retention};

pub fn router() -> OpenApiRouter<AppState> {
    routes![
        list_erasures,
        erase,
        preview_erasure,
        get_erasure,
        get_retention,
        set_retention
    ]
}

/// List erasures
///
/// Admins only. Newest first.
#[utoipa::path(
    get, path = "/api/erasures", tag = "erasure", params(ErasureFilter),
    responses((status = 200, body = Page<Erasure>), Problems),
)]
async fn list_erasures(
    session: Session,
    UrlQuery(filter): UrlQuery<ErasureFilter>,
) -> ApiResult<Json<Page<Erasure>>> {
    let limit = Limit::new(filter.limit)?;
    Ok(Json(
        data::list(&mut *session.begin().await?, filter.cursor, limit).await?,
    ))
}

/// Erase data
///
/// Admins only. Cancels open work and removes its content in the background. Amounts stay. This
/// cannot be undone.
#[utoipa::path(
    post, path = "/api/erasures", tag = "erasure", request_body = NewErasure,
    responses((status = 202, body = Erasure), Problems),
)]
async fn erase(change: Change<NewErasure>) -> ApiResult<Response> {
    change
        .run(async |db, new| Reply::accepted(&data::start(db, &new).await?))
        .await
}

/// Preview an erasure
///
/// Admins only. Changes nothing, and ignores an Idempotency-Key.
#[utoipa::path(
    post, path = "/api/erasures/preview", tag = "erasure", request_body = NewErasure,
    responses((status = 200, body = ErasurePreview), Problems),
)]
async fn preview_erasure(change: Change<NewErasure>) -> ApiResult<Response> {
    change
        .without_key()
        .run(async |db, new| Reply::ok(&data::preview(db, &new).await?))
        .await
}

/// Get an erasure
///
/// Admins only.
#[utoipa::path(
    get, path = "/api/erasures/{id}", tag = "erasure", params(("id" = Uuid, Path)),
    responses((status = 200, body = Erasure), Problems),
)]
async fn get_erasure(session: Session, Id(id): Id) -> ApiResult<Json<Erasure>> {
    let erasure = data::get(&mut *session.begin().await?, id).await?;
    erasure
        .map(Json)
        .ok_or_else(|| ApiError::not_found(format!("No erasure has the id {id}.")))
}

/// Get the project's retention periods
#[utoipa::path(
    get, path = "/api/retention", tag = "erasure",
    responses((status = 200, body = Retention), Problems),
)]
async fn get_retention(session: Session) -> ApiResult<Json<Retention>> {
    Ok(Json(data::retention(&mut *session.begin().await?).await?))
}

/// Set the project's retention periods
///
/// Admins only. Replaces all three. Data that is older is deleted.
#[utoipa::path(
    put, path = "/api/retention", tag = "erasure", request_body = Retention,
    responses((status = 200, body = Retention), Problems),
)]
async fn set_retention(change: Change<Retention>) -> ApiResult<Response> {
    change
        .run(async |db, retention| {
            data::set_retention(db, &retention).await?;
            Reply::ok(&retention)
        })
        .await
}
