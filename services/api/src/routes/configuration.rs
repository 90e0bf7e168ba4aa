//! The installation's configuration as one document.

use axum::Json;
use axum::response::Response;
use serde_json::Value;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::auth::Session;
use crate::data::configuration;
use crate::error::ApiResult;
use crate::http::change::Change;
use crate::http::reply::Reply;
use crate::model::configuration::{AppliedConfig, NewConfig};
use crate::openapi::Problems;
use crate::state::AppState;

pub fn router() -> OpenApiRouter<AppState> {
    OpenApiRouter::new()
        .routes(routes!(export_config, apply_config))
        .routes(routes!(config_schema))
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
    Ok(Json(configuration::export(&mut db).await?))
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
        .run(async |db, new| Reply::ok(&configuration::apply(db, &new).await?))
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
    Ok(Json(configuration::schema(&mut db).await?))
}
