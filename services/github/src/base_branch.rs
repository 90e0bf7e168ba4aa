//! Reads what a turn takes from its base branch, which an agent cannot change.

mod gitmodules;
mod submodules;

use devart_repository_file::{Error, MAX_BYTES, PATH, RepositoryFile};

use crate::proposal::trees::Trees;
use crate::refusal::Refusal;
use crate::remote::Remote;
use submodules::Submodule;

pub struct BaseBranch {
    pub name: String,
    /// Whether it is the repository's default branch.
    pub is_default: bool,
    pub commit: String,
    pub environment: Option<RepositoryFile>,
    pub submodules: Vec<Submodule>,
}

impl BaseBranch {
    /// `chosen` is the base of the assignment or the rule.
    pub async fn read(
        remote: &Remote<'_>,
        chosen: Option<&str>,
        default: &str,
    ) -> Result<Self, Refusal> {
        let name = chosen.unwrap_or(default);
        let Some(commit) = remote.head(name).await? else {
            let repository = remote.repository;
            return Err(Refusal::invalid(match remote.head(default).await? {
                None => format!("{repository} has no commit on {name}. Push one first."),
                Some(_) => format!(
                    "{repository} has no branch {name}. Push it, or choose another with --base."
                ),
            }));
        };
        let root = remote.commit(&commit).await?.tree.sha;
        let trees = Trees::read(remote, root, &[PATH, submodules::PATH]).await?;
        Ok(Self {
            name: name.to_owned(),
            is_default: name == default,
            commit,
            environment: environment(remote, &trees).await?,
            submodules: submodules::read(remote, &trees).await?,
        })
    }
}

/// The database recognizes these errors by their start, for the comment on the issue.
async fn environment(
    remote: &Remote<'_>,
    trees: &Trees,
) -> Result<Option<RepositoryFile>, Refusal> {
    let parsed = match trees.file(PATH) {
        None => return Ok(None),
        Some(entry) if !entry.is_regular_file() => {
            return Err(Refusal::invalid(format!(
                "{PATH} is not a regular file: replace the link with its target"
            )));
        }
        Some(entry) if entry.size > MAX_BYTES => Err(Error::TooLarge),
        Some(entry) => RepositoryFile::parse(&remote.blob(&entry.id).await?),
    };
    parsed
        .map(Some)
        .map_err(|error| Refusal::invalid(error.to_string()))
}
