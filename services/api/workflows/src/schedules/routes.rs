//! Cron schedules that start workflows.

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
    NewSchedule, NextStarts, Plan, Preview, Schedule, ScheduleChanges, ScheduleFilter, Start,
    StartQuery,
};

pub fn router() -> OpenApiRouter<AppState> {
    routes![list, create, get, update, delete, preview, next, starts]
}

/// List schedules
///
/// Newest first.
#[utoipa::path(
    get, path = "/api/schedules", tag = "workflows", params(ScheduleFilter),
    responses((status = 200, body = Page<Schedule>), Problems),
)]
async fn list(
    session: Session,
    UrlQuery(filter): UrlQuery<ScheduleFilter>,
) -> ApiResult<Json<Page<Schedule>>> {
    let limit = Limit::new(filter.limit)?;
    let page = data::list(&mut *session.begin().await?, &filter, limit).await?;
    Ok(Json(page))
}

/// Show a schedule
#[utoipa::path(
    get, path = "/api/schedules/{id}", tag = "workflows", params(("id" = Uuid, Path)),
    responses((status = 200, body = Schedule), Problems),
)]
async fn get(session: Session, Id(id): Id) -> ApiResult<Json<Schedule>> {
    let mut db = session.begin().await?;
    Ok(Json(data::get(&mut db, id).await?))
}

/// Preview a cron expression
///
/// Returns the next starts of an unsaved schedule, without jitter.
#[utoipa::path(
    get, path = "/api/schedules/preview", tag = "workflows", params(Plan),
    responses((status = 200, body = NextStarts), Problems),
)]
async fn preview(session: Session, UrlQuery(plan): UrlQuery<Plan>) -> ApiResult<Json<NextStarts>> {
    let mut db = session.begin().await?;
    let items = data::preview(&mut db, &plan).await?;
    Ok(Json(NextStarts { items }))
}

/// Create a schedule
///
/// It takes effect from its next scheduled start.
#[utoipa::path(
    post, path = "/api/schedules", tag = "workflows", request_body = NewSchedule,
    responses((status = 201, body = Schedule), Problems),
)]
async fn create(change: Change<NewSchedule>) -> ApiResult<Response> {
    change
        .run(async |db, schedule| Reply::created(&data::create(db, &schedule).await?))
        .await
}

/// Edit a schedule
///
/// Omitted fields are unchanged. Set `is_active` to pause or resume it.
#[utoipa::path(
    put, path = "/api/schedules/{id}", tag = "workflows", params(("id" = Uuid, Path)),
    request_body = ScheduleChanges, responses((status = 200, body = Schedule), Problems),
)]
async fn update(Id(id): Id, change: Change<ScheduleChanges>) -> ApiResult<Response> {
    change
        .run(async |db, changes| Reply::ok(&data::update(db, id, &changes).await?))
        .await
}

/// Delete a schedule
///
/// The runs that it started stay.
#[utoipa::path(
    delete, path = "/api/schedules/{id}", tag = "workflows", params(("id" = Uuid, Path)),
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

/// Preview the next starts of a schedule
///
/// Without jitter.
#[utoipa::path(
    get, path = "/api/schedules/{id}/next", tag = "workflows",
    params(("id" = Uuid, Path), Preview), responses((status = 200, body = NextStarts), Problems),
)]
async fn next(
    session: Session,
    Id(id): Id,
    UrlQuery(preview): UrlQuery<Preview>,
) -> ApiResult<Json<NextStarts>> {
    let mut db = session.begin().await?;
    let items = data::next(&mut db, id, preview.n.unwrap_or(5)).await?;
    Ok(Json(NextStarts { items }))
}

/// List the starts of a schedule
///
/// Newest first, including skipped starts with the reason.
#[utoipa::path(
    get, path = "/api/schedules/{id}/starts", tag = "workflows",
    params(("id" = Uuid, Path), StartQuery),
    responses((status = 200, body = Page<Start>), Problems),
)]
async fn starts(
    session: Session,
    Id(id): Id,
    UrlQuery(query): UrlQuery<StartQuery>,
) -> ApiResult<Json<Page<Start>>> {
    let limit = Limit::new(query.limit)?;
    let mut db = session.begin().await?;
    let page = data::starts(&mut db, id, query.cursor, limit).await?;
    Ok(Json(page))
}
