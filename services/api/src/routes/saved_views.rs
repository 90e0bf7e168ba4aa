//! Views of lists that people keep for themselves.

use axum::Json;
use axum::response::Response;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::auth::Session;
use crate::data;
use crate::error::ApiResult;
use crate::http::change::Change;
use crate::http::reply::Reply;
use crate::http::url::Id;
use crate::intake::body::NoBody;
use crate::model::saved_view::{NewView, SavedView, SavedViews};
use crate::openapi::Problems;
use crate::state::AppState;

pub fn router() -> OpenApiRouter<AppState> {
    OpenApiRouter::new()
        .routes(routes!(list, save))
        .routes(routes!(delete))
}

/// List my views
#[utoipa::path(
    get, path = "/api/me/views", tag = "people",
    responses((status = 200, body = SavedViews), Problems),
)]
async fn list(session: Session) -> ApiResult<Json<SavedViews>> {
    let items = data::saved_views::list(&mut *session.begin().await?).await?;
    Ok(Json(SavedViews { items }))
}

/// Save a view
///
/// Saves a list page's query. Replaces a view with the same page and name.
#[utoipa::path(
    post, path = "/api/me/views", tag = "people", request_body = NewView,
    responses((status = 201, body = SavedView), Problems),
)]
async fn save(change: Change<NewView>) -> ApiResult<Response> {
    change
        .run(async |db, view| Reply::created(&data::saved_views::save(db, &view).await?))
        .await
}

/// Delete a view
#[utoipa::path(
    delete, path = "/api/me/views/{id}", tag = "people", params(("id" = Uuid, Path)),
    responses((status = 204), Problems),
)]
async fn delete(Id(id): Id, change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| {
            data::saved_views::delete(db, id).await?;
            Ok(Reply::no_content())
        })
        .await
}
