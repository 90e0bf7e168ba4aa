//! A bare copy of the branches that devart needs of one repository. It is only a cache: the heads
//! always come from the repository itself, and missing commits are fetched again.

mod reads;
mod writes;

use std::collections::{BTreeMap, HashMap};
use std::fs::DirBuilder;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use anyhow::Context;
use devart_changes::refusal::Refusal;
use serde::Deserialize;
use tempfile::TempDir;
use tokio::sync::OwnedMutexGuard;

use crate::config::Config;
use crate::git::{Git, Output};
use crate::sources::{Source, Sources};
pub use writes::Pushed;

/// How much longer than a listing a fetch or a push may take.
const TRANSFER_FACTOR: u32 = 30;

/// A repository, as the database describes it in each message.
#[derive(Deserialize)]
pub struct Repository {
    pub id: i64,
    pub name: String,
    pub location: String,
    pub push_options: Vec<String>,
}

pub struct Mirrors {
    sources: Sources,
    cache: PathBuf,
    _temporary: Option<TempDir>,
    timeout: Duration,
    locks: Mutex<HashMap<i64, Arc<tokio::sync::Mutex<()>>>>,
}

/// A mirror, while one step has it to itself.
pub struct Mirror<'a> {
    pub repository: &'a Repository,
    source: Source,
    directory: PathBuf,
    timeout: Duration,
    /// The branches of the repository itself.
    heads: BTreeMap<String, String>,
    /// The branch of its `HEAD`, unless that is detached or has no commit.
    pub default_branch: Option<String>,
    _lock: OwnedMutexGuard<()>,
}

impl Mirrors {
    pub fn new(config: &Config) -> anyhow::Result<Self> {
        let temporary = config
            .git_bridge_cache
            .is_none()
            .then(|| TempDir::with_prefix("devart-git-"));
        let temporary = temporary
            .transpose()
            .context("creating a folder for the mirrors")?;
        let cache = config
            .git_bridge_cache
            .as_deref()
            .or(temporary.as_ref().map(TempDir::path));
        Ok(Self {
            sources: Sources::new(config),
            cache: std::path::absolute(cache.context("GIT_BRIDGE_CACHE is not set")?)?,
            _temporary: temporary,
            timeout: Duration::from_millis(config.git_bridge_timeout_ms),
            locks: Mutex::default(),
        })
    }

    /// After a restore of the database, an id can stand for another repository.
    pub fn directory(&self, repository: &Repository) -> PathBuf {
        let hash = BuildHasherDefault::<DefaultHasher>::default().hash_one(&repository.location);
        self.cache
            .join(format!("{}-{hash:016x}.git", repository.id.unsigned_abs()))
    }

    /// Lists the repository's branches, and fetches nothing yet.
    pub async fn open<'a>(&self, repository: &'a Repository) -> Result<Mirror<'a>, Refusal> {
        let source = self.sources.allow(&repository.location).await?;
        let lock = {
            let mut locks = self.locks.lock().unwrap_or_else(PoisonError::into_inner);
            Arc::clone(locks.entry(repository.id).or_default())
        };
        let mut mirror = Mirror {
            repository,
            source,
            directory: self.directory(repository),
            timeout: self.timeout,
            heads: BTreeMap::new(),
            default_branch: None,
            _lock: lock.lock_owned().await,
        };
        mirror.list().await?;
        Ok(mirror)
    }
}

