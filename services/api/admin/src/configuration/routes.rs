//! The installation's configuration as one document.

use axum::Json;
use axum::response::Response;
use devart_api_base::auth::Session;
use devart_api_base::error::ApiResult;
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use serde_json::Value;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{AppliedConfig, NewConfig};

pub fn router() -> OpenApiRouter<AppState> {
    routes![export_config, apply_config, config_schema]
}

/// Export the configuration
///
/// For admins of the installation, and service accounts with the scope `config`. Defaults are
/// omitted, and secrets are replaced with placeholders.
#[utoipa::path(
    get, path = "/api/config", tag = "settings",
    responses((status = 200, body = Object), Problems),
)]
async fn export_config(session: Session) -> ApiResult<Json<Value>> {
    let mut db = session.begin().await?;
    Ok(Json(data::export(&mut db).await?))
}

/// Apply a configuration
///
/// For admins of the installation, and service accounts with the scope `config`. Makes all changes
/// or none. An error's `field` is the path of the entry, such as `config.models.smart`.
#[utoipa::path(
    put, path = "/api/config", tag = "settings", request_body = NewConfig,
    responses((status = 200, body = AppliedConfig), Problems),
)]
async fn apply_config(change: Change<NewConfig>) -> ApiResult<Response> {
    change
        .run(async |db, new| Reply::ok(&data::apply(db, &new).await?))
        .await
}

/// Get the configuration's JSON Schema
///
/// For users and service accounts with any role.
#[utoipa::path(
    get, path = "/api/config/schema", tag = "settings",
    responses((status = 200, body = Object), Problems),
)]
async fn config_schema(session: Session) -> ApiResult<Json<Value>> {
    let mut db = session.begin().await?;
    Ok(Json(data::schema(&mut db).await?))
}
