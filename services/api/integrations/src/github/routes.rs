//! GitHub pull requests: feedback on them, and their rules.

use axum::Json;
use axum::response::Response;
use devart_api_base::auth::Session;
use devart_api_base::data::page::{Limit, Page};
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::{Id, Key, UrlQuery};
use devart_api_base::intake::body::NoBody;
use devart_api_base::model::page_query::PageQuery;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{
    FeedbackTaken, GithubRule, NewGithubRule, PullRequest, PullRequestFeedback, Redelivery,
};

pub fn router() -> OpenApiRouter<AppState> {
    routes![
        feedback,
        pull_request,
        rules,
        set_rule,
        delete_rule,
        redeliver
    ]
}

/// Post to a pull request
///
/// Queues a comment, a review with line comments, or a check status for the GitHub bridge. An agent
/// can post only to the pull request of a task it is running. Duplicates are ignored. With
/// `approved`, the content must match the approved content exactly.
#[utoipa::path(
    post, path = "/api/integrations/github/pr-feedback", tag = "github",
    request_body = PullRequestFeedback,
    responses((status = 202, body = FeedbackTaken), Problems),
)]
async fn feedback(change: Change<PullRequestFeedback>) -> ApiResult<Response> {
    change
        .run(async |db, feedback| Reply::accepted(&data::feedback(db, &feedback).await?))
        .await
}

/// Get a task's pull request
///
/// Includes the changed files, once fetched from GitHub, and what devart has posted. Returns 404 if
/// the task has no pull request.
#[utoipa::path(
    get, path = "/api/tasks/{id}/pull-request", tag = "github", params(("id" = Uuid, Path)),
    responses((status = 200, body = PullRequest), Problems),
)]
async fn pull_request(session: Session, Id(id): Id) -> ApiResult<Json<PullRequest>> {
    let found = data::pull_request(&mut *session.begin().await?, id).await?;
    let none = || ApiError::not_found("the task has no pull request, or is not visible to you");
    found.map(Json).ok_or_else(none)
}

/// List the rules for repositories
///
/// Newest first. A rule turns pull requests or other events into a workflow run or a task.
#[utoipa::path(
    get, path = "/api/github/rules", tag = "github", params(PageQuery),
    responses((status = 200, body = Page<GithubRule>), Problems),
)]
async fn rules(
    session: Session,
    UrlQuery(query): UrlQuery<PageQuery>,
) -> ApiResult<Json<Page<GithubRule>>> {
    let limit = Limit::new(query.limit)?;
    let page = data::rules(&mut *session.begin().await?, &query, limit).await?;
    Ok(Json(page))
}

/// Set a rule for repositories
///
/// Admins of the installation only. The rule creates work in the current project, and replaces that
/// project's rule for the same repositories and event.
#[utoipa::path(
    post, path = "/api/github/rules", tag = "github", request_body = NewGithubRule,
    responses((status = 201, body = GithubRule), Problems),
)]
async fn set_rule(change: Change<NewGithubRule>) -> ApiResult<Response> {
    change
        .run(async |db, rule| Reply::created(&data::set_rule(db, &rule).await?))
        .await
}

/// Delete a rule for repositories
///
/// Admins of the installation only. Tasks and runs that it started continue.
#[utoipa::path(
    delete, path = "/api/github/rules/{id}", tag = "github", params(("id" = Uuid, Path)),
    responses((status = 204), Problems),
)]
async fn delete_rule(Id(id): Id, change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| {
            data::delete_rule(db, id).await?;
            Ok(Reply::no_content())
        })
        .await
}

/// Request a redelivery
///
/// GitHub resends the webhook with the same ID, even if it never arrived. An ignored delivery is
/// processed again, unless a review was already in progress.
#[utoipa::path(
    post, path = "/api/webhooks/deliveries/{delivery_id}/redelivery", tag = "webhooks",
    params(("delivery_id" = String, Path)),
    responses((status = 202, body = Redelivery), Problems),
)]
async fn redeliver(Key(delivery_id): Key, change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| {
            data::redeliver(db, &delivery_id).await?;
            Reply::accepted(&Redelivery { delivery_id })
        })
        .await
}
