//! An issue's conversation, the checkout of a task, and the changes that turns propose.

use devart_api_base::model::Validate;
use devart_api_base::model::json::StorableText;
use devart_api_base::model::scalar::{Timestamp, Usd};
use devart_api_base::model::task::TaskStatus;
use devart_api_types::repository::RepositoryHost;
use devart_core::coding::state::ProposalState;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

use super::goal::Goal;
use super::plan::{InferredCommands, TurnPlan};
use super::verification::{NewVerification, Verification};

/// The attempt that needs a checkout.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CheckoutRequest {
    pub lease_token: Uuid,
    /// Whether the agent runs goals. If not, devart declines a turn that has one.
    pub runs_goals: Option<bool>,
    /// `scripts` if it runs scripts and conditions, and `no_agent` if it has no coding agent.
    #[serde(default)]
    pub features: Vec<String>,
    /// Fixes the commands of a turn whose plan has `may_infer`. It needs the agent's key.
    pub inferred: Option<InferredCommands>,
}

/// The commit that a task works on. Fetch it from the git remote `/api/tasks/{id}/git`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Checkout {
    pub repository: String,
    /// Null until the bridge has fetched it. It is the same in every attempt.
    pub commit: Option<String>,
    pub branch: Option<String>,
    /// Null for a review and for an assignment.
    pub issue_number: Option<i32>,
    /// False for a review.
    pub is_turn: bool,
    /// False for a review, a fork and a replay.
    pub can_propose: bool,
    /// The issue, the earlier turns and this turn's message.
    pub prompt: Option<String>,
    pub patch: Option<EarlierPatch>,
    /// For a turn: the name of the base branch, which is usually the default branch.
    pub base_ref: Option<String>,
    /// For a turn: the head of the base branch when `commit` was fixed.
    pub base_commit: Option<String>,
    /// The pull request's base, if a maintainer has chosen another than `base_ref`.
    pub pull_base_ref: Option<String>,
    /// The head of that branch when `commit` was fixed.
    pub pull_base_commit: Option<String>,
    pub environment: Option<RepositoryEnvironment>,
    /// Whether `environment` comes from the assignment, because the repository has no file.
    #[serde(default)]
    pub has_given_environment: bool,
    /// For a turn: the submodules of `base_commit`. Fetch entry N, counted from 0, from the git
    /// remote `/api/tasks/{id}/git/submodules/N`.
    #[serde(default)]
    pub submodules: Vec<Submodule>,
    /// The base's commit to merge, if the pull request conflicts with it.
    pub merge_commit: Option<String>,
    /// The current title. Null without a pull request.
    pub pull_request_title: Option<String>,
    pub generated_files: Option<GeneratedFiles>,
    pub goal: Option<Goal>,
    /// Only a turn has it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub plan: Option<TurnPlan>,
    /// The limit on a proposal's changed files.
    pub max_files: i64,
    /// The limit on their total size.
    pub max_bytes: i64,
}

/// The rules for the files that tools generate, which a proposal leaves out.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct GeneratedFiles {
    /// Patterns for the names of folders that are left out, unless the repository tracks one.
    pub folders: Vec<String>,
    pub markers: Vec<FolderMarker>,
    /// A setup's new files with these names are proposed if the agent changes or stages them.
    pub lock_files: Vec<String>,
    /// The names of folders whose lock files belong to dependencies.
    pub vendored: Vec<String>,
}

/// A new folder whose path matches `folder` is left out if it has `file`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct FolderMarker {
    pub folder: String,
    pub file: String,
}

/// The scripts in `.github/devart.yml` at a turn's `base_commit`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct RepositoryEnvironment {
    pub setup: Option<String>,
    pub services: Option<String>,
    /// In the order of the file.
    pub verify: Vec<VerifyCommand>,
    /// Patterns for the test reports that those commands write.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub reports: Vec<String>,
}

/// A named command that checks a change.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct VerifyCommand {
    pub name: String,
    pub command: String,
}

