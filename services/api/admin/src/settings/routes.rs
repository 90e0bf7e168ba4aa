//! Settings that operators may change while devart runs.

use axum::Json;
use axum::response::Response;
use devart_api_base::auth::Session;
use devart_api_base::data::page::{Limit, Page};
use devart_api_base::error::ApiResult;
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::{Key, UrlQuery};
use devart_api_base::intake::body::NoBody;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{Setting, SettingFilter, SettingValue};

pub fn router() -> OpenApiRouter<AppState> {
    routes![list, get, put, delete]
}

/// List settings
///
/// By key.
#[utoipa::path(
    get, path = "/api/settings", tag = "settings", params(SettingFilter),
    responses((status = 200, body = Page<Setting>), Problems),
)]
async fn list(
    session: Session,
    UrlQuery(filter): UrlQuery<SettingFilter>,
) -> ApiResult<Json<Page<Setting>>> {
    let limit = Limit::new(filter.limit)?;
    let page = data::list(&mut *session.begin().await?, filter, limit).await?;
    Ok(Json(page))
}

/// Get a setting
#[utoipa::path(
    get, path = "/api/settings/{key}", tag = "settings", params(("key" = String, Path)),
    responses((status = 200, body = Setting), Problems),
)]
async fn get(session: Session, Key(key): Key) -> ApiResult<Json<Setting>> {
    Ok(Json(data::get(&mut *session.begin().await?, &key).await?))
}

/// Change a setting
///
/// Admins only. The value must match the setting's schema; `field` gives the location of an error.
/// Takes effect immediately.
#[utoipa::path(
    put, path = "/api/settings/{key}", tag = "settings", params(("key" = String, Path)),
    request_body = SettingValue, responses((status = 200, body = Setting), Problems),
)]
async fn put(Key(key): Key, change: Change<SettingValue>) -> ApiResult<Response> {
    change
        .run(async |db, body| Reply::ok(&data::set(db, &key, &body.value).await?))
        .await
}

/// Reset a setting
///
/// Admins only. Restores and returns the default.
#[utoipa::path(
    delete, path = "/api/settings/{key}", tag = "settings", params(("key" = String, Path)),
    responses((status = 200, body = Setting), Problems),
)]
async fn delete(Key(key): Key, change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| Reply::ok(&data::reset(db, &key).await?))
        .await
}
