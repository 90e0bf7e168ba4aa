//! Reads what a turn takes from its base branch, which an agent cannot change.

mod gitmodules;
mod submodules;

use devart_core::coding::turn_report::Cause;
use devart_repository_file::{Error, MAX_BYTES, PATH, RepositoryFile};

use crate::host::Host;
use crate::proposal::trees::Trees;
use crate::refusal::Refusal;
pub use submodules::{Origin, Submodule};

pub struct BaseBranch {
    pub name: String,
    /// Whether it is the repository's default branch.
    pub is_default: bool,
    pub commit: String,
    pub environment: Result<Option<RepositoryFile>, InvalidFile>,
    pub submodules: Vec<Submodule>,
}

/// Why the repository's file cannot be used.
pub struct InvalidFile {
    pub words: String,
    pub cause: Cause,
    pub line: Option<i32>,
}

impl BaseBranch {
    /// `chosen` is the base of the assignment or the rule.
    pub async fn read(
        host: &impl Host,
        chosen: Option<&str>,
        default: &str,
    ) -> Result<Self, Refusal> {
        let name = chosen.unwrap_or(default);
        let Some(commit) = host.head(name).await? else {
            let repository = host.name();
            return Err(Refusal::invalid(match host.head(default).await? {
                None => format!("{repository} has no commit on {name}. Push one first."),
                Some(_) => format!(
                    "{repository} has no branch {name}. Push it, or choose another with --base."
                ),
            }));
        };
        // A host lists a commit's tree by the commit's id too, which saves a request.
        let trees = Trees::read(host, commit.clone(), &[PATH, submodules::PATH]).await?;
        Ok(Self {
            name: name.to_owned(),
            is_default: name == default,
            commit,
            environment: environment(host, &trees).await?,
            submodules: submodules::read(host, &trees).await?,
        })
    }
}

async fn environment(
    host: &impl Host,
    trees: &Trees,
) -> Result<Result<Option<RepositoryFile>, InvalidFile>, Refusal> {
    let parsed = match trees.file(PATH) {
        None => return Ok(Ok(None)),
        Some(entry) if !entry.is_regular_file() => {
            return Ok(Err(InvalidFile {
                words: format!("{PATH} is not a regular file: replace the link with its target"),
                cause: Cause::FileNotRegular,
                line: None,
            }));
        }
        Some(entry) if entry.size > MAX_BYTES => Err(Error::TooLarge),
        Some(entry) => RepositoryFile::parse(&host.blob(&entry.id).await?),
    };
    Ok(parsed.map(Some).map_err(|error| {
        let (cause, line) = match error {
            Error::TooLarge => (Cause::FileTooLarge, None),
            Error::Invalid { line, .. } => (Cause::FileInvalid, line.try_into().ok()),
        };
        InvalidFile {
            words: error.to_string(),
            cause,
            line,
        }
    }))
}

/// git cannot have both the branches `a` and `a/b`.
pub async fn require_free_folders(host: &impl Host, branch: &str) -> Result<(), Refusal> {
    for folder in branch.match_indices('/').map(|(at, _)| &branch[..at]) {
        if host.head(folder).await?.is_some() {
            return Err(Refusal::invalid(format!(
                "{} has a branch named {folder}, so git cannot create {branch}. Rename that \
                 branch, or give the work rule another --branch-prefix and start the work again.",
                host.name()
            )));
        }
    }
    Ok(())
}
