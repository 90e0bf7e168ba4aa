//! Merging and closing the pull requests of assignments.

use axum::response::Response;
use devart_api_base::error::ApiResult;
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::{Id, Name};
use devart_api_base::intake::body::NoBody;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use devart_api_types::assignment::Assignment;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{
    AssignmentAction, AssignmentActionResult, BranchOutcome, ClosedCampaign, MergeOrderResult,
    NewMergeOrder,
};

pub fn router() -> OpenApiRouter<AppState> {
    routes![
        act_on_assignment,
        settle_assignment,
        order_merges,
        close_campaign
    ]
}

/// Act on an assignment's pull request
///
/// Marks it ready, or updates, merges or closes it. If its state does not allow that, the response
/// is still 200, and `accepted` is false.
#[utoipa::path(
    post, path = "/api/assignments/{id}/actions", tag = "github", params(("id" = Uuid, Path)),
    request_body = AssignmentAction,
    responses((status = 200, body = AssignmentActionResult), Problems),
)]
async fn act_on_assignment(Id(id): Id, change: Change<AssignmentAction>) -> ApiResult<Response> {
    change
        .run(async |db, it| Reply::ok(&data::act(db, id, &it).await?))
        .await
}

/// Settle an assignment's branch
///
/// Records that a branch on the host `git` was merged or declined. devart finds a merge by itself,
/// unless the change was edited on the way.
#[utoipa::path(
    post, path = "/api/assignments/{id}/settle", tag = "github", params(("id" = Uuid, Path)),
    request_body = BranchOutcome, responses((status = 200, body = Assignment), Problems),
)]
async fn settle_assignment(Id(id): Id, change: Change<BranchOutcome>) -> ApiResult<Response> {
    change
        .run(async |db, it| Reply::ok(&data::settle(db, id, &it.outcome).await?))
        .await
}

/// Merge a campaign when ready
///
/// Gives or stops a standing order. It merges only changes whose verdict is `verified` or
/// `tests_changed`, and whose commits were all approved.
#[utoipa::path(
    post, path = "/api/campaigns/{name}/merge-order", tag = "workflows",
    params(("name" = String, Path)), request_body = NewMergeOrder,
    responses((status = 200, body = MergeOrderResult), Problems),
)]
async fn order_merges(Name(name): Name, change: Change<NewMergeOrder>) -> ApiResult<Response> {
    change
        .run(async |db, it| Reply::ok(&data::order(db, &name, &it).await?))
        .await
}

/// Close a campaign
///
/// Ends its standing order, pauses its schedules and cancels its runs. devart then closes its pull
/// requests.
#[utoipa::path(
    post, path = "/api/campaigns/{name}/close", tag = "workflows", params(("name" = String, Path)),
    responses((status = 200, body = ClosedCampaign), Problems),
)]
async fn close_campaign(Name(name): Name, change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| Reply::ok(&data::close(db, &name).await?))
        .await
}
