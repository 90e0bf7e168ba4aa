//! Locks on files, which end with the process that holds them.

use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result};
use nix::fcntl::{Flock, FlockArg};

/// Takes a lock that ends with this process, however it ends. None when another process has it.
pub fn try_lock(path: &Path) -> Result<Option<Flock<std::fs::File>>> {
    let file = std::fs::OpenOptions::new()
        .create(true)
        .truncate(false)
        .write(true)
        .mode(0o600)
        .open(path)
        .with_context(|| format!("opening {}", path.display()))?;
    match Flock::lock(file, FlockArg::LockExclusiveNonblock) {
        Ok(lock) => Ok(Some(lock)),
        Err((_, nix::errno::Errno::EWOULDBLOCK)) => Ok(None),
        Err((_, error)) => Err(error).with_context(|| format!("locking {}", path.display())),
    }
}

/// As [`try_lock`], but waits for as long as it takes; says so once when it has to.
pub fn wait_for_lock(path: &Path, say: impl Fn()) -> Result<Flock<std::fs::File>> {
    let mut said = false;
    loop {
        if let Some(lock) = try_lock(path)? {
            return Ok(lock);
        }
        if !said {
            say();
            said = true;
        }
        std::thread::sleep(Duration::from_millis(200));
    }
}
