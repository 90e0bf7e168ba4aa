//! Service accounts and their keys.

use axum::Json;
use axum::response::Response;
use devart_api_base::auth::Session;
use devart_api_base::data::page::{Limit, Page};
use devart_api_base::error::ApiResult;
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::{Id, Key, UrlQuery};
use devart_api_base::intake::body::NoBody;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{
    CreatedServiceAccount, NewServiceAccount, ServiceAccount, ServiceAccountFilter,
};
use crate::agents::model::{IssuedKey, NewKey};

pub fn router() -> OpenApiRouter<AppState> {
    routes![list, create, delete, adopt, create_key, delete_key]
}

/// List service accounts
///
/// Newest first, each with its active keys.
#[utoipa::path(
    get, path = "/api/service-accounts", tag = "service accounts", params(ServiceAccountFilter),
    responses((status = 200, body = Page<ServiceAccount>), Problems),
)]
async fn list(
    session: Session,
    UrlQuery(filter): UrlQuery<ServiceAccountFilter>,
) -> ApiResult<Json<Page<ServiceAccount>>> {
    let limit = Limit::new(filter.limit)?;
    let page = data::list(&mut *session.begin().await?, &filter, limit).await?;
    Ok(Json(page))
}

/// Create a service account
///
/// Returns its key, which is shown only once. Supervisors and admins can create accounts up to
/// their own role. Service accounts cannot.
#[utoipa::path(
    post, path = "/api/service-accounts", tag = "service accounts",
    request_body = NewServiceAccount,
    responses((status = 201, body = CreatedServiceAccount), Problems),
)]
async fn create(change: Change<NewServiceAccount>) -> ApiResult<Response> {
    change
        .run(async |db, account| {
            let created = data::create(db, &account).await?;
            Ok(Reply::created(&created)?.showing_once("api_key"))
        })
        .await
}

/// Delete a service account
///
/// Its keys are revoked immediately. Its history is kept.
#[utoipa::path(
    delete, path = "/api/service-accounts/{id}", tag = "service accounts",
    params(("id" = Uuid, Path)), responses((status = 204), Problems),
)]
async fn delete(Id(id): Id, change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| {
            data::delete(db, id).await?;
            Ok(Reply::no_content())
        })
        .await
}

/// Adopt a service account
///
/// Admins only. Its active keys then depend on your role instead of their issuer's, so they keep
/// working when that user leaves.
#[utoipa::path(
    post, path = "/api/service-accounts/{id}/adopt", tag = "service accounts",
    params(("id" = Uuid, Path)), responses((status = 204), Problems),
)]
async fn adopt(Id(id): Id, change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| {
            data::adopt(db, id).await?;
            Ok(Reply::no_content())
        })
        .await
}

/// Create another key
///
/// For rotation: the account's other key works until it is revoked. The new key is shown only once.
#[utoipa::path(
    post, path = "/api/service-accounts/{id}/keys", tag = "service accounts",
    params(("id" = Uuid, Path)), request_body = NewKey,
    responses((status = 201, body = IssuedKey), Problems),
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
    delete, path = "/api/service-accounts/{id}/keys/{key_id}", tag = "service accounts",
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
