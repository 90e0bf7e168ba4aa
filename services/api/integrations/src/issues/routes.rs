//! From an issue to a pull request.

use axum::Json;
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use devart_api_base::auth::Session;
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::Id;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use devart_kit::version;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::goal::{GoalOnBase, GoalReport};
use super::model::{
    Checkout, CheckoutRequest, Issue, NewProposal, Proposal, ProposalEdit, StoredProposal,
};

/// An older `devart agent run` would propose a change without running its tests.
const OLDEST_RUNNER: &str = "0.12.0";

pub fn router() -> OpenApiRouter<AppState> {
    routes![
        task_checkout,
        report_goal,
        propose_change,
        task_issue,
        proposal,
        edit_proposal
    ]
}

/// Get a task's checkout
///
/// Repeat the request until it has a commit, since it is incomplete before that. Returns 404 if the
/// task has no checkout. A turn with a goal is declined unless `runs_goals` is true, and the response
/// is then 409 `lease_lost`. So is any turn of a `devart agent run` that is too old for this server.
#[utoipa::path(
    post, path = "/api/tasks/{id}/checkout", tag = "agent work", params(("id" = Uuid, Path)),
    request_body = CheckoutRequest, responses((status = 200, body = Checkout), Problems),
)]
async fn task_checkout(
    Id(id): Id,
    headers: HeaderMap,
    change: Change<CheckoutRequest>,
) -> ApiResult<Response> {
    let objection = version::older_client(&headers, OLDEST_RUNNER).map(|runner| {
        format!(
            "The runner's version is {runner}, and a turn needs {OLDEST_RUNNER} or later. \
             Upgrade the runner."
        )
    });
    change
        .run(async |db, request| {
            match data::checkout(db, id, &request, objection.as_deref()).await? {
                Ok(Some(found)) => Reply::ok(&found),
                Ok(None) => Err(ApiError::not_found("the task has no checkout")),
                Err(reason) => Ok(Reply::refused(&ApiError::new(
                    StatusCode::CONFLICT,
                    "lease_lost",
                    reason,
                ))),
            }
        })
        .await
}

/// Report a goal's run on the base
///
/// For a checkout whose goal has `checks_base`. The turn is done if the goal is met or the assignment
/// is a dry run, and fails if the goal is broken.
#[utoipa::path(
    post, path = "/api/tasks/{id}/goal", tag = "agent work", params(("id" = Uuid, Path)),
    request_body = GoalReport, responses((status = 200, body = GoalOnBase), Problems),
)]
async fn report_goal(Id(id): Id, change: Change<GoalReport>) -> ApiResult<Response> {
    change
        .run(async |db, report| Reply::ok(&data::report_goal(db, id, &report).await?))
        .await
}

/// Propose a change
///
/// First upload two output files: `proposal.blobs`, the new blobs from `git cat-file --batch`, and
/// `proposal.patch`. The attempt ends, and the task is done once devart has published the change.
#[utoipa::path(
    post, path = "/api/tasks/{id}/proposal", tag = "agent work", params(("id" = Uuid, Path)),
    request_body = NewProposal, responses((status = 201, body = StoredProposal), Problems),
)]
async fn propose_change(Id(id): Id, change: Change<NewProposal>) -> ApiResult<Response> {
    change
        .run(async |db, new| Reply::created(&data::propose(db, id, &new).await?))
        .await
}

/// Get a task's issue
///
/// Returns 404 if the task is no turn of an issue.
#[utoipa::path(
    get, path = "/api/tasks/{id}/issue", tag = "github", params(("id" = Uuid, Path)),
    responses((status = 200, body = Issue), Problems),
)]
async fn task_issue(session: Session, Id(id): Id) -> ApiResult<Json<Issue>> {
    let found = data::issue(&mut *session.begin().await?, id).await?;
    found
        .map(Json)
        .ok_or_else(|| ApiError::not_found("the task has no issue"))
}

/// Get a proposal
///
/// For approvers, and for members who may read prompts.
#[utoipa::path(
    get, path = "/api/proposals/{id}", tag = "github", params(("id" = Uuid, Path)),
    responses((status = 200, body = Proposal), Problems),
)]
async fn proposal(session: Session, Id(id): Id) -> ApiResult<Json<Proposal>> {
    Ok(Json(
        data::proposal(&mut *session.begin().await?, id).await?,
    ))
}

/// Edit a proposal's texts
///
/// For users who may approve it. The proposal gets a new `digest` and a new `approval_id`, so earlier
/// votes no longer count. Returns 409 if `digest` is stale or the proposal is not pending.
#[utoipa::path(
    patch, path = "/api/proposals/{id}", tag = "github", params(("id" = Uuid, Path)),
    request_body = ProposalEdit, responses((status = 200, body = Proposal), Problems),
)]
async fn edit_proposal(Id(id): Id, change: Change<ProposalEdit>) -> ApiResult<Response> {
    change
        .run(async |db, edit| Reply::ok(&data::edit(db, id, &edit).await?))
        .await
}
