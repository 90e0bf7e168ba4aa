//! Free disk space, asked before something large is made.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};
use nix::sys::statvfs::statvfs;

const MIB: u64 = 1024 * 1024;

/// Free space in MiB at `path` or its nearest parent that exists.
pub fn free_mib(path: &Path) -> Result<u64> {
    let existing = path
        .ancestors()
        .find(|it| it.exists())
        .context("no such path")?;
    let stat = statvfs(existing)
        .with_context(|| format!("checking the free space in {}", existing.display()))?;
    Ok(stat.blocks_available() * stat.fragment_size() / MIB)
}

/// Where the servers of tests get their directories: in memory, if that has room for all that run at a
/// time. On a disk that is notified of each freed block it takes seconds to remove a database.
pub fn around_tests() -> PathBuf {
    const ROOM: u64 = 4096;
    let memory = PathBuf::from("/dev/shm");
    let has_room = memory.exists() && free_mib(&memory).is_ok_and(|free| free >= ROOM);
    if has_room {
        memory
    } else {
        std::env::temp_dir()
    }
}

/// Fails with a sentence when less than `needed` MiB are free at `path`.
pub fn require(path: &Path, needed: u64, what: &str) -> Result<()> {
    let free = free_mib(path)?;
    if free < needed {
        bail!(
            "{what} needs about {needed} MiB, but only {free} MiB are free at {}; free some space, or use another disk (XDG_CACHE_HOME for builds)",
            path.display()
        );
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn insufficient_space_error_names_the_path() {
        let error = require(Path::new("/tmp/not/there"), u64::MAX, "a test").expect_err("refused");
        assert!(error.to_string().contains("/tmp/not/there"), "{error}");
    }
}
