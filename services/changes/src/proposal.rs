//! A change that an agent proposes. Its list of files and its blobs are untrusted input, and
//! `verify` checks them against the parent commit on the host, or against the commit that it merges.

pub mod diff;
mod lfs;
mod objects;
pub mod trees;

use devart_core::coding::verification::Verdict;
use serde::Deserialize;

use crate::conflicts;
use crate::host::{Entry, Host, SUBMODULE};
use crate::refusal::Refusal;
use trees::Trees;

/// The number of concurrent reads for one proposal. GitHub allows 100 in all.
pub const CONCURRENT_READS: usize = 8;

#[derive(Deserialize)]
pub struct Proposal {
    pub state: String,
    pub parent: String,
    pub tree: String,
    /// When it was made, in seconds since 1970.
    pub made_at: i64,
    files: Option<Vec<File>>,
    pub title: Option<String>,
    pub body: Option<String>,
    pub commit_message: Option<String>,
    pub pull_request_title: Option<String>,
    /// The base's commit, which becomes the second parent.
    merge_commit: Option<String>,
    pub verification: Option<Verification>,
    pub goal: Option<Goal>,
    /// Whether the rule asks for pull requests that are not drafts, and no goal is missed.
    pub is_ready: bool,
    #[serde(default)]
    pub triage: Triage,
    /// Whether its text replaces that of the open pull request.
    #[serde(default)]
    pub replaces_text: bool,
    #[serde(default)]
    pub may_change_workflows: bool,
    /// The user who started the work.
    pub reviewer: Option<String>,
    pub branch: String,
    pub base_ref: String,
    /// Whether the parent came from the conversation's branch, or else from `base_ref`.
    pub is_on_branch: bool,
    pub pull_number: Option<i32>,
    /// The branches of other assignments for the same work, which may have a pull request.
    #[serde(default)]
    pub rival_branches: Vec<String>,
    /// The commit that an earlier attempt to publish has stored.
    pub commit: Option<String>,
    /// The output of `git cat-file --batch`.
    #[serde(skip)]
    pub blobs: Vec<u8>,
}

/// What the assignment gives its pull request.
#[derive(Default, Deserialize)]
#[serde(default)]
pub struct Triage {
    pub labels: Vec<String>,
    /// A team has its organization before a slash.
    pub reviewers: Vec<String>,
}

/// The outcome of a verification, with the names of its commands.
#[derive(Deserialize)]
pub struct Verification {
    pub verdict: Verdict,
    pub reason: Option<String>,
    /// The core's sentences about the tests, which have only counts.
    pub summary: Option<String>,
    pub commands_from: Option<String>,
    #[serde(default)]
    pub also_fails_without_change: bool,
    #[serde(default)]
    pub edited_tests: Vec<String>,
    pub passed: Vec<String>,
    pub failed: Vec<String>,
}

/// The status of an assignment's goal. Its command is private, like the prompt.
#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Goal {
    Met,
    Failed,
    NotRun,
}

#[derive(Deserialize)]
struct File {
    path: String,
    mode: Option<String>,
    blob: Option<String>,
}

/// The changes that turn the parent's tree into exactly the proposed tree.
pub struct Verified<'a> {
    pub trees: Trees,
    pub changes: Vec<Change<'a>>,
}

pub struct Change<'a> {
    pub path: &'a str,
    pub old: Option<Entry>,
    pub new: Option<Entry>,
    /// Empty for a deletion.
    pub content: &'a [u8],
}

enum OnBase {
    Untouched,
    /// Every file is as proposed.
    Applied,
    Changed,
}

/// The state of the conversation's branch, relative to a proposal.
pub enum Branch {
    Missing,
    AtParent,
    /// It contains the proposal as this commit.
    Pushed(String),
    /// A user has changed it, as this text says.
    Outdated(String),
}

impl Proposal {
    pub fn parents(&self) -> Vec<&String> {
        [&self.parent]
            .into_iter()
            .chain(&self.merge_commit)
            .collect()
    }

    /// Whether it changes only the title. Its parent then counts as its commit.
    pub fn is_only_title(&self) -> bool {
        self.merge_commit.is_none() && self.files.as_ref().is_none_or(Vec::is_empty)
    }

    pub fn changes_workflows(&self) -> bool {
        let mut paths = self
            .files
            .iter()
            .flatten()
            .map(|it| it.path.to_ascii_lowercase());
        paths.any(|it| it.starts_with(".github/workflows/"))
    }

    /// Why the commit must not be pushed after all, with the outcome for `abandon_proposal`. An
    /// assignment's change may have waited for days.
    pub async fn objection(
        &self,
        host: &impl Host,
        is_assigned: bool,
    ) -> Result<Option<(&'static str, &'static str)>, Refusal> {
        if self.changes_workflows() && !self.may_change_workflows {
            return Ok(Some((
                "refused",
                "The work rule does not allow changing workflows.",
            )));
        } else if !is_assigned || self.is_on_branch || self.commit.is_some() {
            return Ok(None);
        }
        Ok(match self.compare_with_base(host).await? {
            OnBase::Untouched => None,
            OnBase::Applied => Some(("not_needed", "The base branch already has the change.")),
            OnBase::Changed => Some(("outdated", "The base branch has changed one of its files.")),
        })
    }

