//! Programs that come into their place whole, or not at all, whoever brings them.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use devart_common::random;

/// Has `bring` make the programs in a folder of its own, of which it says where they are, and puts
/// them into `directory`.
pub fn place(
    programs: &[&str],
    directory: &Path,
    bring: impl FnOnce(&Path) -> Result<PathBuf>,
) -> Result<()> {
    // Beside their place, so that the programs need only new names.
    let work = directory.join(random::word(8));
    std::fs::create_dir_all(&work).context("creating a directory for the programs")?;
    let placed = bring(&work).and_then(|from| take(&from, programs, directory));
    let _ = std::fs::remove_dir_all(work);
    placed
}

fn take(from: &Path, programs: &[&str], directory: &Path) -> Result<()> {
    for name in programs {
        std::fs::rename(from.join(name), directory.join(name))
            .with_context(|| format!("installing {name}"))?;
    }
    Ok(())
}
