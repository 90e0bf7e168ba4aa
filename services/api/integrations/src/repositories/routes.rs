//! The repositories of both hosts.

use axum::Json;
use axum::response::Response;
use devart_api_base::auth::Session;
use devart_api_base::error::ApiResult;
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::UrlQuery;
use devart_api_base::intake::body::NoBody;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use devart_api_types::repository::Repositories;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{ByLocation, ByName, NewRepository, RepositoryName};

pub fn router() -> OpenApiRouter<AppState> {
    routes![
        repositories,
        add_repository,
        remove_repository,
        repository_at
    ]
}

/// List repositories
///
/// Those on GitHub, and the folders and remotes that were added.
#[utoipa::path(
    get, path = "/api/repositories", tag = "github",
    responses((status = 200, body = Repositories), Problems),
)]
async fn repositories(session: Session) -> ApiResult<Json<Repositories>> {
    Ok(Json(data::list(&mut *session.begin().await?).await?))
}

/// Add a folder or a remote
///
/// With a known name, it changes that repository. The git bridge then checks it, and the list has
/// the result.
#[utoipa::path(
    post, path = "/api/repositories", tag = "github", request_body = NewRepository,
    responses((status = 202, body = RepositoryName), Problems),
)]
async fn add_repository(change: Change<NewRepository>) -> ApiResult<Response> {
    change
        .run(async |db, it| Reply::accepted(&data::add(db, &it).await?))
        .await
}

/// Remove a folder or a remote
///
/// It must have no open assignments. Its branches stay.
#[utoipa::path(
    delete, path = "/api/repositories", tag = "github", params(ByName),
    responses((status = 204, description = "Removed."), Problems),
)]
async fn remove_repository(
    UrlQuery(it): UrlQuery<ByName>,
    change: Change<NoBody>,
) -> ApiResult<Response> {
    change
        .run(async |db, _| {
            data::remove(db, &it.name).await?;
            Ok(Reply::no_content())
        })
        .await
}

/// Find the repository at a location
///
/// A remote on another host never stands for GitHub's repository of the same name.
#[utoipa::path(
    get, path = "/api/repositories/at", tag = "github", params(ByLocation),
    responses((status = 200, body = RepositoryName), Problems),
)]
async fn repository_at(
    session: Session,
    UrlQuery(it): UrlQuery<ByLocation>,
) -> ApiResult<Json<RepositoryName>> {
    Ok(Json(
        data::at(&mut *session.begin().await?, &it.location).await?,
    ))
}
