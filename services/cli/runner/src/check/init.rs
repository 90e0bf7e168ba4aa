//! `--init`: writes a clone's first `.github/devart.yml`.

use std::fs::{self, File};
use std::io::Write;
use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result, bail, ensure};
use devart_common::say;
use devart_repository_file::{PATH, RepositoryFile};

use crate::detection::{Files, detect};

/// Returns what the new file does not cover.
pub fn write(clone: &Path) -> Result<Vec<String>> {
    let path = clone.join(PATH);
    if path.symlink_metadata().is_ok() {
        say!("{PATH} already exists, so --init leaves it as it is.");
        return Ok(Vec::new());
    }
    let plan = detect(&Files {
        paths: tracked(clone)?.into_iter().collect(),
        read: &|it| fs::read(clone.join(it)),
    })?;
    let Some(text) = plan.text() else {
        let mut reasons = plan.notes;
        if reasons.is_empty() {
            reasons.push(
                "git tracks no manifest of npm, pnpm, Yarn, uv, pip, Poetry, Go, Cargo, Maven or Gradle".into(),
            );
        }
        bail!(
            "cannot determine how this repository runs its tests, so no file was written:\n  {}\n\
             Write {PATH} yourself; docs/guides/repositories.md has examples",
            reasons.join("\n  ")
        );
    };
    RepositoryFile::parse(text.as_bytes())
        .context("the file that --init would write is invalid")?;
    fs::create_dir_all(path.parent().unwrap_or(clone))
        .and_then(|()| File::create_new(&path)?.write_all(text.as_bytes()))
        .with_context(|| format!("writing {PATH}"))?;
    say!("Wrote {PATH}:\n\n{text}");
    Ok(plan.notes)
}

/// A runner's checkout will not have the other files, such as a lock file that was never committed.
fn tracked(clone: &Path) -> Result<Vec<String>> {
    let mut git = Command::new("git");
    let output = git.current_dir(clone).args(["ls-files", "-z"]).output()?;
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{}", errors.trim_end());
    let paths = output.stdout.split(|it| *it == 0);
    let paths = paths.filter_map(|it| str::from_utf8(it).ok());
    Ok(paths
        .filter(|it| clone.join(it).is_file())
        .map(Into::into)
        .collect())
}
