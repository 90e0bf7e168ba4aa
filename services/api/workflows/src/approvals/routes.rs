//! Approvals and the inbox.

use axum::Json;
use axum::response::Response;
use devart_api_base::auth::Session;
use devart_api_base::data::page::{Limit, Page};
use devart_api_base::error::ApiResult;
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::{Id, UrlQuery};
use devart_api_base::intake::body::NoBody;
use devart_api_base::openapi::{Problems, Stopped};
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{
    Approval, ApprovalFilter, Decision, InboxFilter, InboxItem, NewApproval, Snooze, Snoozed, Use,
};

pub fn router() -> OpenApiRouter<AppState> {
    routes![
        list,
        request,
        inbox,
        snooze,
        acknowledge,
        decide,
        consume,
        finish
    ]
}

/// List approvals
///
/// Newest first.
#[utoipa::path(
    get, path = "/api/approvals", tag = "approvals", params(ApprovalFilter),
    responses((status = 200, body = Page<Approval>), Problems),
)]
async fn list(
    session: Session,
    UrlQuery(filter): UrlQuery<ApprovalFilter>,
) -> ApiResult<Json<Page<Approval>>> {
    let limit = Limit::new(filter.limit)?;
    let page = data::list(&mut *session.begin().await?, &filter, limit).await?;
    Ok(Json(page))
}

/// Ask for an approval
///
/// The agent running a task requests approval for an exact action. While the approval is `PENDING`,
/// the task waits without an agent. The next attempt repeats the request with the same `key` and
/// receives the decision.
#[utoipa::path(
    post, path = "/api/approvals", tag = "approvals", request_body = NewApproval,
    responses((status = 201, body = Approval), Problems),
)]
async fn request(change: Change<NewApproval>) -> ApiResult<Response> {
    change
        .run(async |db, asked| Reply::created(&data::request(db, &asked).await?))
        .await
}

/// List the inbox
///
/// Items that need a user's decision, oldest first, each with the decisions available to you.
#[utoipa::path(
    get, path = "/api/inbox", tag = "approvals", params(InboxFilter),
    responses((status = 200, body = Page<InboxItem>), Problems),
)]
async fn inbox(
    session: Session,
    UrlQuery(filter): UrlQuery<InboxFilter>,
) -> ApiResult<Json<Page<InboxItem>>> {
    let limit = Limit::new(filter.limit)?;
    let page = data::inbox(&mut *session.begin().await?, &filter, limit).await?;
    Ok(Json(page))
}

/// Snooze an inbox item
///
/// Hides the item from your inbox until the given time. Other users still see it.
#[utoipa::path(
    post, path = "/api/inbox/{id}/snooze", tag = "approvals", params(("id" = Uuid, Path)),
    request_body = Snooze, responses((status = 200, body = Snoozed), Problems),
)]
async fn snooze(Id(id): Id, change: Change<Snooze>) -> ApiResult<Response> {
    change
        .run(async |db, body| {
            let snoozed_until = data::snooze(db, id, body.until).await?;
            Reply::ok(&Snoozed { id, snoozed_until })
        })
        .await
}

/// Acknowledge a failed task
///
/// Removes it from every user's inbox. It stays `FAILED`, and returns if it fails again.
#[utoipa::path(
    post, path = "/api/tasks/{id}/acknowledge", tag = "approvals", params(("id" = Uuid, Path)),
    responses((status = 204), Problems),
)]
async fn acknowledge(Id(id): Id, change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| {
            data::acknowledge(db, id).await?;
            Ok(Reply::no_content())
        })
        .await
}

/// Use an approval
///
/// The agent running the task calls this once, just before the action. Refused if the action
/// differs from the approved one.
#[utoipa::path(
    post, path = "/api/approvals/{id}/use", tag = "approvals", params(("id" = Uuid, Path)),
    request_body = Use,
    responses(
        (status = 200, body = Approval),
        Stopped,
        Problems,
    ),
)]
async fn consume(Id(id): Id, change: Change<Use>) -> ApiResult<Response> {
    change
        .run(async |db, it| Reply::ok(&data::consume(db, id, &it.digest()?, it.completes).await?))
        .await
}

/// Finish an approval
///
/// The agent running the task calls this after the action has succeeded. Otherwise the task's next
/// attempt asks the approvers whether the action took effect.
#[utoipa::path(
    post, path = "/api/approvals/{id}/finish", tag = "approvals", params(("id" = Uuid, Path)),
    responses((status = 200, body = Approval), Problems),
)]
async fn finish(Id(id): Id, change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| Reply::ok(&data::finish(db, id).await?))
        .await
}

/// Decide an approval
///
/// Each user has one vote and cannot approve their own request. A task waiting for budget continues
/// if the budget is raised (`approve`) or a fallback service pays (`substitute`), and is cancelled
/// on `reject`. `reject` and `revise` require a `comment`. An inbox item with a `replay_question`
/// also takes the name of one of its answers.
#[utoipa::path(
    post, path = "/api/approvals/{id}/decision", tag = "approvals", params(("id" = Uuid, Path)),
    request_body = Decision, responses((status = 200, body = Approval), Problems),
)]
async fn decide(Id(id): Id, change: Change<Decision>) -> ApiResult<Response> {
    change
        .run(async |db, decision| Reply::ok(&data::decide(db, id, &decision).await?))
        .await
}