    /// For a change without a branch: what the base has since done to its files.
    async fn compare_with_base(&self, host: &impl Host) -> Result<OnBase, Refusal> {
        let Some(head) = host
            .head(&self.base_ref)
            .await?
            .filter(|it| *it != self.parent)
        else {
            return Ok(OnBase::Untouched);
        };
        let Verified { changes, .. } = self.verify(host).await?;
        let paths = Vec::from_iter(changes.iter().map(|it| it.path));
        let now = Trees::read(host, host.commit(&head).await?.tree, &paths).await?;
        Ok(
            if changes
                .iter()
                .all(|it| now.file(it.path) == it.new.as_ref())
            {
                OnBase::Applied
            } else if changes
                .iter()
                .all(|it| now.file(it.path) == it.old.as_ref())
            {
                OnBase::Untouched
            } else {
                OnBase::Changed
            },
        )
    }

    /// The files that the pull request changed before this merge, and no longer does.
    pub async fn dropped_paths(&self, host: &impl Host) -> Result<Vec<String>, Refusal> {
        let Some(base) = &self.merge_commit else {
            return Ok(Vec::new());
        };
        let mut paths = conflicts::changes_of_branch(host, base, &self.parent).await?;
        for file in self.files.iter().flatten() {
            paths.remove(&file.path);
        }
        Ok(paths.into_keys().collect())
    }

    pub async fn verify(&self, host: &impl Host) -> Result<Verified<'_>, Refusal> {
        let blobs = objects::parse_batch(&self.blobs)?;
        let mut changes = Vec::new();
        for file in self.files.iter().flatten() {
            changes.push(file.change(&blobs)?);
        }
        changes.sort_by_key(|it| it.path);
        if let Some(pair) = changes.windows(2).find(|it| it[0].path == it[1].path) {
            return Err(Refusal::invalid(format!(
                "The proposal lists {:?} twice.",
                pair[0].path
            )));
        }
        let base = self.merge_commit.as_ref().unwrap_or(&self.parent);
        let root = host.commit(base).await?.tree;
        let paths: Vec<&str> = changes.iter().map(|it| it.path).collect();
        let trees = Trees::read(host, root, &paths).await?;
        for change in &mut changes {
            change.old = trees.file(change.path).cloned();
            let problem = match &change.old {
                Some(old) if old.mode == SUBMODULE => "is a submodule, which devart cannot change",
                old if *old == change.new => "is listed as changed, but is as in the parent commit",
                _ => continue,
            };
            return Err(Refusal::invalid(format!("{:?} {problem}.", change.path)));
        }
        let tree = trees.id_after(&changes)?;
        if tree != self.tree {
            return Err(Refusal::invalid(format!(
                "The listed files give the tree {tree}, not the proposed {}. A proposal must list \
                 every change, and the folders that it changes must have only UTF-8 names.",
                self.tree
            )));
        }
        Ok(Verified { trees, changes })
    }

    /// Reads the branch. `commit` is the proposal's stored commit.
    pub async fn locate(&self, host: &impl Host, commit: Option<&str>) -> Result<Branch, Refusal> {
        let Some(head) = host.head(&self.branch).await? else {
            if self.is_on_branch {
                return Ok(Branch::Outdated(format!(
                    "The branch {} was deleted.",
                    self.branch
                )));
            }
            return self.if_base_has(host, &self.parent, Branch::Missing).await;
        };
        if head == self.parent {
            return match &self.merge_commit {
                Some(merged) => self.if_base_has(host, merged, Branch::AtParent).await,
                None => Ok(Branch::AtParent),
            };
        }
        if let Some(commit) = commit
            && host.contains(&head, commit).await?
        {
            return Ok(Branch::Pushed(commit.to_owned()));
        }
        let found = host.commit(&head).await?;
        let has_parents = found.parents.iter().eq(self.parents());
        Ok(match has_parents && found.tree == self.tree {
            true => Branch::Pushed(head),
            false => Branch::Outdated(format!("The branch {} has moved to {head}.", self.branch)),
        })
    }

    /// A new branch or a merge must not bring back commits that a user removed from the base.
    async fn if_base_has(
        &self,
        host: &impl Host,
        commit: &str,
        state: Branch,
    ) -> Result<Branch, Refusal> {
        Ok(match host.head(&self.base_ref).await? {
            Some(base) if host.contains(&base, commit).await? => state,
            _ => Branch::Outdated(format!(
                "The branch {} no longer contains {commit}.",
                self.base_ref
            )),
        })
    }
}

impl File {
    fn change<'a>(&'a self, blobs: &objects::Blobs<'a>) -> Result<Change<'a>, Refusal> {
        let path = self.path.as_str();
        let refuse = |problem: &str| Refusal::invalid(format!("{path:?} {problem}."));
        if path
            .split('/')
            .any(|it| matches!(it, "" | "." | "..") || it.eq_ignore_ascii_case(".git"))
        {
            return Err(refuse("is not a valid path in a repository"));
        }
        let (new, content) = match (self.mode.as_deref(), &self.blob) {
            (None, None) => (None, &[][..]),
            (Some(mode @ ("100644" | "100755" | "120000")), Some(id)) => {
                let content = blobs.get(id.as_str());
                let content = *content.ok_or_else(|| refuse("has no content in proposal.blobs"))?;
                (
                    Some(Entry {
                        mode: mode.to_owned(),
                        id: id.clone(),
                        size: content.len(),
                    }),
                    content,
                )
            }
            _ => return Err(refuse("is neither a file nor a symbolic link")),
        };
        Ok(Change {
            path,
            old: None,
            new,
            content,
        })
    }
}
