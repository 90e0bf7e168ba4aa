//! The unit prices of services.

use axum::Json;
use axum::response::Response;
use devart_api_base::auth::Session;
use devart_api_base::data::page::{Limit, Page};
use devart_api_base::error::ApiResult;
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::{PriceId, UrlQuery};
use devart_api_base::model::service::ServiceRef;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{NewServicePrice, PriceCorrection, PriceEnd, PriceFilter, ServicePrice};

pub fn router() -> OpenApiRouter<AppState> {
    routes![list, set, correct, end]
}

/// List a service's prices
///
/// Current, past and future prices, newest first.
#[utoipa::path(
    get, path = "/api/services/{id}/prices", tag = "services",
    params(("id" = String, Path, description = "The service's id or name"), PriceFilter),
    responses((status = 200, body = Page<ServicePrice>), Problems),
)]
async fn list(
    session: Session,
    service: ServiceRef,
    UrlQuery(filter): UrlQuery<PriceFilter>,
) -> ApiResult<Json<Page<ServicePrice>>> {
    let id = service.id(&session).await?;
    let limit = Limit::new(filter.limit)?;
    let page = data::list(&mut *session.begin().await?, id, &filter, limit).await?;
    Ok(Json(page))
}

/// Set a price
///
/// Admins only. Replaces the unit's previous price. Existing holds keep their price.
#[utoipa::path(
    post, path = "/api/services/{id}/prices", tag = "services",
    params(("id" = String, Path, description = "The service's id or name")),
    request_body = NewServicePrice, responses((status = 201, body = ServicePrice), Problems),
)]
async fn set(service: ServiceRef, change: Change<NewServicePrice>) -> ApiResult<Response> {
    let id = change.service_id(&service).await?;
    change
        .run(async |db, price| Reply::created(&data::set(db, id, &price).await?))
        .await
}

/// Correct a price
///
/// Admins only. Changes the amount, the start time or both; the previous price ends at that start
/// time. Existing holds keep their price, and wrong charges must be corrected separately.
#[utoipa::path(
    put, path = "/api/services/{id}/prices/{price_id}", tag = "services",
    params(("id" = String, Path, description = "The service's id or name"),
           ("price_id" = Uuid, Path)),
    request_body = PriceCorrection,
    responses((status = 200, body = ServicePrice), Problems),
)]
async fn correct(
    service: ServiceRef,
    PriceId(price_id): PriceId,
    change: Change<PriceCorrection>,
) -> ApiResult<Response> {
    let id = change.service_id(&service).await?;
    change
        .run(async |db, correction| Reply::ok(&data::correct(db, id, price_id, &correction).await?))
        .await
}

/// End a price
///
/// Admins only. Afterwards the unit has no price and is refused. Ending a price before it starts
/// cancels it, and the previous price continues.
#[utoipa::path(
    post, path = "/api/services/{id}/prices/{price_id}/end", tag = "services",
    params(("id" = String, Path, description = "The service's id or name"),
           ("price_id" = Uuid, Path)),
    request_body = PriceEnd,
    responses((status = 200, body = ServicePrice), Problems),
)]
async fn end(
    service: ServiceRef,
    PriceId(price_id): PriceId,
    change: Change<PriceEnd>,
) -> ApiResult<Response> {
    let id = change.service_id(&service).await?;
    change
        .run(async |db, end| Reply::ok(&data::end(db, id, price_id, &end).await?))
        .await
}
