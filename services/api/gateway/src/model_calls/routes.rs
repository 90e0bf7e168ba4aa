//! The record of calls through the gateway.

use axum::Json;
use axum::extract::State;
use devart_api_base::auth::Session;
use devart_api_base::data::page::{Limit, Page};
use devart_api_base::data::text_search::search;
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::http::url::{Id, UrlQuery};
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{ModelCall, ModelCallDetail, ModelCallFilter};

pub fn router() -> OpenApiRouter<AppState> {
    routes![list, get]
}

/// List model calls
///
/// Newest first. Agents see their own calls and those of their tasks.
#[utoipa::path(
    get, path = "/api/model-calls", tag = "models", params(ModelCallFilter),
    responses((status = 200, body = Page<ModelCall>), Problems),
)]
async fn list(
    State(state): State<AppState>,
    session: Session,
    UrlQuery(mut filter): UrlQuery<ModelCallFilter>,
) -> ApiResult<Json<Page<ModelCall>>> {
    let limit = Limit::new(filter.limit)?;
    if let Some(model) = &filter.service {
        filter.service_id = Some(model.id_for("service_id", &session).await?);
    }
    if let Some(text) = &filter.text {
        let (_turn, mut db) = session.begin_search(&state).await?;
        let timeout = state.pools.search_timeout;
        let page = search(&mut db, &filter, text, filter.cursor, limit, timeout).await?;
        return Ok(Json(page));
    }
    let page = data::list(&mut *session.begin().await?, &filter, limit).await?;
    Ok(Json(page))
}

/// Get a model call
///
/// With its request and response.
#[utoipa::path(
    get, path = "/api/model-calls/{id}", tag = "models", params(("id" = Uuid, Path)),
    responses((status = 200, body = ModelCallDetail), Problems),
)]
async fn get(session: Session, Id(id): Id) -> ApiResult<Json<ModelCallDetail>> {
    let call = data::get(&mut *session.begin().await?, id).await?;
    let missing = || ApiError::not_found(format!("no model call has the id {id}"));
    call.map(Json).ok_or_else(missing)
}
