//! GitHub pull requests: their changes, feedback on them, and their rules.

use devart_api_base::model::Validate;
use devart_api_base::model::json::StorableText;
use devart_api_base::model::scalar::{Timestamp, Usd};
use devart_api_base::model::task::{TaskPriority, Trust};
use serde::{Deserialize, Deserializer, Serialize};
use sqlx::FromRow;
use utoipa::ToSchema;
use uuid::Uuid;

/// Feedback for a pull request: a comment, a review, a check status, or several of them.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PullRequestFeedback {
    /// Defaults to the task's repository.
    #[schema(example = "octocat/hello-world", max_length = 200)]
    pub repository: Option<String>,
    /// Defaults to the task's pull request.
    #[schema(minimum = 1)]
    pub pull_number: Option<i32>,
    /// The posting task. An agent must be running it, and can post only to its pull request.
    pub task_id: Option<Uuid>,
    /// Required with `task_id` if the caller is an agent. A task token implies both.
    pub lease_token: Option<Uuid>,
    pub comment: Option<FeedbackComment>,
    pub check: Option<FeedbackCheck>,
    pub review: Option<FeedbackReview>,
    /// Post only if exactly this content was approved, using up the approval. Otherwise the
    /// response is 409 with the `action` to request at `/api/approvals`, with the subject
    /// `publish`.
    #[serde(default)]
    #[schema(example = false)]
    pub approved: bool,
}

/// A comment on a pull request. There is one of each kind, which the next one replaces.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct FeedbackComment {
    /// Markdown, of at most 200,000 characters.
    #[schema(value_type = String)]
    pub body: StorableText,
    /// Defaults to the task's kind of feedback.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "devart/code-review")]
    pub kind: Option<String>,
}

/// The state of a check, as shown beside the commit.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct FeedbackCheck {
    #[serde(default)]
    pub status: CheckStatus,
    /// Set if and only if the status is `completed`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub conclusion: Option<CheckConclusion>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub title: Option<StorableText>,
    /// Markdown.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub summary: Option<StorableText>,
    /// URL with more details.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub details_url: Option<String>,
    /// The check's name, starting with `devart/`; default: that of the task.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "devart/code-review")]
    pub kind: Option<String>,
    /// The commit; default: the task's commit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub head_sha: Option<String>,
}

/// The status of a check.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum CheckStatus {
    InProgress,
    #[default]
    Completed,
}

/// How a check ended, in GitHub's words.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum CheckConclusion {
    Success,
    Failure,
    Neutral,
    Cancelled,
    TimedOut,
    ActionRequired,
}

/// A review of a pull request.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct FeedbackReview {
    /// Markdown, of at most 200,000 characters.
    #[schema(value_type = String)]
    pub body: StorableText,
    #[serde(default)]
    pub event: ReviewEvent,
    /// At most 300 line comments. A comment on a line outside the diff is added to the body with
    /// its location.
    #[serde(default)]
    pub comments: Vec<FeedbackLine>,
    /// Defaults to the task's kind of feedback.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "devart/code-review")]
    pub kind: Option<String>,
    /// The commit; default: the task's commit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub head_sha: Option<String>,
}

/// The verdict of a review, in GitHub's terms.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum ReviewEvent {
    #[default]
    Comment,
    Approve,
    RequestChanges,
}

/// A comment on lines of a file.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct FeedbackLine {
    #[schema(example = "src/lib.rs")]
    pub path: String,
    /// The last line of the comment's range.
    #[schema(minimum = 1)]
    pub line: i32,
    /// The first line, for a multi-line comment.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1)]
    pub start_line: Option<i32>,
    #[serde(default)]
    pub side: DiffSide,
    /// Markdown.
    #[schema(value_type = String)]
    pub body: StorableText,
}

/// The side of the diff that the line numbers refer to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum DiffSide {
    /// Line numbers of the new file.
    #[default]
    Right,
    /// Line numbers of the old file.
    Left,
}

/// The outcome of posting feedback.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct FeedbackTaken {
    /// How many messages were queued for GitHub; duplicates are skipped.
    pub messages: i32,
}

/// The pull request that a task is about.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct PullRequest {
    #[schema(example = "octocat/hello-world")]
    pub repository: String,
    pub pull_number: i32,
    /// The commit that the task is about.
    pub head_sha: String,
    pub title: Option<String>,
    pub url: Option<String>,
    pub author: Option<String>,
    /// The base branch.
    pub base_ref: Option<String>,
    /// The head branch.
    pub head_ref: Option<String>,
    /// Null if the files have not been or cannot be fetched from GitHub.
    pub files: Option<Vec<ChangedFile>>,
    /// Whether there are more files, or longer patches, than are kept.
    pub is_truncated: bool,
    /// Why the files could not be fetched.
    pub failure: Option<String>,
    /// The latest 50 posts by devart, oldest first.
    #[serde(default)]
    pub said: Vec<SaidToGithub>,
}

/// A file that a pull request changes.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ChangedFile {
    pub path: String,
    /// The previous name of a renamed file.
    pub previous_path: Option<String>,
    /// In GitHub's words: `added`, `modified`, `removed`, `renamed`, ...
    #[schema(example = "modified")]
    pub status: String,
    #[serde(default, deserialize_with = "count")]
    pub additions: i64,
    #[serde(default, deserialize_with = "count")]
    pub deletions: i64,
    /// Null: it is binary, or too long.
    pub patch: Option<String>,
}

