//! The marketplace: workflows and agents that are published within an installation.

use axum::Json;
use axum::extract::{FromRequestParts, State};
use axum::http::request::Parts;
use axum::response::Response;
use devart_api_base::auth::Session;
use devart_api_base::data::page::{Limit, Page};
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::{ItemName, UrlQuery, segment};
use devart_api_base::model::label::Label;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use devart_core::status::ItemStatus;
use serde_json::Value;
use utoipa_axum::router::OpenApiRouter;

use super::data::{self, Found};
use super::model::{
    CardQuery, Installation, Installed, Item, ItemFilter, ItemOrder, ItemVersion, NewItem,
    NewItemStatus, VersionFilter, WholeItem, Yank,
};

pub fn router() -> OpenApiRouter<AppState> {
    routes![
        search, publish, versions, get, install, yank, set_status, card
    ]
}

/// Search the marketplace
///
/// Returns each item's installable version, with usage statistics across all versions.
#[utoipa::path(
    get, path = "/api/marketplace", tag = "marketplace", params(ItemFilter),
    responses((status = 200, body = Page<Item>), Problems),
)]
async fn search(
    State(state): State<AppState>,
    session: Session,
    UrlQuery(filter): UrlQuery<ItemFilter>,
) -> ApiResult<Json<Page<Found>>> {
    let limit = Limit::new(filter.limit)?;
    // Sorting by use counts the uses of every installed item, so it is treated as a search.
    let is_search = filter.q.is_some() || filter.sort == Some(ItemOrder::Use);
    let (_turn, mut db) = match is_search {
        true => session
            .begin_search(&state)
            .await
            .map(|(turn, db)| (Some(turn), db))?,
        false => (None, session.begin().await?),
    };
    let page = data::search(&mut db, filter, limit).await?;
    Ok(Json(page))
}

/// Publish a version
///
/// Publishes a workflow or an agent to all users. For an invalid manifest, `field` gives the
/// location of the error. With the setting `marketplace_approval`, another user must approve it
/// first.
#[utoipa::path(
    post, path = "/api/marketplace", tag = "marketplace", request_body = NewItem,
    responses((status = 201, body = WholeItem), Problems),
)]
async fn publish(change: Change<NewItem>) -> ApiResult<Response> {
    change
        .run(async |db, item| Reply::created(&data::publish(db, &item).await?))
        .await
}

/// List the versions of an item
///
/// Newest first, including yanked versions, each with usage statistics.
#[utoipa::path(
    get, path = "/api/marketplace/{owner}/{name}", tag = "marketplace",
    params(("owner" = String, Path), ("name" = String, Path), VersionFilter),
    responses((status = 200, body = Page<Item>), Problems),
)]
async fn versions(
    session: Session,
    ItemName(name): ItemName,
    UrlQuery(filter): UrlQuery<VersionFilter>,
) -> ApiResult<Json<Page<Item>>> {
    let limit = Limit::new(filter.limit)?;
    let mut db = session.begin().await?;
    let page = data::versions(&mut db, &name, filter.cursor, limit).await?;
    Ok(Json(page))
}

/// Get a version
///
/// With its manifest.
#[utoipa::path(
    get, path = "/api/marketplace/{owner}/{name}/{version}", tag = "marketplace",
    params(("owner" = String, Path), ("name" = String, Path), ("version" = String, Path)),
    responses((status = 200, body = WholeItem), Problems),
)]
async fn get(session: Session, it: ItemVersion) -> ApiResult<Json<WholeItem>> {
    let mut db = session.begin().await?;
    Ok(Json(data::get(&mut db, &it).await?))
}

/// Install a version
///
/// A workflow is created under the item's name. An agent is registered, and its API key and
/// configuration are shown only once.
#[utoipa::path(
    post, path = "/api/marketplace/{owner}/{name}/{version}/install", tag = "marketplace",
    params(("owner" = String, Path), ("name" = String, Path), ("version" = String, Path)),
    request_body = Installation, responses((status = 201, body = Installed), Problems),
)]
async fn install(it: ItemVersion, change: Change<Installation>) -> ApiResult<Response> {
    change
        .run(async |db, how| {
            let installed = data::install(db, &it, &how).await?;
            let reply = Reply::created(&installed)?;
            // An agent's configuration may contain third-party keys.
            Ok(reply.showing_once("api_key").showing_once("configuration"))
        })
        .await
}

/// Yank a version
///
/// Prevents new installs. Existing installs keep working.
#[utoipa::path(
    post, path = "/api/marketplace/{owner}/{name}/{version}/yank", tag = "marketplace",
    params(("owner" = String, Path), ("name" = String, Path), ("version" = String, Path)),
    request_body = Yank, responses((status = 200, body = WholeItem), Problems),
)]
async fn yank(it: ItemVersion, change: Change<Yank>) -> ApiResult<Response> {
    change
        .run(async |db, yank| {
            let reason = yank.reason.as_deref();
            let status = Label(ItemStatus::Yanked);
            Reply::ok(&data::set_status(db, &it, status, reason).await?)
        })
        .await
}

/// Set a version's status
///
/// Can also undo a yank or a deprecation.
#[utoipa::path(
    put, path = "/api/marketplace/{owner}/{name}/{version}/status", tag = "marketplace",
    params(("owner" = String, Path), ("name" = String, Path), ("version" = String, Path)),
    request_body = NewItemStatus, responses((status = 200, body = WholeItem), Problems),
)]
async fn set_status(it: ItemVersion, change: Change<NewItemStatus>) -> ApiResult<Response> {
    change
        .run(async |db, new| {
            let reason = new.reason.as_deref();
            Reply::ok(&data::set_status(db, &it, new.status, reason).await?)
        })
        .await
}

/// Get an agent as an A2A card
///
/// Returns the agent card defined by version 1.0 of the A2A protocol.
#[utoipa::path(
    get, path = "/api/marketplace/{owner}/{name}/{version}/card", tag = "marketplace",
    params(("owner" = String, Path), ("name" = String, Path), ("version" = String, Path), CardQuery),
    responses((status = 200, body = Value), Problems),
)]
async fn card(
    session: Session,
    it: ItemVersion,
    UrlQuery(query): UrlQuery<CardQuery>,
) -> ApiResult<Json<Value>> {
    let mut db = session.begin().await?;
    Ok(Json(data::card(&mut db, &it, &query.url).await?))
}

impl<S: Send + Sync> FromRequestParts<S> for ItemVersion {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> ApiResult<Self> {
        let ItemName(name) = ItemName::from_request_parts(parts, state).await?;
        let version = segment(parts, state, |name| name == "version").await?;
        Ok(Self { name, version })
    }
}
