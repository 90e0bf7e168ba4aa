//! Requests about folders and remotes.

use devart_api_base::model::Validate;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

/// A folder or a remote. It must be within the git bridge's own list of folders and hosts.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewRepository {
    /// An absolute path, or an HTTPS or SSH URL without a password.
    pub location: String,
    /// `owner/name`. Defaults to `local/NAME` for a folder, and to the end of a remote's path.
    pub name: Option<String>,
    /// Defaults to the branch of its `HEAD`.
    pub base: Option<String>,
    /// Sent with each push to a remote, such as `merge_request.create`.
    pub push_options: Option<Vec<String>>,
}

/// The name of a repository.
#[derive(Debug, Serialize, ToSchema)]
pub struct RepositoryName {
    /// Null if devart knows no repository at a location.
    pub name: Option<String>,
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct ByName {
    /// `owner/name`
    pub name: String,
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct ByLocation {
    /// An absolute path, or an HTTPS or SSH URL without a password.
    pub location: String,
}

impl Validate for NewRepository {}
