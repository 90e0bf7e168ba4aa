//! The deployments of models.

use axum::Json;
use axum::response::Response;
use devart_api_base::auth::Session;
use devart_api_base::data::page::{Limit, Page};
use devart_api_base::error::ApiResult;
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::{Id, UrlQuery};
use devart_api_base::intake::body::NoBody;
use devart_api_base::model::service::ServiceRef;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{ModelDeployment, NewModelDeployment};
use crate::models::model::ModelFilter;

pub fn router() -> OpenApiRouter<AppState> {
    routes![list, add, remove]
}

/// List the deployments of all models
///
/// Newest first.
#[utoipa::path(
    get, path = "/api/model-deployments", tag = "models", params(ModelFilter),
    responses((status = 200, body = Page<ModelDeployment>), Problems),
)]
async fn list(
    session: Session,
    UrlQuery(filter): UrlQuery<ModelFilter>,
) -> ApiResult<Json<Page<ModelDeployment>>> {
    let limit = Limit::new(filter.limit)?;
    let page = data::list(&mut *session.begin().await?, filter.cursor, limit).await?;
    Ok(Json(page))
}

/// Add or change a deployment
///
/// Admins of the installation only.
/// It shares the model's name, prices and budget.
#[utoipa::path(
    post, path = "/api/models/{id}/deployments", tag = "models", request_body = NewModelDeployment,
    params(("id" = String, Path, description = "The model's id or name")),
    responses((status = 201, body = ModelDeployment), Problems),
)]
async fn add(model: ServiceRef, change: Change<NewModelDeployment>) -> ApiResult<Response> {
    let id = change.service_id(&model).await?;
    change
        .run(async |db, new| Reply::created(&data::add(db, id, &new).await?))
        .await
}

/// Remove a deployment
///
/// Admins of the installation only.
/// A model's only deployment cannot be removed.
#[utoipa::path(
    delete, path = "/api/model-deployments/{id}", tag = "models", params(("id" = Uuid, Path)),
    responses((status = 204), Problems),
)]
async fn remove(Id(id): Id, change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| {
            data::remove(db, id).await?;
            Ok(Reply::no_content())
        })
        .await
}