/// A post by devart on a pull request.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct SaidToGithub {
    /// `comment`, `review` or `check`.
    pub what: String,
    #[schema(example = "devart/code-review")]
    pub kind: String,
    /// A review's event, or a check's conclusion or status.
    pub outcome: Option<String>,
    pub title: Option<String>,
    /// Markdown.
    pub body: Option<String>,
    /// The number of its line comments.
    #[serde(default)]
    pub comments: i32,
    pub at: Timestamp,
    /// `waiting`, `sent`, or `given_up`.
    pub state: String,
}

/// A redelivery request.
#[derive(Debug, Serialize, ToSchema)]
pub struct Redelivery {
    /// GitHub's delivery ID.
    pub delivery_id: String,
}

/// A rule that turns repository events into tasks or runs.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct GithubRule {
    pub id: Uuid,
    /// `owner/name`, `owner/*` or `*`: the most specific rule applies.
    #[schema(example = "octocat/*")]
    pub repository: String,
    /// GitHub's name for the event, with an action if the rule is limited to one: `issues.opened`.
    #[schema(example = "pull_request")]
    pub event: String,
    /// The workflow that is started.
    pub workflow: Option<String>,
    /// Without a workflow: the task's required capabilities.
    pub required_capabilities: Option<Vec<String>>,
    /// Priority of the task, or of the workflow's task templates that set none.
    pub priority: TaskPriority,
    /// `internal` trusts authors with push access. Forks and events that others can trigger are
    /// never trusted.
    pub trust: Trust,
    /// For `work`: the label that starts it.
    pub label: Option<String>,
    /// For `work`: the budget of each turn.
    pub budget_usd: Option<Usd>,
    /// For `work`: whether each proposal needs approval.
    pub needs_approval: bool,
    /// For `pull_request`: whether a review may fetch the repository.
    pub checkout: bool,
    /// For `work`: the private repositories that turns may fetch as submodules, as `owner/name`.
    pub submodules: Vec<String>,
    /// For `work`: whether a pull request opens ready for review, unless its commands did not verify it.
    pub ready: bool,
    /// For `work`: whether the project's supervisors and admins may start it with a prompt.
    pub assignable: bool,
    /// For `work`: whether the project's supervisors and admins may merge assignments' pull requests.
    pub mergeable: bool,
    /// For `work`: whether an assignment without untrusted input may change `.github/workflows`.
    pub allows_workflows: bool,
    /// For `work`: the branch that takes the place of the default branch.
    pub base: Option<String>,
    /// For `work`: the text that comes before `devart/` in the name of each new branch.
    pub branch_prefix: Option<String>,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
}

/// A rule. Replaces any rule for the same repositories and event.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewGithubRule {
    /// `owner/name`, `owner/*` or `*`.
    #[schema(example = "octocat/*", min_length = 1, max_length = 200)]
    pub repository: String,
    /// `pull_request`, `work`, or GitHub's name for an event that devart does not handle itself,
    /// such as `push`. Add an action to match only that action: `issues.opened`.
    #[serde(default = "pull_request")]
    #[schema(default = "pull_request")]
    pub event: String,
    /// The workflow's name. Set either this or `required_capabilities`.
    pub workflow: Option<String>,
    /// The task's required capabilities.
    pub required_capabilities: Option<Vec<String>>,
    /// Priority of the task, or of the workflow's task templates that set none. The default is
    /// CRITICAL, and MEDIUM for `work`.
    pub priority: Option<TaskPriority>,
    /// `internal` trusts authors with push access. Forks and events that others can trigger are
    /// never trusted.
    #[serde(default = "external")]
    #[schema(default = "external")]
    pub trust: Trust,
    /// For `work`: the label that starts it, by default `devart`.
    #[schema(max_length = 50)]
    pub label: Option<String>,
    /// For `work`: the budget of each turn.
    pub budget_usd: Option<Usd>,
    /// For `work`: false publishes proposals without approval. Policies still apply.
    pub needs_approval: Option<bool>,
    /// For `pull_request`: true lets a review fetch the repository.
    pub checkout: Option<bool>,
    /// For `work`: the private repositories that turns may fetch as submodules, as `owner/name`.
    pub submodules: Option<Vec<String>>,
    /// For `work`: whether a pull request opens ready for review, unless its commands did not verify it.
    pub ready: Option<bool>,
    /// For `work`: whether the project's supervisors and admins may start it with a prompt.
    pub assignable: Option<bool>,
    /// For `work`: whether the project's supervisors and admins may merge assignments' pull requests.
    pub mergeable: Option<bool>,
    /// For `work`: whether an assignment without untrusted input may change `.github/workflows`.
    pub allows_workflows: Option<bool>,
    /// For `work`: the branch that takes the place of the default branch.
    pub base: Option<String>,
    /// For `work`: the text that comes before `devart/` in the name of each new branch.
    pub branch_prefix: Option<String>,
}

/// Deserializes a count, treating null as 0.
fn count<'de, D: Deserializer<'de>>(deserializer: D) -> Result<i64, D::Error> {
    Option::deserialize(deserializer).map(Option::unwrap_or_default)
}

fn pull_request() -> String {
    "pull_request".to_owned()
}

fn external() -> Trust {
    Trust::External
}

// The database validates combinations of fields, for all interfaces.
impl Validate for PullRequestFeedback {}
impl Validate for NewGithubRule {}
