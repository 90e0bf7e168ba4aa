//! Workflows: graphs of task templates.

use axum::Json;
use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse, Response};
use devart_api_base::auth::Session;
use devart_api_base::data::page::{Limit, Page};
use devart_api_base::error::ApiResult;
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::{Id, UrlQuery};
use devart_api_base::openapi::{Problems, ProblemsOnTheWay};
use devart_api_base::routes;
use devart_api_base::state::AppState;
use devart_core::workflow::JSON_SCHEMA;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{
    NewWorkflow, Template, TemplateQuery, Workflow, WorkflowActivation, WorkflowFilter,
    WorkflowOverwrite,
};
use crate::runs;
use crate::runs::model::{NewRun, Run};

pub fn router() -> OpenApiRouter<AppState> {
    routes![list, create, schema, get, templates, activate, trigger]
}

/// List workflows
///
/// One entry per version, newest first.
#[utoipa::path(
    get, path = "/api/workflows", tag = "workflows", params(WorkflowFilter),
    responses((status = 200, body = Page<Workflow>), Problems),
)]
async fn list(
    session: Session,
    UrlQuery(filter): UrlQuery<WorkflowFilter>,
) -> ApiResult<Json<Page<Workflow>>> {
    let limit = Limit::new(filter.limit)?;
    let page = data::list(&mut *session.begin().await?, &filter, limit).await?;
    Ok(Json(page))
}

/// Create a workflow
///
/// Validates the definition and creates a workflow or a new version. `field` gives the location of
/// an error, such as `templates.review.condition`. An unchanged definition returns the existing
/// version. A version that has run is never modified.
#[utoipa::path(
    post, path = "/api/workflows", tag = "workflows", params(WorkflowOverwrite),
    request_body = NewWorkflow,
    responses((status = 201, body = Workflow), (status = 204), Problems),
)]
async fn create(
    UrlQuery(how): UrlQuery<WorkflowOverwrite>,
    change: Change<NewWorkflow>,
) -> ApiResult<Response> {
    change
        .run(async |db, workflow| {
            if how.dry_run == Some(true) {
                data::check(db, &workflow, &how).await?;
                return Ok(Reply::no_content());
            }
            Reply::created(&data::create(db, &workflow, &how).await?)
        })
        .await
}

/// Get the JSON Schema of workflows
///
/// For completion and validation in editors. Needs no authentication.
#[utoipa::path(
    get, path = "/api/workflows/schema", tag = "workflows", security(()),
    responses((status = 200, body = Object), ProblemsOnTheWay),
)]
async fn schema() -> impl IntoResponse {
    ([(CONTENT_TYPE, "application/json")], JSON_SCHEMA)
}

/// Get a workflow
#[utoipa::path(
    get, path = "/api/workflows/{id}", tag = "workflows", params(("id" = Uuid, Path)),
    responses((status = 200, body = Workflow), Problems),
)]
async fn get(session: Session, Id(id): Id) -> ApiResult<Json<Workflow>> {
    let mut db = session.begin().await?;
    Ok(Json(data::get(&mut db, id).await?))
}

/// List a workflow's task templates
///
/// In dependency order.
#[utoipa::path(
    get, path = "/api/workflows/{id}/templates", tag = "workflows",
    params(("id" = Uuid, Path), TemplateQuery),
    responses((status = 200, body = Page<Template>), Problems),
)]
async fn templates(
    session: Session,
    Id(id): Id,
    UrlQuery(query): UrlQuery<TemplateQuery>,
) -> ApiResult<Json<Page<Template>>> {
    let limit = Limit::new(query.limit)?;
    let mut db = session.begin().await?;
    data::get(&mut db, id).await?;
    let page = data::templates(&mut db, id, query.cursor, limit).await?;
    Ok(Json(page))
}

/// Activate or deactivate a workflow
///
/// Only an active version can be started. Existing runs continue.
#[utoipa::path(
    put, path = "/api/workflows/{id}/activation", tag = "workflows",
    params(("id" = Uuid, Path)), request_body = WorkflowActivation,
    responses((status = 200, body = Workflow), Problems),
)]
async fn activate(Id(id): Id, change: Change<WorkflowActivation>) -> ApiResult<Response> {
    change
        .run(async |db, it| Reply::ok(&data::activate(db, id, it.active).await?))
        .await
}

/// Start a run
///
/// Checks the variables, fills in their defaults and makes the first tasks.
#[utoipa::path(
    post, path = "/api/workflows/{id}/trigger", tag = "workflows", params(("id" = Uuid, Path)),
    request_body = NewRun, responses((status = 201, body = Run), Problems),
)]
async fn trigger(Id(id): Id, change: Change<NewRun>) -> ApiResult<Response> {
    let key = change.idempotency_key().map(str::to_owned);
    change
        .run(async |db, run| {
            let run = runs::data::trigger(db, id, &run, key.as_deref()).await?;
            Reply::created(&run)
        })
        .await
}
