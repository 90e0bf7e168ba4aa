//! The directory of a task.

use std::fmt;
use std::fs::{self, DirBuilder, File};
use std::io::ErrorKind;
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use devart_common::{random, warn};
use devart_snapshot::Folder;
use uuid::Uuid;

/// How many times to check, every 100 ms, whether an earlier attempt has released the directory.
const TRIES: u32 = 100;
const PREFIX: &str = "devart-task-";
/// Marks a directory that `--resume` has kept, and names the runners that may continue in it.
const OWNER_FILE: &str = "owner";
/// The owner of a workspace's directory, which is left only if its runner is killed.
pub const WORKSPACE_OWNER: &str = "--workspace";
/// Has the number of the last attempt that ran in a kept directory.
const ATTEMPT_FILE: &str = "attempt";
/// The folder of a checkout for `inputs/`, `outputs/` and the runner's other files.
pub const OWN_FOLDER: &str = ".devart-task";
/// The runner's own git repository in a task's directory.
pub const REPOSITORY: &str = "git";

/// A workspace's directory cannot be locked.
#[derive(Debug)]
pub struct InUse(PathBuf);

impl fmt::Display for InUse {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let path = self.0.display();
        write!(
            formatter,
            "{path} is in use by another attempt, a fork or another user"
        )
    }
}

impl std::error::Error for InUse {}

/// A private directory that is removed when dropped, unless it is kept.
pub struct Directory {
    pub path: PathBuf,
    /// Whether the directory has the files of an earlier attempt.
    pub is_resumed: bool,
    is_kept: bool,
    _lock: File,
}

