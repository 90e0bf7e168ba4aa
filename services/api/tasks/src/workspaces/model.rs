//! The workspaces of tasks.

use std::collections::BTreeMap;

use devart_api_base::model::Validate;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

/// A request to open a workspace.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct WorkspaceOpening {
    pub lease_token: Uuid,
    /// The folder to record, if the workspace has none yet.
    pub path: Option<String>,
    /// Allows the response `pending`.
    pub wait: Option<bool>,
}

/// What an attempt needs to restore a workspace.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct OpenWorkspace {
    pub path: Option<String>,
    /// The archives of the saved state, in order.
    pub changes: Vec<Uuid>,
    /// The archives of each finished step.
    pub steps: BTreeMap<String, Vec<Uuid>>,
    /// The steps that finished before the task had this workspace.
    pub unrecorded_steps: Vec<String>,
    pub room_bytes: i64,
    /// Nothing was opened, because the previous runner may still save. Repeat the request soon.
    pub pending: bool,
    pub later_calls: Vec<UnsavedCall>,
    /// For `runner`: the key with which it encrypts the secrets that it masks in archives.
    pub secrets_key: Option<String>,
}

/// A `once` call that the runner's last save may lack.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct UnsavedCall {
    pub tool: String,
    /// JSON text, cut at 2,000 characters.
    pub arguments: String,
    pub outcome: String,
}

/// An uploaded archive.
#[derive(Debug, Serialize, ToSchema)]
pub struct WorkspaceArchive {
    pub id: Uuid,
}

/// A save of a workspace.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct WorkspaceSave {
    pub lease_token: Uuid,
    /// The archive with the change. A saved one can be named again for an enclosing call or step.
    pub id: Option<Uuid>,
    /// At most 1000 of the archive's files.
    pub files: Option<Vec<WorkspaceFile>>,
    /// The tool call that made the change.
    pub call_id: Option<Uuid>,
    /// The key of the step that made the change.
    pub step: Option<String>,
    /// The archives that this attempt has applied since its previous save.
    pub replayed: Option<Vec<Uuid>>,
    /// For `runner`: the archive replaces all earlier ones.
    pub full: Option<bool>,
    /// For `runner`: the attempt makes no further save.
    pub last: Option<bool>,
    /// How long ago the files were read.
    #[schema(minimum = 0)]
    pub age_ms: Option<i32>,
}

/// What is left of the task's 1 GiB of archives.
#[derive(Debug, Serialize, ToSchema)]
pub struct WorkspaceRoom {
    pub room_bytes: i64,
}

/// A changed file.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct WorkspaceFile {
    pub path: String,
    /// `added`, `modified` or `deleted`.
    pub status: String,
    pub size: Option<i64>,
}

/// The saved state of a workspace.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Workspace {
    pub name: String,
    /// Its archives, in order.
    pub changes: Vec<Uuid>,
    pub files: Vec<WorkspaceFile>,
    /// The archives may have changes that `files` does not show.
    pub is_truncated: bool,
    /// RFC 3339.
    pub saved_at: Option<String>,
}

/// The workspaces of a task.
#[derive(Debug, Serialize, ToSchema)]
pub struct Workspaces {
    pub items: Vec<Workspace>,
}

/// The attempt that lacks the files of the previous one.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct LostState {
    pub lease_token: Uuid,
}

impl Validate for WorkspaceOpening {}

impl Validate for WorkspaceSave {}

impl Validate for LostState {}
