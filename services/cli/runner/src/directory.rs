//! The directory of one attempt.

use std::fs::{self, DirBuilder, File};
use std::io::ErrorKind;
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use devart_common::{random, warn};
use uuid::Uuid;

/// How often to look, every 100 ms, whether an earlier attempt has left the directory.
const TRIES: u32 = 100;

/// An empty, private directory that is removed when dropped, unless it is kept.
pub struct Directory {
    pub path: PathBuf,
    is_kept: bool,
    _lock: File,
}

impl Directory {
    /// Every attempt of a task gets the same path if it is free. Coding agents put the path into
    /// their prompts, and the gateway replays only identical requests.
    pub async fn create(task_id: Uuid, is_kept: bool) -> Result<Self> {
        let usual = std::env::temp_dir().join(format!("devart-task-{task_id}"));
        let other = usual.with_extension(random::word(8));
        for path in (0..TRIES).map(|_| &usual).chain([&other]) {
            let context = || format!("preparing the directory {}", path.display());
            if let Some(lock) = take(path).with_context(context)? {
                return Ok(Self {
                    path: path.clone(),
                    is_kept,
                    _lock: lock,
                });
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        anyhow::bail!("the directory {} is in use", usual.display())
    }
}

/// Locks and empties the directory. Returns none while another process or user has it.
fn take(path: &Path) -> Result<Option<File>> {
    match DirBuilder::new().mode(0o700).create(path) {
        Err(error) if error.kind() != ErrorKind::AlreadyExists => return Err(error.into()),
        _ => (),
    }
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
    for entry in fs::read_dir(path)? {
        let entry = entry?;
        match entry.file_type()?.is_dir() {
            true => fs::remove_dir_all(entry.path())?,
            false => fs::remove_file(entry.path())?,
        }
    }
    ensure!(locked.mode() & 0o077 == 0, "other users can enter it");
    Ok(Some(lock))
}

impl Drop for Directory {
    fn drop(&mut self) {
        if !self.is_kept
            && let Err(error) = fs::remove_dir_all(&self.path)
        {
            warn!("could not remove {}: {error}", self.path.display());
        }
    }
}