/// An entry of `.gitmodules`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Submodule {
    pub path: String,
    pub url: String,
    /// Why it cannot be fetched, with the fix. Null if it can.
    pub problem: Option<String>,
}

/// The unpublished change that a turn continues, as a file of an earlier turn.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct EarlierPatch {
    pub task_id: Uuid,
    pub file_id: Uuid,
    /// The commit that it was made for.
    pub parent: String,
    /// The checkout's `merge_commit`, if the patch already contains that merge.
    pub merge_commit: Option<String>,
}

/// A change to the task's checkout.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewProposal {
    pub lease_token: Uuid,
    /// The commit of the checkout.
    pub parent: String,
    /// The id of the changed tree.
    pub tree: String,
    pub files: Vec<ProposedFile>,
    /// The title of the commit, and of a new pull request.
    #[schema(max_length = 200)]
    pub title: Option<String>,
    /// The text of a new pull request. It is cut at 20,000 characters.
    #[schema(value_type = Option<String>)]
    pub body: Option<StorableText>,
    /// Whether `body` replaces the text of the proposal that this one revises. By default it is
    /// appended if the files have changed.
    pub replaces_body: Option<bool>,
    /// The commit's whole message, which takes the place of `title` there.
    #[schema(value_type = Option<String>, max_length = 5000)]
    pub commit_message: Option<StorableText>,
    /// The title of the pull request, new or existing. If one is open, `files` may then be empty.
    #[schema(max_length = 200)]
    pub pull_request_title: Option<String>,
    /// Posted where the request was made, once the change is published. It is cut like `body`.
    #[schema(value_type = Option<String>)]
    pub reply: Option<StorableText>,
    /// The checkout's `merge_commit`, if the tree merges it. `files` are then relative to it.
    pub merge_commit: Option<String>,
    pub verification: Option<NewVerification>,
    /// Up to 100 new files and folders of the agent that are not proposed.
    pub left_out: Option<Vec<String>>,
    /// Who has changed files in this turn: `agent` (the default), `script`, `both` or `nobody`.
    pub made_by: Option<String>,
}

/// New texts for a pending proposal. An omitted text is unchanged.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ProposalEdit {
    /// The digest of the proposal that was read.
    pub digest: String,
    /// Replaces `pull_request_title` if the proposal has one, and otherwise `title`.
    #[schema(max_length = 200)]
    pub title: Option<String>,
    /// Also replaces a reply that equals the old body.
    #[schema(max_length = 20000)]
    pub body: Option<String>,
    /// An empty text removes the reply.
    #[schema(max_length = 20000)]
    pub reply: Option<String>,
    #[schema(max_length = 5000)]
    pub commit_message: Option<String>,
}

/// A changed path. A deletion has no mode and no blob.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ProposedFile {
    pub path: String,
    #[schema(example = "100644")]
    pub mode: Option<String>,
    pub blob: Option<String>,
}

/// A stored proposal. If it is refused, its task has failed with `error`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct StoredProposal {
    pub id: Uuid,
    pub state: ProposalState,
    pub error: Option<String>,
}

/// An issue or an assignment, with its pull request and the turns of their conversation.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Issue {
    /// The newest assignment of the conversation. Null for an issue.
    pub assignment_id: Option<Uuid>,
    pub repository: String,
    pub host: RepositoryHost,
    /// Null for an assignment.
    pub number: Option<i32>,
    pub title: String,
    pub url: Option<String>,
    pub conversation: String,
    pub branch: String,
    pub pull_number: Option<i32>,
    pub pull_url: Option<String>,
    /// `open`, `closed` or `merged`.
    pub pull_state: Option<String>,
    /// The cost of all turns.
    pub cost_usd: Usd,
    /// Oldest first.
    pub turns: Vec<IssueTurn>,
}

