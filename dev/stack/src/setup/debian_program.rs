//! One program out of a package of Debian's, which would otherwise bring a server that starts with
//! the machine.

use std::path::Path;
use std::process::{Command, Stdio};

use anyhow::{Context, Result, ensure};
use devart_common::random;

use super::packages;
use crate::shell::run_logged;

/// Fetches the package, and puts its program `usr/bin/NAME` where `program` says.
pub fn fetch(package: &str, program: &Path, log: &Path) -> Result<()> {
    let work = std::env::temp_dir().join(format!("devart-{package}-{}", random::word(8)));
    std::fs::create_dir(&work).context("creating a directory for the package")?;
    let fetched = fetch_in(&work, package, program, log);
    let _ = std::fs::remove_dir_all(&work);
    fetched.with_context(|| {
        let program = program.display();
        format!("could not get {program} from Debian's package {package}")
    })
}

fn fetch_in(work: &Path, package: &str, program: &Path, log: &Path) -> Result<()> {
    packages::update_lists(log)?;
    let mut download = Command::new("apt-get");
    // The sandbox user of apt cannot enter a private temporary directory.
    download
        .args(["-q", "-oAPT::Sandbox::User=root", "download", package])
        .current_dir(work);
    run_logged(&mut download, log)?;
    let archive = std::fs::read_dir(work)
        .context("reading the directory")?
        .find_map(|entry| Some(entry.ok()?.path()))
        .context("apt-get downloaded no package")?;
    let name = program
        .file_name()
        .context("the program's path has no file name")?;
    let inside = Path::new("usr/bin").join(name);
    unpack(&archive, &inside, work)?;
    let folder = program
        .parent()
        .context("the program's path has no directory")?;
    std::fs::create_dir_all(folder).context("creating a directory for tools")?;
    let draft = program.with_extension("new");
    std::fs::copy(work.join(inside), &draft).context("copying the program")?;
    std::fs::rename(&draft, program).context("installing the program")
}

/// Only the one file.
fn unpack(archive: &Path, file: &Path, work: &Path) -> Result<()> {
    let mut package = Command::new("dpkg-deb")
        .arg("--fsys-tarfile")
        .arg(archive)
        .stdout(Stdio::piped())
        .spawn()
        .context("starting dpkg-deb")?;
    let contents = package.stdout.take().context("dpkg-deb has no output")?;
    let unpacked = Command::new("tar")
        .arg("-x")
        .arg(Path::new(".").join(file))
        .current_dir(work)
        .stdin(contents)
        .status();
    // It may end by a broken pipe, once tar has what it wants.
    let _ = package.wait();
    ensure!(
        unpacked.context("starting tar")?.success(),
        "the package does not have it"
    );
    Ok(())
}
