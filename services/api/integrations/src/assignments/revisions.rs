//! Corrects the instructions of a campaign, and sends work back.

use axum::response::Response;
use devart_api_base::error::ApiResult;
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::{Id, Name};
use devart_api_base::model::Validate;
use devart_api_base::openapi::Problems;
use serde::{Deserialize, Serialize};
use serde_json::json;
use sqlx::types::Json;
use utoipa::ToSchema;

use super::routes::parse;

/// New instructions. An omitted member is unchanged, and an empty text removes it.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewRevision {
    pub prompt: Option<String>,
    pub goal: Option<String>,
    pub only_if: Option<String>,
    /// The text of the script.
    pub script: Option<String>,
    /// The text of a `devart.yml`, or `none`.
    pub environment: Option<String>,
    pub pr_title: Option<String>,
    pub pr_body: Option<String>,
    pub labels: Option<Vec<String>>,
    pub reviewers: Option<Vec<String>>,
    #[schema(minimum = 1, maximum = 10000)]
    pub max_open: Option<u32>,
    /// An addition to the prompt.
    pub note: Option<String>,
}

/// A stored revision.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Revision {
    /// The version of the workflow that has the new instructions.
    pub revision: i32,
    pub message: String,
}

/// A request to do an assignment's work again.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RedoRequest {
    /// Also if its change was rejected, or its pull request was closed.
    pub declined: Option<bool>,
    /// Only says whether it would be sent back.
    pub dry_run: Option<bool>,
}

/// Whether the work was sent back.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct RedoResult {
    pub accepted: bool,
    /// What follows, or why nothing does.
    pub message: String,
}

impl Validate for NewRevision {}
impl Validate for RedoRequest {}

/// Revise a campaign
///
/// Work that has not begun follows the new instructions. They are also stored as a version of the
/// workflow, for later runs. Any revision lets a campaign continue that holds after five failures.
#[utoipa::path(
    post, path = "/api/campaigns/{name}/revisions", tag = "github", params(("name" = String, Path)),
    request_body = NewRevision, responses((status = 200, body = Revision), Problems),
)]
pub async fn revise_campaign(Name(name): Name, change: Change<NewRevision>) -> ApiResult<Response> {
    change
        .run(async |db, new| {
            let mut changes = json!(new);
            if let Some(text) = new.environment.as_deref().filter(|it| !it.is_empty()) {
                changes["environment"] = json!(parse(text)?);
            }
            if let Some(members) = changes.as_object_mut() {
                members.retain(|_, it| !it.is_null());
            }
            let query = sqlx::query_scalar("select devart.revise_campaign($1, $2)");
            let Json::<Revision>(revision) = query.bind(&name).bind(changes).fetch_one(db).await?;
            Reply::ok(&revision)
        })
        .await
}

/// Redo an assignment
///
/// Sends back a waiting diff, an open pull request or a failure that was made with earlier
/// instructions. It stays in its run and its budget.
#[utoipa::path(
    post, path = "/api/assignments/{id}/redo", tag = "github", params(("id" = Uuid, Path)),
    request_body = RedoRequest, responses((status = 200, body = RedoResult), Problems),
)]
pub async fn redo_assignment(Id(id): Id, change: Change<RedoRequest>) -> ApiResult<Response> {
    change
        .run(async |db, it| {
            let query = sqlx::query_scalar("select devart.redo_assignment($1, $2, $3)");
            let query = query.bind(id).bind(it.declined).bind(it.dry_run);
            let Json::<RedoResult>(result) = query.fetch_one(db).await?;
            Reply::ok(&result)
        })
        .await
}
