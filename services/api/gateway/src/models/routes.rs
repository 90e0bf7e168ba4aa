//! Models, the price catalog, and the gateway's address and tokens.

use std::time::{Duration, Instant};

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use devart_api_base::auth::Session;
use devart_api_base::data::page::{Limit, Page};
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::{Id, UrlQuery};
use devart_api_base::http::waiting;
use devart_api_base::intake::body::{JsonBody, NoBody};
use devart_api_base::model::service::ServiceRef;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{
    Catalog, CatalogFilter, GatewayAccess, GatewayAddress, GatewayTokenRequest, Model, ModelFilter,
    ModelTest, NewModel, PriceChanges, PriceUpdate,
};

/// How long to wait for a model test. This is shorter than the timeouts of the CLI and of common
/// proxies.
const TEST_TIMEOUT: Duration = Duration::from_secs(25);
const TEST_POLL_INTERVAL: Duration = Duration::from_millis(200);

pub fn router() -> OpenApiRouter<AppState> {
    routes![
        list,
        add,
        remove,
        test,
        update_prices,
        catalog,
        address,
        access
    ]
}

/// List models
///
/// Newest first.
#[utoipa::path(
    get, path = "/api/models", tag = "models", params(ModelFilter),
    responses((status = 200, body = Page<Model>), Problems),
)]
async fn list(
    session: Session,
    UrlQuery(filter): UrlQuery<ModelFilter>,
) -> ApiResult<Json<Page<Model>>> {
    let limit = Limit::new(filter.limit)?;
    let page = data::list(&mut *session.begin().await?, filter.cursor, limit).await?;
    Ok(Json(page))
}

/// Add or change a model
///
/// Admins of the installation only.
/// Provider and prices default to the catalog's; a model without a price is refused.
#[utoipa::path(
    post, path = "/api/models", tag = "models", request_body = NewModel,
    responses((status = 201, body = Model), Problems),
)]
async fn add(change: Change<NewModel>) -> ApiResult<Response> {
    change
        .run(async |db, model| Reply::created(&data::add(db, &model).await?))
        .await
}

/// Remove a model
///
/// Admins of the installation only.
/// Its service is disabled and keeps its ledger.
#[utoipa::path(
    delete, path = "/api/models/{id}", tag = "models",
    params(("id" = String, Path, description = "The model's id or name")),
    responses((status = 204), Problems),
)]
async fn remove(model: ServiceRef, change: Change<NoBody>) -> ApiResult<Response> {
    let id = change.service_id(&model).await?;
    change
        .run(async |db, _| {
            data::remove(db, id).await?;
            Ok(Reply::no_content())
        })
        .await
}

/// Test a model
///
/// Admins of the installation only.
/// A gateway makes one small call, which is charged and has no fallback. The status is
/// 200 even if the model fails.
#[utoipa::path(
    post, path = "/api/models/{id}/test", tag = "models",
    params(("id" = String, Path, description = "The model's id or name")),
    responses((status = 200, body = ModelTest), Problems),
)]
async fn test(model: ServiceRef, session: Session) -> ApiResult<Json<ModelTest>> {
    let id = model.id(&session).await?;
    let mut transaction = session.begin().await?;
    data::request_test(&mut transaction, id).await?;
    transaction.commit().await?;
    let started = Instant::now();
    while started.elapsed() < TEST_TIMEOUT {
        let result = data::test_result(&mut *session.begin().await?, id).await?;
        match result {
            Some(result) => return Ok(Json(result)),
            None => waiting::on_purpose(tokio::time::sleep(TEST_POLL_INTERVAL)).await,
        }
    }
    Ok(Json(ModelTest {
        error: Some("The gateway did not finish the test in time. See its log.".to_owned()),
        ..ModelTest::default()
    }))
}

/// Update the prices of models
///
/// Admins of the installation only.
/// Copies the catalog's prices to all models, and keeps overrides.
#[utoipa::path(
    post, path = "/api/model-prices", tag = "models", request_body = PriceUpdate,
    responses((status = 200, body = PriceChanges), Problems),
)]
async fn update_prices(change: Change<PriceUpdate>) -> ApiResult<Response> {
    change
        .run(async |db, update| {
            let items = data::update_prices(db, &update).await?;
            Reply::ok(&PriceChanges { items })
        })
        .await
}

/// Search the price catalog
///
/// List prices from the genai-prices project. Models of OpenAI and Anthropic come first.
#[utoipa::path(
    get, path = "/api/model-catalog", tag = "models", params(CatalogFilter),
    responses((status = 200, body = Catalog), Problems),
)]
async fn catalog(
    session: Session,
    UrlQuery(filter): UrlQuery<CatalogFilter>,
) -> ApiResult<Json<Catalog>> {
    let (search, limit) = (filter.search.unwrap_or_default(), Limit::new(filter.limit)?);
    let items = data::catalog(&mut *session.begin().await?, &search, limit).await?;
    Ok(Json(Catalog { items }))
}

/// Get the gateway's address and providers
#[utoipa::path(
    get, path = "/api/gateway", tag = "models",
    responses((status = 200, body = GatewayAddress), Problems),
)]
async fn address(
    State(state): State<AppState>,
    session: Session,
) -> ApiResult<Json<GatewayAddress>> {
    let mut db = session.begin().await?;
    data::check_session(&mut db).await?;
    Ok(Json(
        data::address(&mut db, state.gateway_url.clone()).await?,
    ))
}

/// Get a task's access to the gateway
///
/// The base URL and key for an OpenAI or Anthropic client. Calls with this key belong to the task,
/// and it is valid as long as the lease.
#[utoipa::path(
    post, path = "/api/tasks/{id}/gateway", tag = "agent work", params(("id" = Uuid, Path)),
    request_body = GatewayTokenRequest, responses((status = 200, body = GatewayAccess), Problems),
)]
async fn access(
    State(state): State<AppState>,
    Id(id): Id,
    session: Session,
    JsonBody(request): JsonBody<GatewayTokenRequest>,
) -> ApiResult<Json<GatewayAccess>> {
    let mut db = session.begin().await?;
    let Some(api_key) = data::token(&mut db, id, &request).await? else {
        db.commit().await?;
        let detail = "the turn was declined, because it has a goal that this agent does not run";
        return Err(ApiError::new(StatusCode::CONFLICT, "lease_lost", detail));
    };
    let url = state.gateway_url.as_ref().ok_or_else(|| {
        let detail = "no model gateway is configured: set GATEWAY_URL for the API";
        ApiError::new(StatusCode::SERVICE_UNAVAILABLE, "no_gateway", detail)
    })?;
    let base_url = format!("{url}/v1");
    Ok(Json(GatewayAccess { base_url, api_key }))
}