impl Mirror<'_> {
    pub fn git(&self) -> Git {
        Git::on(&self.directory)
    }

    /// The last listed head of a branch.
    pub fn listed_head(&self, branch: &str) -> Option<&String> {
        self.heads.get(branch)
    }

    fn toward_source(&self, git: Git, timeout: Duration) -> Git {
        git.env("GIT_ALLOW_PROTOCOL", self.source.protocol)
            .within(timeout)
    }

    async fn list(&mut self) -> Result<(), Refusal> {
        let git = self.toward_source(Git::bare(), self.timeout);
        let git = git
            .args(["ls-remote", "--symref", "--"])
            .args([&self.source.url]);
        let listed = self.require_success(git.args(["HEAD", "refs/heads/*"]).output().await)?;
        self.heads.clear();
        for line in String::from_utf8_lossy(&listed.stdout).lines() {
            let (id, name) = line.split_once('\t').unwrap_or_default();
            if let Some(branch) = id.strip_prefix("ref: refs/heads/") {
                if name == "HEAD" {
                    self.default_branch = Some(branch.to_owned());
                }
            } else if id.len() == 64 {
                return Err(self.unsupported("uses SHA-256, which devart does not support"));
            } else if let Some(branch) = name.strip_prefix("refs/heads/") {
                self.heads.insert(branch.to_owned(), id.to_owned());
            }
        }
        Ok(())
    }

    /// Fetches what is new on these branches. One that does not exist is left out.
    pub async fn fetch(&mut self, branches: &[&str]) -> Result<(), Refusal> {
        let mut wanted = self.listed(branches);
        if self.directory.exists() && self.has_listed_heads(&wanted).await {
            return Ok(());
        }
        self.refuse_partial_clone()?;
        let is_old = self.directory.exists();
        let mut outcome = self.download(&wanted).await;
        // A host deletes a branch right after its merge. Only this mirror then has its commit.
        if outcome.is_err() {
            self.list().await?;
            wanted = self.listed(branches);
            outcome = self.download(&wanted).await;
        }
        // A crash can leave a lock file or a broken object.
        if is_old && outcome.is_err() {
            tracing::warn!("fetching {} again into a new mirror", self.repository.name);
            std::fs::remove_dir_all(&self.directory).map_err(of_disk)?;
            outcome = self.download(&wanted).await;
        }
        outcome?;
        // A branch may have moved since it was listed.
        let fetched = self.own_heads().await?;
        self.heads.extend(
            fetched
                .into_iter()
                .filter(|it| wanted.contains(&it.0.as_str())),
        );
        Ok(())
    }

    fn listed<'b>(&self, branches: &[&'b str]) -> Vec<&'b str> {
        let all = branches.iter().copied();
        all.filter(|it| self.heads.contains_key(*it)).collect()
    }

    async fn own_heads(&self) -> Result<BTreeMap<String, String>, Refusal> {
        let format = "--format=%(refname:lstrip=2) %(objectname)";
        let listed = self
            .git()
            .args(["for-each-ref", format, "refs/heads/"])
            .text()
            .await?;
        let pairs = listed.lines().filter_map(|it| it.split_once(' '));
        Ok(pairs
            .map(|(name, id)| (name.to_owned(), id.to_owned()))
            .collect())
    }

    async fn has_listed_heads(&self, branches: &[&str]) -> bool {
        let own = self.own_heads().await;
        own.is_ok_and(|own| {
            branches
                .iter()
                .all(|it| own.get(*it) == self.heads.get(*it))
        })
    }

    async fn download(&self, branches: &[&str]) -> Result<(), Refusal> {
        if !self.directory.exists() {
            // The mirrors have private code.
            let mut folders = DirBuilder::new();
            folders
                .recursive(true)
                .mode(0o700)
                .create(&self.directory)
                .map_err(of_disk)?;
            self.git()
                .args(["init", "--quiet", "--bare", "--template="])
                .bytes()
                .await?;
        }
        if branches.is_empty() {
            return Ok(());
        }
        let git = self.toward_source(self.git(), self.timeout * TRANSFER_FACTOR);
        // Without --update-shallow, a shallow source gives no refs, and git still exits with 0.
        let options = [
            "--quiet",
            "--no-tags",
            "--no-recurse-submodules",
            "--update-shallow",
        ];
        let git = git
            .args(["-c", "fetch.unpackLimit=1", "fetch", "--no-auto-gc"])
            .args(options);
        let specs = branches
            .iter()
            .map(|it| format!("+refs/heads/{it}:refs/heads/{it}"));
        let git = git.args(["--"]).args([&self.source.url]).args(specs);
        self.require_success(git.output().await).map(drop)
    }

    /// Serving a missing object would make the folder fetch it from its own remote.
    pub fn refuse_partial_clone(&self) -> Result<(), Refusal> {
        if self.source.host.is_some() {
            return Ok(());
        }
        let packs = std::fs::read_dir(Path::new(&self.source.url).join("objects/pack"));
        let mut packs = packs.into_iter().flatten().flatten();
        match packs.any(|it| it.path().extension().is_some_and(|it| it == "promisor")) {
            true => Err(self
                .unsupported("is a partial clone, which lacks files. Clone it without --filter")),
            false => Ok(()),
        }
    }

    fn unsupported(&self, problem: &str) -> Refusal {
        Refusal::invalid(format!("{} {problem}.", self.repository.name))
    }

    /// git has one exit code for a wrong password and for an outage, so each may be repeated.
    fn require_success(&self, outcome: Result<Output, Refusal>) -> Result<Output, Refusal> {
        let cause = match outcome {
            Ok(output) if output.code == Some(0) => return Ok(output),
            Ok(output) => output.cause(),
            Err(refusal) => refusal.words,
        };
        let advice = match self.source.protocol {
            "file" => "",
            "ssh" => " Check the key and the known_hosts of the git bridge's user.",
            _ => " Check the address, and the credential helper of the git bridge's user.",
        };
        let location = &self.repository.location;
        Err(Refusal::temporary(format!(
            "Cannot read {location}. {cause}{advice}"
        )))
    }
}

fn of_disk(error: std::io::Error) -> Refusal {
    Refusal::temporary(format!("The git bridge cannot write its cache: {error}"))
}
