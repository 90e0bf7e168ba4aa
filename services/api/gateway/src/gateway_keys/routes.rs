//! Gateway keys and members' spending allowances.

use axum::Json;
use axum::extract::State;
use axum::response::Response;
use devart_api_base::auth::Session;
use devart_api_base::data::page::{Limit, Page};
use devart_api_base::error::ApiResult;
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::{Id, UrlQuery};
use devart_api_base::intake::body::NoBody;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{
    Allowance, AllowanceRequest, GatewayKey, GatewayKeyChanges, GatewayKeyFilter, GatewayKeyPolicy,
    GatewayKeyRotation, IssuedGatewayKey, NewGatewayKey, RequestedAllowance,
};

pub fn router() -> OpenApiRouter<AppState> {
    routes![
        list,
        create,
        update,
        revoke,
        rotate,
        allowance,
        request_allowance,
        set_policy
    ]
}

/// List gateway keys
///
/// Newest first. Members see their own keys and those of applications. Admins see all.
#[utoipa::path(
    get, path = "/api/keys", tag = "gateway keys", params(GatewayKeyFilter),
    responses((status = 200, body = Page<GatewayKey>), Problems),
)]
async fn list(
    session: Session,
    UrlQuery(filter): UrlQuery<GatewayKeyFilter>,
) -> ApiResult<Json<Page<GatewayKey>>> {
    let limit = Limit::new(filter.limit)?;
    let page = data::list(&mut *session.begin().await?, &filter, limit).await?;
    Ok(Json(page))
}

/// Create a gateway key
///
/// Any member can create a personal key. The secret is shown only once.
#[utoipa::path(
    post, path = "/api/keys", tag = "gateway keys", request_body = NewGatewayKey,
    responses((status = 201, body = IssuedGatewayKey), Problems),
)]
async fn create(
    State(state): State<AppState>,
    change: Change<NewGatewayKey>,
) -> ApiResult<Response> {
    change
        .run(async |db, key| issued(data::create(db, &key).await?, &state))
        .await
}

/// Change a gateway key
///
/// Only the owner can change a personal key, and only admins an application's.
#[utoipa::path(
    put, path = "/api/keys/{id}", tag = "gateway keys", params(("id" = Uuid, Path)),
    request_body = GatewayKeyChanges, responses((status = 204, description = "Changed"), Problems),
)]
async fn update(Id(id): Id, change: Change<GatewayKeyChanges>) -> ApiResult<Response> {
    change
        .run(async |db, changes| {
            data::update(db, id, &changes).await?;
            Ok(Reply::no_content())
        })
        .await
}

/// Rotate a gateway key
///
/// The key gets a new secret, which is shown only once. It keeps its limits and its spending.
#[utoipa::path(
    post, path = "/api/keys/{id}/rotate", tag = "gateway keys", params(("id" = Uuid, Path)),
    request_body = GatewayKeyRotation, responses((status = 201, body = IssuedGatewayKey), Problems),
)]
async fn rotate(
    State(state): State<AppState>,
    Id(id): Id,
    change: Change<GatewayKeyRotation>,
) -> ApiResult<Response> {
    change
        .run(async |db, rotation| {
            let key = data::rotate(db, id, rotation.grace_seconds).await?;
            issued(key, &state)
        })
        .await
}

/// Revoke a gateway key
///
/// Takes effect at the next call. Admins can revoke any key of the project.
#[utoipa::path(
    delete, path = "/api/keys/{id}", tag = "gateway keys", params(("id" = Uuid, Path)),
    responses((status = 204, description = "Revoked"), Problems),
)]
async fn revoke(Id(id): Id, change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| {
            data::revoke(db, id).await?;
            Ok(Reply::no_content())
        })
        .await
}

/// Get your spending and remaining budget
#[utoipa::path(
    get, path = "/api/keys/allowance", tag = "gateway keys",
    responses((status = 200, body = Allowance), Problems),
)]
async fn allowance(session: Session) -> ApiResult<Json<Allowance>> {
    let allowance = data::allowance(&mut *session.begin().await?).await?;
    Ok(Json(allowance))
}

/// Ask for a higher budget
///
/// The request goes to the project's inbox. A member can have one pending request.
#[utoipa::path(
    post, path = "/api/keys/allowance/requests", tag = "gateway keys",
    request_body = AllowanceRequest, responses((status = 201, body = RequestedAllowance), Problems),
)]
async fn request_allowance(change: Change<AllowanceRequest>) -> ApiResult<Response> {
    change
        .run(async |db, request| {
            let approval_id = data::request_allowance(db, &request).await?;
            Reply::created(&RequestedAllowance { approval_id })
        })
        .await
}

/// Set whether the prompts of personal keys are stored
///
/// Admins of the project only.
#[utoipa::path(
    put, path = "/api/keys/policy", tag = "gateway keys", request_body = GatewayKeyPolicy,
    responses((status = 200, body = GatewayKeyPolicy), Problems),
)]
async fn set_policy(change: Change<GatewayKeyPolicy>) -> ApiResult<Response> {
    change
        .run(async |db, policy| {
            data::store_personal_prompts(db, policy.stores_personal_prompts).await?;
            Reply::ok(&policy)
        })
        .await
}

fn issued(mut key: IssuedGatewayKey, state: &AppState) -> ApiResult<Reply> {
    key.base_url = state.gateway_url.as_ref().map(|url| format!("{url}/v1"));
    Ok(Reply::created(&key)?.showing_once("api_key"))
}
