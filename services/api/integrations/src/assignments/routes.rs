//! From a prompt to a pull request.

use axum::Json;
use axum::response::Response;
use devart_api_base::auth::Session;
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::{Id, UrlQuery};
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use devart_repository_file::{Error, RepositoryFile};
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{
    Assignment, AssignmentMessage, AssignmentProblem, NewAssignment, ProblemFilter,
};
use super::revisions::*;

pub fn router() -> OpenApiRouter<AppState> {
    routes![
        assign,
        assignment_problems,
        assignment,
        continue_assignment,
        revise_campaign,
        redo_assignment
    ]
}

/// Assign a prompt
///
/// Asks a coding agent for one pull request. The routes for tasks cancel and retry the assignment.
/// Returns 409 if a rule, the GitHub bridge or its credential is missing.
#[utoipa::path(
    post, path = "/api/assignments", tag = "github", request_body = NewAssignment,
    responses((status = 201, body = Assignment), Problems),
)]
async fn assign(change: Change<NewAssignment>) -> ApiResult<Response> {
    let key = change.idempotency_key().map(str::to_owned);
    change
        .run(async |db, new| {
            let environment = new.environment.as_deref().map(parse).transpose()?;
            Reply::created(&data::create(db, &new, environment, key).await?)
        })
        .await
}

pub fn parse(environment: &str) -> ApiResult<RepositoryFile> {
    if environment == "none" {
        return Ok(RepositoryFile::default());
    }
    RepositoryFile::parse(environment.as_bytes()).map_err(|error| match error {
        Error::TooLarge => ApiError::invalid("environment", "environment must have at most 64 KiB"),
        Error::Invalid { line, cause } => {
            ApiError::invalid("environment", format!("environment, line {line}: {cause}"))
        }
    })
}

/// Check before assigning
///
/// Lists what an assignment in this repository would lack, each with the command that fixes it.
#[utoipa::path(
    get, path = "/api/assignments/problems", tag = "github", params(ProblemFilter),
    responses((status = 200, body = Vec<AssignmentProblem>), Problems),
)]
async fn assignment_problems(
    session: Session,
    UrlQuery(filter): UrlQuery<ProblemFilter>,
) -> ApiResult<Json<Vec<AssignmentProblem>>> {
    let found = data::problems(&mut *session.begin().await?, &filter).await?;
    Ok(Json(found))
}

/// Get an assignment
///
/// Returns 404 if the task is no assignment.
#[utoipa::path(
    get, path = "/api/assignments/{id}", tag = "github", params(("id" = Uuid, Path)),
    responses((status = 200, body = Assignment), Problems),
)]
async fn assignment(session: Session, Id(id): Id) -> ApiResult<Json<Assignment>> {
    let found = data::get(&mut *session.begin().await?, id).await?;
    let missing = || ApiError::not_found("the task is no assignment");
    found.map(Json).ok_or_else(missing)
}

/// Continue an assignment
///
/// Starts a turn with the message. If the agent has replied, the result is a new assignment in the
/// same conversation. Returns 409 if it is merged, cancelled or has not started.
#[utoipa::path(
    post, path = "/api/assignments/{id}/messages", tag = "github", params(("id" = Uuid, Path)),
    request_body = AssignmentMessage, responses((status = 200, body = Assignment), Problems),
)]
async fn continue_assignment(Id(id): Id, change: Change<AssignmentMessage>) -> ApiResult<Response> {
    change
        .run(async |db, it| Reply::ok(&data::add_message(db, id, &it.message).await?))
        .await
}
