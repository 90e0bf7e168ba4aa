//! The few reads that every host of a repository has.

use std::collections::BTreeMap;

use crate::base_branch::Submodule;
use crate::refusal::Refusal;

pub const FOLDER: &str = "040000";
pub const SUBMODULE: &str = "160000";

/// The entries of one folder by name.
pub type Tree = BTreeMap<String, Entry>;

#[derive(Clone, PartialEq, Eq)]
pub struct Entry {
    pub mode: String,
    pub id: String,
    pub size: usize,
}

impl Entry {
    pub fn is_regular_file(&self) -> bool {
        self.mode.starts_with("100")
    }
}

pub struct Commit {
    pub tree: String,
    pub parents: Vec<String>,
}

/// A read that is on its way.
pub trait Read<T>: Future<Output = Result<T, Refusal>> + Send {}

impl<T, F: Future<Output = Result<T, Refusal>> + Send> Read<T> for F {}

/// One repository on its host.
pub trait Host: Sync {
    /// As `owner/name`.
    fn name(&self) -> String;

    /// The head of a branch, or `None` if the branch does not exist.
    fn head(&self, branch: &str) -> impl Read<Option<String>>;

    fn commit(&self, id: &str) -> impl Read<Commit>;

    /// `id` is that of a tree or a commit, and `path` names the folder in an error.
    fn tree(&self, path: &str, id: &str) -> impl Read<Tree>;

    fn blob(&self, id: &str) -> impl Read<Vec<u8>>;

    /// Whether `commit` is `head` or one of its ancestors.
    fn contains(&self, head: &str, commit: &str) -> impl Read<bool>;

    /// The commit at which `head` left, or last merged, `base`.
    fn fork_point(&self, base: &str, head: &str) -> impl Read<String>;

    /// Describes an entry of `.gitmodules`.
    fn submodule(&self, path: &str, url: &str) -> impl Read<Submodule>;
}
