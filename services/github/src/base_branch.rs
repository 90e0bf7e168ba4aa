//! Reads what a turn takes from the default branch, which an agent cannot change.

mod gitmodules;
mod submodules;

use devart_repository_file::{Error, MAX_BYTES, PATH, RepositoryFile};

use crate::proposal::trees::Trees;
use crate::refusal::Refusal;
use crate::remote::Remote;
use submodules::Submodule;

pub struct BaseBranch {
    pub name: String,
    pub commit: String,
    pub environment: Option<RepositoryFile>,
    pub submodules: Vec<Submodule>,
}

impl BaseBranch {
    pub async fn read(remote: &Remote<'_>, name: &str) -> Result<Self, Refusal> {
        let commit = remote.head(name).await?.ok_or_else(|| {
            Refusal::invalid(format!(
                "{} has no commit on {name}. Push one first.",
                remote.repository
            ))
        })?;
        let root = remote.commit(&commit).await?.tree.sha;
        let trees = Trees::read(remote, root, &[PATH, submodules::PATH]).await?;
        Ok(Self {
            name: name.to_owned(),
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
