//! Tool servers, their tools, and the rules for them.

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
use super::model::{NewToolRule, ToolCatalog, ToolRule};

pub fn router() -> OpenApiRouter<AppState> {
    routes![list, set_rule, delete_rule]
}

/// List tool servers, tools and rules
#[utoipa::path(
    get, path = "/api/tools", tag = "tools",
    responses((status = 200, body = ToolCatalog), Problems),
)]
async fn list(session: Session) -> ApiResult<Json<ToolCatalog>> {
    Ok(Json(data::catalog(&mut *session.begin().await?).await?))
}

/// Set a tool rule
///
/// Admins only. Of several rules that match a tool, the one with the most specific tool part
/// applies.
#[utoipa::path(
    put, path = "/api/tool-rules", tag = "tools", request_body = NewToolRule,
    responses((status = 200, body = ToolRule), Problems),
)]
async fn set_rule(change: Change<NewToolRule>) -> ApiResult<Response> {
    change
        .run(async |db, rule| Reply::ok(&data::set_rule(db, &rule).await?))
        .await
}

/// Delete a tool rule
///
/// Admins only.
#[utoipa::path(
    delete, path = "/api/tool-rules/{id}", tag = "tools", params(("id" = Uuid, Path)),
    responses((status = 204, description = "Deleted"), Problems),
)]
async fn delete_rule(Id(id): Id, change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| {
            data::delete_rule(db, id).await?;
            Ok(Reply::no_content())
        })
        .await
}
