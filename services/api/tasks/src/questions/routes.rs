//! Questions that tasks ask their customers.

use axum::response::Response;
use devart_api_base::error::ApiResult;
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::{Id, QuestionId};
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{NewQuestion, QuestionAnswer};
use crate::steps::model::Wait;
use crate::task_change::TaskChange;

pub fn router() -> OpenApiRouter<AppState> {
    routes![ask_question, answer_question]
}

/// Ask a question
///
/// Suspends the task and commits its earlier model calls. When the next attempt repeats the request,
/// it receives the outcome, whose `reason` is `answer`, `expired` or `declined`.
#[utoipa::path(
    post, path = "/api/tasks/{id}/questions", tag = "agent work", params(("id" = Uuid, Path)),
    request_body = NewQuestion, responses((status = 200, body = Wait), Problems),
)]
async fn ask_question(Id(id): Id, change: Change<NewQuestion>) -> ApiResult<Response> {
    change
        .run(async |db, new| Reply::ok(&data::ask(db, id, &new).await?))
        .await
}

/// Answer a question
///
/// The question stays open if the answer fails its schema. Accepts the task's access token.
#[utoipa::path(
    post, path = "/api/tasks/{id}/questions/{question_id}/answer", tag = "applications",
    params(("id" = Uuid, Path), ("question_id" = Uuid, Path)), request_body = QuestionAnswer,
    responses((status = 204), Problems),
)]
async fn answer_question(
    Id(id): Id,
    QuestionId(question_id): QuestionId,
    change: TaskChange<QuestionAnswer>,
) -> ApiResult<Response> {
    change
        .run(async |db, body, token| {
            data::answer(db, id, question_id, &body.answer, token.as_deref()).await?;
            Ok(Reply::no_content())
        })
        .await
}
