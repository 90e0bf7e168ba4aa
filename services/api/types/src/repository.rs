//! The repositories in which agents can work.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// `git` is a folder, or a remote such as GitLab or Gitea.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum RepositoryHost {
    Github,
    Git,
}

/// Whether the git bridge can use a folder or a remote.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum RepositoryStatus {
    Checking,
    Ready,
    Refused,
}

/// A repository on GitHub, or a folder or a remote that an admin has added.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct Repository {
    pub name: String,
    pub host: RepositoryHost,
    /// The folder or the remote. Only an admin of the installation gets it.
    pub location: Option<String>,
    /// The branch from which work starts, unless a rule or an assignment names another.
    pub base: Option<String>,
    pub push_options: Vec<String>,
    pub status: RepositoryStatus,
    /// Why it was refused.
    pub problem: Option<String>,
    /// Whether a work rule of this project allows assignments in it.
    pub is_assignable: bool,
}

/// Repositories, by name.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Repositories {
    pub items: Vec<Repository>,
}
