//! Which archive has last run the data. A newer one first copies the data, and an older one refuses it.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};
use devart_common::archive::Archive;
use devart_common::layout::Layout;
use devart_common::run_as;
use semver::Version;

use super::postgres;

const OWN: &str = env!("CARGO_PKG_VERSION");

fn version_file(layout: &Layout) -> PathBuf {
    layout.state_dir().join("version")
}

pub fn stamp_file(layout: &Layout) -> PathBuf {
    layout.state_dir().join("programs")
}

fn read(path: &Path) -> Option<String> {
    Some(std::fs::read_to_string(path).ok()?.trim().to_owned())
}

fn write(path: &Path, text: &str) -> Result<()> {
    let draft = path.with_extension("new");
    let written =
        std::fs::write(&draft, text).and_then(|()| std::fs::File::open(&draft)?.sync_all());
    let written = written.and_then(|()| std::fs::rename(draft, path));
    written.with_context(|| format!("writing {}", path.display()))
}

/// Fails, with nothing stopped or changed, if this archive cannot open the data.
pub fn refuse_older(layout: &Layout, archive: &Archive) -> Result<()> {
    let folder = layout.repo.display();
    if let Some(last) = read(&version_file(layout)) {
        ensure!(
            Version::parse(&last)? <= Version::parse(OWN)?,
            "the data in {folder} belongs to devart {last}, and this is {OWN}. Use the newer archive"
        );
    }
    let major = read(&postgres::data(layout).join("PG_VERSION"));
    ensure!(
        major.is_none_or(|it| it == archive.major),
        "the data in {folder} belongs to another major version of PostgreSQL. Run `devart backup` \
         with the earlier archive, move that folder away, and run `devart up` and `devart restore`"
    );
    Ok(())
}

/// Copies the stopped cluster if an earlier version has run it, and then claims it for this one.
pub fn prepare(layout: &Layout) -> Result<()> {
    let last = read(&version_file(layout));
    if let Some(last) = last.filter(|it| it != OWN && postgres::data(layout).exists()) {
        let backups = layout.repo.join("backups");
        let (draft, backup) = (backups.join("draft"), backups.join(&last));
        let _ = std::fs::remove_dir_all(&draft);
        std::fs::create_dir_all(&draft)?;
        let mut copy = Command::new("cp");
        copy.args(["-a", "--reflink=auto", "--"])
            .args([layout.postgres_dir(), version_file(layout)]);
        let copied = run_as::run(copy.arg(&draft))
            .and_then(|_| run_as::run(Command::new("sync").arg("-f").arg(&draft)));
        copied.context("nothing was migrated, because the backup failed")?;
        let _ = std::fs::remove_dir_all(&backup);
        std::fs::rename(&draft, &backup)?;
        warn!(
            "Upgrading from {last}. Its data was copied to {}.",
            backup.display()
        );
    }
    write(&version_file(layout), OWN)
}

/// Whether these very programs have migrated the database.
pub fn is_current(layout: &Layout, archive: &Archive) -> Result<bool> {
    let is_own = read(&version_file(layout)).is_some_and(|it| it == OWN);
    Ok(is_own
        && postgres::data(layout).exists()
        && read(&stamp_file(layout)) == Some(stamp(archive)?))
}

pub fn remember(layout: &Layout, archive: &Archive) -> Result<()> {
    write(&stamp_file(layout), &stamp(archive)?)
}

fn stamp(archive: &Archive) -> Result<String> {
    let modified = archive.bin.join("devart").metadata()?.modified()?;
    Ok(format!("{} {modified:?}", archive.bin.display()))
}