impl Directory {
    /// Every attempt of a task gets the same path if it is free. Coding agents put the path into
    /// their prompts, and the gateway replays only identical requests. With an `owner`, the
    /// directory outlasts the attempt, and the same owner finds its files again.
    pub async fn create(task_id: Uuid, is_kept: bool, owner: Option<&str>) -> Result<Self> {
        let usual = path_of(task_id);
        let other = usual.with_extension(random::word(8));
        for path in (0..TRIES).map(|_| &usual).chain([&other]) {
            let context = || format!("preparing the directory {}", path.display());
            let owner = owner.filter(|_| *path == usual);
            if let Some(directory) = Self::take(path, is_kept, owner).with_context(context)? {
                return Ok(directory);
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        anyhow::bail!("the directory {} is in use", usual.display())
    }

    /// An empty directory at the path of the task's first attempt, because sessions contain it.
    pub async fn for_workspace(path: &Path, is_kept: bool) -> Result<Self> {
        // Another agent may have recorded the path, and the directory is about to be emptied.
        let name = path.file_name().and_then(|it| it.to_str());
        let is_plain = path.is_absolute() && path.iter().all(|it| it != "..");
        let shown = path.display();
        ensure!(
            is_plain && name.and_then(task_of).is_some(),
            "the workspace's path {shown} is not a task's directory"
        );
        let context = || format!("preparing {shown}; give all runners the same TMPDIR");
        fs::create_dir_all(path.parent().unwrap_or(path)).with_context(context)?;
        for _ in 0..TRIES {
            if let Some(directory) = Self::take(path, is_kept, None).with_context(context)? {
                if !is_kept {
                    fs::write(path.join(OWNER_FILE), WORKSPACE_OWNER)?;
                }
                return Ok(directory);
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        Err(InUse(path.to_owned()).into())
    }

    /// An empty directory inside a task's. Neither one's sandboxes can see the other's files.
    pub fn for_verification(parent: &Path, name: &str, is_kept: bool) -> Result<Self> {
        let path = parent.join(name);
        let taken = Self::take(&path, is_kept, None);
        Ok(taken
            .with_context(|| format!("preparing {}", path.display()))?
            .ok_or(InUse(path))?)
    }

    /// Moves the working directory to a private folder that no attempt or cleanup removes.
    pub fn keep_work(&self, task_id: Uuid) -> std::io::Result<PathBuf> {
        let name = format!("devart-unsaved-{task_id}-{}", random::word(6));
        let folder = self.path.with_file_name(name);
        DirBuilder::new().mode(0o700).create(&folder)?;
        let kept = folder.join("work");
        fs::rename(self.path.join("work"), &kept)?;
        Ok(kept)
    }

    pub fn last_attempt(&self) -> Option<u64> {
        fs::read_to_string(self.path.join(ATTEMPT_FILE))
            .ok()?
            .parse()
            .ok()
    }

    pub fn set_last_attempt(&self, attempt: u64) -> Result<()> {
        Ok(fs::write(
            self.path.join(ATTEMPT_FILE),
            attempt.to_string(),
        )?)
    }

    fn take(path: &Path, is_kept: bool, owner: Option<&str>) -> Result<Option<Self>> {
        match DirBuilder::new().mode(0o700).create(path) {
            Err(error) if error.kind() != ErrorKind::AlreadyExists => return Err(error.into()),
            _ => (),
        }
        let Some(lock) = lock(path)? else {
            return Ok(None);
        };
        let is_resumed = owner.is_some_and(|it| belongs_to(path, it));
        if !is_resumed {
            empty(path)?;
            if let Some(owner) = owner {
                fs::write(path.join(OWNER_FILE), owner)?;
            }
        }
        for name in ["work", "state", "tmp"] {
            fs::create_dir_all(path.join(name))?;
        }
        Ok(Some(Self {
            path: path.to_owned(),
            is_resumed,
            is_kept: is_kept || owner.is_some(),
            _lock: lock,
        }))
    }
}

/// The tasks whose directories this owner has kept.
pub fn tasks_of(owner: &str) -> Vec<Uuid> {
    let Ok(entries) = fs::read_dir(std::env::temp_dir()) else {
        return Vec::new();
    };
    entries
        .filter_map(|entry| entry.ok()?.file_name().into_string().ok())
        .filter_map(|name| task_of(&name))
        .filter(|task_id| belongs_to(&path_of(*task_id), owner))
        .collect()
}

/// Removes a kept directory, unless an attempt is using it.
pub fn remove(task_id: Uuid) {
    let path = path_of(task_id);
    if let Ok(Some(_lock)) = lock(&path) {
        remove_locked(&path);
    }
}

pub fn remove_locked(path: &Path) {
    if let Err(error) = empty(path).and_then(|()| fs::remove_dir(path)) {
        warn!("could not remove {}: {error}", path.display());
    }
}

pub fn path_of(task_id: Uuid) -> PathBuf {
    std::env::temp_dir().join(format!("{PREFIX}{task_id}"))
}

fn task_of(name: &str) -> Option<Uuid> {
    name.strip_prefix(PREFIX)?.parse().ok()
}

fn belongs_to(path: &Path, owner: &str) -> bool {
    fs::read_to_string(path.join(OWNER_FILE)).is_ok_and(|it| it == owner)
}

/// Locks the directory. Returns `None` if another process has locked it or another user owns it.
fn lock(path: &Path) -> Result<Option<File>> {
    let Some(lock) = File::open(path).ok().filter(|it| it.try_lock().is_ok()) else {
        return Ok(None);
    };
    let locked = lock.metadata()?;
    let is_ours = path.symlink_metadata().is_ok_and(|it| {
        it.is_dir() && it.ino() == locked.ino() && it.uid() == nix::unistd::geteuid().as_raw()
    });
    if !is_ours {
        return Ok(None);
    }
    ensure!(locked.mode() & 0o077 == 0, "other users can enter it");
    Ok(Some(lock))
}

/// This can take minutes, so it must not occupy a thread that serves other tasks.
pub fn empty(path: &Path) -> std::io::Result<()> {
    tokio::task::block_in_place(|| Folder::open(path)?.empty())
}

impl Drop for Directory {
    fn drop(&mut self) {
        if !self.is_kept {
            remove_locked(&self.path);
        }
    }
}
