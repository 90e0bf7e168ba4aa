//! Users' saved views of lists.

use axum::Json;
use axum::response::Response;
use devart_api_base::auth::Session;
use devart_api_base::error::ApiResult;
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::Id;
use devart_api_base::intake::body::NoBody;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{NewView, SavedView, SavedViews};

pub fn router() -> OpenApiRouter<AppState> {
    routes![list, save, delete]
}

/// List my views
#[utoipa::path(
    get, path = "/api/me/views", tag = "people",
    responses((status = 200, body = SavedViews), Problems),
)]
async fn list(session: Session) -> ApiResult<Json<SavedViews>> {
    let items = data::list(&mut *session.begin().await?).await?;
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
        .run(async |db, view| Reply::created(&data::save(db, &view).await?))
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
            data::delete(db, id).await?;
            Ok(Reply::no_content())
        })
        .await
}