/// A turn of an issue's conversation, with its last proposal.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct IssueTurn {
    pub task_id: Uuid,
    /// Its cause: `label`, `prompt`, `comment`, `review`, `checks`, `revision`, `outdated`, `redo`
    /// or `update`.
    pub kind: String,
    pub sender: Option<String>,
    pub status: TaskStatus,
    pub created_at: Timestamp,
    pub cost_usd: Usd,
    pub proposal_id: Option<Uuid>,
    pub proposal_state: Option<ProposalState>,
}

/// A stored change to a repository.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Proposal {
    pub id: Uuid,
    pub task_id: Uuid,
    pub state: ProposalState,
    /// Why it was not published.
    pub error: Option<String>,
    pub title: String,
    /// The agent's summary.
    pub body: String,
    /// The commit's whole message, if the agent wrote one.
    pub commit_message: Option<String>,
    /// The title that the pull request gets. Without it, a new pull request gets `title`.
    pub pull_request_title: Option<String>,
    /// Posted where the request was made, unless it is the text of a new pull request.
    pub reply: Option<String>,
    /// The user who last edited the texts. The nil UUID stands for an operator.
    pub edited_by: Option<Uuid>,
    pub verification: Verification,
    /// Who has made the change: `script`, `agent` or `both`.
    pub made_by: String,
    /// The models that its turn and the earlier ones have called.
    pub models: Vec<String>,
    /// Whether it changes a file in `.github/workflows`.
    pub changes_workflows: bool,
    /// The labels that the pull request gets.
    pub labels: Vec<String>,
    /// The users and teams that are asked for a review.
    pub reviewers: Vec<String>,
    /// New files and folders of the agent that are not proposed, also those of the proposals that
    /// it revises.
    pub left_out: Vec<String>,
    /// The base's commit that it merges. `files` are then relative to that commit.
    pub merge_commit: Option<String>,
    /// The paths that the pull request changed before this merge, and no longer does.
    pub dropped_paths: Vec<String>,
    /// The paths that differ from the proposal that it revises. Null if it revises none.
    pub changed_paths: Option<Vec<String>>,
    /// The message of its turn.
    pub message: Option<String>,
    /// The messages that it answers: those of the turns since the last proposal that users could
    /// review, oldest first. The first turn's is `issue_text` instead.
    #[serde(default)]
    pub requests: Vec<String>,
    /// The message of the first turn.
    pub issue_text: Option<String>,
    pub parent: String,
    /// The id of the proposed tree.
    pub tree: String,
    pub commit: Option<String>,
    /// The SHA-256 of the change and its texts.
    pub digest: String,
    pub approval_id: Option<Uuid>,
    pub opens_pull_request: bool,
    pub additions: i64,
    pub deletions: i64,
    /// The cost of its turn.
    pub cost_usd: Usd,
    /// The task's file with the agent's own patch.
    pub patch_file_id: Option<Uuid>,
    pub created_at: Timestamp,
    pub issue: Issue,
    /// The diff against GitHub's parent. Null until the bridge has derived it.
    pub files: Option<Vec<DiffFile>>,
}

/// The change to one file.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct DiffFile {
    pub path: String,
    pub previous_path: Option<String>,
    /// `added`, `modified`, `deleted` or `renamed`.
    pub status: String,
    pub old_mode: Option<String>,
    pub mode: Option<String>,
    pub size: Option<i64>,
    pub additions: i64,
    pub deletions: i64,
    /// The hunks of a unified diff. Null if they are omitted, or the content is unchanged.
    pub patch: Option<String>,
    /// `binary` or `too_large`. Added text is never omitted.
    pub omitted: Option<String>,
    /// The id of the new content. Null for a deletion.
    pub blob: Option<String>,
    /// Whether text replaces binary content, which `patch` does not show.
    #[serde(default)]
    pub was_binary: bool,
    /// Whether the old or the new text is not UTF-8, so that `patch` may not show its exact bytes.
    #[serde(default)]
    pub is_not_utf8: bool,
}

impl Validate for CheckoutRequest {}
impl Validate for ProposalEdit {}

impl Validate for NewProposal {
    const BODY_MEBIBYTES: usize = 4;
}
