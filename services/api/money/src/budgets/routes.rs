//! Budgets other than those of services.

use axum::Json;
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
    Budget, BudgetChanges, BudgetDefaultChanges, BudgetDefaults, BudgetFilter, MemberBudget,
    NewBudget,
};

pub fn router() -> OpenApiRouter<AppState> {
    routes![
        list,
        create,
        update,
        delete,
        member_default,
        set_member_default,
        defaults,
        update_defaults
    ]
}

/// List budgets
///
/// Newest first. The budgets that were created with a task, and those of customers who follow the
/// default, are listed only with a filter.
#[utoipa::path(
    get, path = "/api/budgets", tag = "services", params(BudgetFilter),
    responses((status = 200, body = Page<Budget>), Problems),
)]
async fn list(
    session: Session,
    UrlQuery(filter): UrlQuery<BudgetFilter>,
) -> ApiResult<Json<Page<Budget>>> {
    let limit = Limit::new(filter.limit)?;
    let page = data::list(&mut *session.begin().await?, &filter, limit).await?;
    Ok(Json(page))
}

/// Create a budget
///
/// Admins only. Limits what an agent, a task, a workflow run, a user, a key or a customer may spend.
/// Admins of the installation can also limit a project, or the total. A user's budget does not
/// cover the agents that the user registered.
#[utoipa::path(
    post, path = "/api/budgets", tag = "services", request_body = NewBudget,
    responses((status = 201, body = Budget), Problems),
)]
async fn create(change: Change<NewBudget>) -> ApiResult<Response> {
    change
        .run(async |db, budget| Reply::created(&data::create(db, &budget).await?))
        .await
}

/// Edit a budget
///
/// Admins only. Omitted fields are unchanged.
#[utoipa::path(
    put, path = "/api/budgets/{id}", tag = "services", params(("id" = Uuid, Path)),
    request_body = BudgetChanges, responses((status = 200, body = Budget), Problems),
)]
async fn update(Id(id): Id, change: Change<BudgetChanges>) -> ApiResult<Response> {
    change
        .run(async |db, changes| Reply::ok(&data::update(db, id, &changes).await?))
        .await
}

/// Delete a budget
///
/// Admins only. Its charges stay in the ledger.
#[utoipa::path(
    delete, path = "/api/budgets/{id}", tag = "services", params(("id" = Uuid, Path)),
    responses((status = 204), Problems),
)]
async fn delete(Id(id): Id, change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| {
            data::delete(db, id).await?;
            Ok(Reply::no_content())
        })
        .await
}

/// Get the default budget per member
///
/// Applies to each member of the project who has no budget of their own.
#[utoipa::path(
    get, path = "/api/budgets/member-default", tag = "services",
    responses((status = 200, body = MemberBudget), Problems),
)]
async fn member_default(session: Session) -> ApiResult<Json<MemberBudget>> {
    let mut db = session.begin().await?;
    Ok(Json(data::member_default(&mut db).await?))
}

/// Set the default budget per member
///
/// Admins only. A null budget removes the default and the budgets that follow it.
#[utoipa::path(
    put, path = "/api/budgets/member-default", tag = "services", request_body = MemberBudget,
    responses((status = 200, body = MemberBudget), Problems),
)]
async fn set_member_default(change: Change<MemberBudget>) -> ApiResult<Response> {
    change
        .run(async |db, budget| Reply::ok(&data::set_member_default(db, &budget).await?))
        .await
}

/// Get the limits for each customer and task
#[utoipa::path(
    get, path = "/api/budgets/defaults", tag = "services",
    responses((status = 200, body = BudgetDefaults), Problems),
)]
async fn defaults(session: Session) -> ApiResult<Json<BudgetDefaults>> {
    let mut db = session.begin().await?;
    Ok(Json(data::defaults(&mut db).await?))
}

/// Change the limits for each customer and task
///
/// Admins only. Omitted fields are unchanged, and null removes a limit.
#[utoipa::path(
    put, path = "/api/budgets/defaults", tag = "services", request_body = BudgetDefaultChanges,
    responses((status = 200, body = BudgetDefaults), Problems),
)]
async fn update_defaults(change: Change<BudgetDefaultChanges>) -> ApiResult<Response> {
    change
        .run(async |db, changes| Reply::ok(&data::update_defaults(db, &changes).await?))
        .await
}
