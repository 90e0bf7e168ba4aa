//! Identifies a pull request in outbox messages and reads its current state from GitHub.

use serde::de::{DeserializeOwned, Error};
use serde::{Deserialize, Deserializer};
use serde_json::Value;

use crate::access::Access;
use crate::refusal::Refusal;
use crate::repository::Repository;

/// The pull request that a message refers to.
#[derive(Debug, Clone, Deserialize)]
pub struct Place {
    /// `None` if a rule covers a repository that has no known installation.
    pub installation_id: Option<u64>,
    pub repository: Repository,
    pub pull_number: i32,
}

/// A message about a pull request.
#[derive(Debug)]
pub struct About<T> {
    pub place: Place,
    pub message: T,
}

/// Avoids serde's `flatten`, which cannot handle arbitrary-precision JSON numbers.
impl<'de, T: DeserializeOwned> Deserialize<'de> for About<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let payload = Value::deserialize(deserializer)?;
        Ok(Self {
            place: Place::deserialize(&payload).map_err(Error::custom)?,
            message: serde_json::from_value(payload).map_err(Error::custom)?,
        })
    }
}

/// A pull request as returned by GitHub.
#[derive(Debug, Deserialize)]
pub struct Pull {
    pub head: Head,
    #[serde(default)]
    pub changed_files: usize,
}

#[derive(Debug, Deserialize)]
pub struct Head {
    pub sha: String,
}

impl Place {
    /// The API path of the pull request.
    pub fn path(&self) -> String {
        format!("/repos/{}/pulls/{}", self.repository, self.pull_number)
    }

    /// The API path of its conversation, for which GitHub treats a pull request as an issue.
    pub fn conversation(&self) -> String {
        format!("/repos/{}/issues/{}", self.repository, self.pull_number)
    }

    /// Fetches the current state of the pull request.
    pub async fn read(&self, access: &Access) -> Result<Pull, Refusal> {
        access.get(&self.path()).await
    }
}
