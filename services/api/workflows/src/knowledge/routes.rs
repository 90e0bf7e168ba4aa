//! Knowledge: documents that users and agents can search.

use std::pin::pin;
use std::time::Duration;

use axum::Json;
use axum::extract::State;
use axum::response::Response;
use devart_api_base::auth::Session;
use devart_api_base::data::page::{Limit, Page};
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::{Id, UrlQuery};
use devart_api_base::intake::body::{JsonBody, NoBody};
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use tokio::time::{Instant, sleep_until};
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{
    FoundKnowledge, KnowledgeDocument, KnowledgeFilter, KnowledgeSearch, KnowledgeText,
    NewKnowledge,
};

/// How long a search waits for its query to be embedded. After that it uses only text search.
const TIMEOUT: Duration = Duration::from_secs(2);

/// The polling interval, needed because wake-ups may be lost.
const BETWEEN_LOOKS: Duration = Duration::from_millis(250);

pub fn router() -> OpenApiRouter<AppState> {
    routes![list, add, get, delete, search]
}

/// List documents
///
/// Newest first, without their texts.
#[utoipa::path(
    get, path = "/api/knowledge", tag = "knowledge", params(KnowledgeFilter),
    responses((status = 200, body = Page<KnowledgeDocument>), Problems),
)]
async fn list(
    session: Session,
    UrlQuery(filter): UrlQuery<KnowledgeFilter>,
) -> ApiResult<Json<Page<KnowledgeDocument>>> {
    let limit = Limit::new(filter.limit)?;
    let page = data::list(&mut *session.begin().await?, &filter, limit).await?;
    Ok(Json(page))
}

/// Add a document
///
/// Replaces the document with the same source or, without a source, the same title and content.
/// Keyword search finds it immediately, semantic search once `status` is READY.
#[utoipa::path(
    post, path = "/api/knowledge", tag = "knowledge", request_body = NewKnowledge,
    responses((status = 202, body = KnowledgeText), Problems),
)]
async fn add(change: Change<NewKnowledge>) -> ApiResult<Response> {
    change
        .run(async |db, document| Reply::accepted(&data::add(db, &document).await?))
        .await
}

/// Get a document
#[utoipa::path(
    get, path = "/api/knowledge/{id}", tag = "knowledge", params(("id" = Uuid, Path)),
    responses((status = 200, body = KnowledgeText), Problems),
)]
async fn get(session: Session, Id(id): Id) -> ApiResult<Json<KnowledgeText>> {
    let mut db = session.begin().await?;
    Ok(Json(data::get(&mut db, id).await?))
}

/// Delete a document
#[utoipa::path(
    delete, path = "/api/knowledge/{id}", tag = "knowledge", params(("id" = Uuid, Path)),
    responses((status = 204), Problems),
)]
async fn delete(Id(id): Id, change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| match data::delete(db, id).await? {
            true => Ok(Reply::no_content()),
            false => Err(ApiError::not_found("there is no such document")),
        })
        .await
}

/// Search
///
/// Combines keyword and semantic search. Each passage has its rank in both.
#[utoipa::path(
    post, path = "/api/knowledge/search", tag = "knowledge", request_body = KnowledgeSearch,
    responses((status = 200, body = FoundKnowledge), Problems),
)]
async fn search(
    State(state): State<AppState>,
    session: Session,
    JsonBody(search): JsonBody<KnowledgeSearch>,
) -> ApiResult<Json<FoundKnowledge>> {
    wait_for_vector(&state, &session, &search.query).await?;
    let (_turn, mut transaction) = session.begin_search(&state).await?;
    let items = data::search(&mut transaction, &search).await?;
    transaction.commit().await?;
    let embedding_model = items.iter().find_map(|it| it.embedding_model.clone());
    Ok(Json(FoundKnowledge {
        items,
        embedding_model,
    }))
}

/// Waits until the bridge has embedded the query, or until the timeout. Holds no connection while
/// it waits.
async fn wait_for_vector(state: &AppState, session: &Session, query: &str) -> ApiResult<()> {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        let mut embedded = pin!(state.embedded.notified());
        // Subscribe before reading, so that no wake-up is missed.
        embedded.as_mut().enable();
        let (turn, mut transaction) = session.begin_search(state).await?;
        let is_ready = data::prepare_search(&mut transaction, query).await?;
        transaction.commit().await?;
        drop(turn);
        if is_ready || Instant::now() >= deadline {
            return Ok(());
        }
        tokio::select! {
            () = embedded => {}
            () = sleep_until(deadline.min(Instant::now() + BETWEEN_LOOKS)) => {}
        }
    }
}
