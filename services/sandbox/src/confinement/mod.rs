//! The sandbox of `devart agent run`: one command, which works on folders of this machine.
//!
//! It has no memory limit per process, because coding agents reserve far more than they use.

mod network;
mod view;

use std::ffi::OsString;
use std::os::unix::fs::{MetadataExt, fchown, lchown};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{fs, io};

use anyhow::{Context, Result};
use devart_kit::sandbox::Egress;
use nix::unistd::geteuid;
use tokio::process::Child;

use crate::bubblewrap::{self, ALWAYS, NOBODY, SHARED_MEMORY, own_memory};
use crate::image::Image;
use crate::inside::etc;
use crate::{memory, proxy};
pub(crate) use network::Network;
pub use view::View;

/// Where the calling program is mounted.
const SUPERVISOR: &str = "/devart/supervisor";

/// What a command can see and reach.
pub struct Confinement {
    /// What it can read, besides the system's programs.
    pub view: View,
    /// Folders that it can change, at the same paths. They are created if necessary.
    pub writable: Vec<PathBuf>,
    /// One of those folders.
    pub home: PathBuf,
    /// Up to three hosts with their ports, which it can reach wherever they are.
    pub services: Vec<(String, u16)>,
    pub egress: Egress,
}

/// A bubblewrap option, a path on this machine, and a path in the sandbox.
type Mount = (&'static str, PathBuf, PathBuf);

impl Confinement {
    /// The variables that replace the command's own.
    pub(crate) fn environment(&self) -> Vec<(OsString, OsString)> {
        let user = ["USER", "LOGNAME"].map(|name| (name, "nobody".to_owned()));
        let node = ("NODE_USE_ENV_PROXY", "1".to_owned());
        let texts = proxy::environment().chain(user).chain([node]);
        let texts = texts.map(|(name, value)| (name.into(), value.into()));
        let home = ("HOME".into(), self.home.clone().into());
        texts.chain([home]).collect()
    }

    /// Prepares the folders, and returns the command that runs this program in the sandbox.
    pub(crate) fn prepare(mut self) -> Result<Command> {
        let mut mounts = self.mounts()?;
        let mut command = bubblewrap::program();
        if geteuid().is_root() {
            become_nobody(&mut command, &mut mounts);
        }
        command
            .args(ALWAYS)
            .arg("--as-pid-1")
            .args(Image::Host.arguments()?)
            .args(own_memory("/dev/shm", SHARED_MEMORY))
            .args(own_memory("/tmp", memory::most_for_files()));
        for file in [etc::HOSTS, etc::GIT_IDENTITY] {
            if !self.view.shows(&Path::new("/etc").join(file.0)) {
                command.args(etc::link(file));
            }
        }
        for (link, target) in self.view.links() {
            command.arg("--symlink").args([target, link]);
        }
        for (option, from, to) in mounts {
            command.arg(option).args([from, to]);
        }
        command.args([
            "--remount-ro",
            "/dev",
            "--remount-ro",
            "/",
            "--",
            SUPERVISOR,
        ]);
        Ok(command)
    }

    fn mounts(&mut self) -> Result<Vec<Mount>> {
        let mut mounts = vec![("--ro-bind", own_path()?, SUPERVISOR.into())];
        let shown = self.view.paths().filter(|it| it.exists());
        mounts.extend(shown.map(|it| ("--ro-bind", it.clone(), it.clone())));
        for folder in &self.writable {
            let preparing = || format!("preparing {} for the sandbox", folder.display());
            fs::create_dir_all(folder).with_context(preparing)?;
            let folder = self.view.resolve(folder).with_context(preparing)?;
            if geteuid().is_root() {
                give_to_nobody(&folder).with_context(preparing)?;
            }
            mounts.push(("--bind", folder.clone(), folder));
        }
        Ok(mounts)
    }
}

/// This program, or the one that an upgrade has replaced it with.
fn own_path() -> io::Result<PathBuf> {
    let path = std::env::current_exe()?;
    let replaced = path.to_str().and_then(|it| it.strip_suffix(" (deleted)"));
    Ok(replaced.map_or_else(|| path.clone(), PathBuf::from))
}

/// Even without capabilities, root could change devices and kernel settings. But `nobody` cannot
/// mount from root's private folders, so an outer bubblewrap first puts the mounts within reach.
fn become_nobody(command: &mut Command, mounts: &mut [Mount]) {
    command.args(["--dev-bind", "/", "/", "--tmpfs", "/run"]);
    for (number, (option, from, _)) in mounts.iter_mut().enumerate() {
        let reachable = PathBuf::from(format!("/run/{number}"));
        command.arg(*option).args([from, &reachable]);
        *from = reachable;
    }
    let id = NOBODY.to_string();
    command.args(["--", "setpriv", "--reuid", &id, "--regid", &id]);
    command.args(["--clear-groups", "--inh-caps=-all", "bwrap"]);
}

/// Changes the owner of a folder and its contents, without following links.
fn give_to_nobody(folder: &Path) -> io::Result<()> {
    let mut left = vec![folder.to_owned()];
    while let Some(path) = left.pop() {
        let metadata = path.symlink_metadata()?;
        if metadata.uid() != NOBODY {
            lchown(&path, Some(NOBODY), Some(NOBODY))?;
        }
        if metadata.is_dir() {
            for entry in fs::read_dir(path)? {
                left.push(entry?.path());
            }
        }
    }
    Ok(())
}

/// Lets the command open `/dev/stdout` and `/dev/stderr`, which only a pipe's owner may.
pub(crate) fn share_outputs(child: &Child) -> io::Result<()> {
    if let (Some(stdout), Some(stderr)) = (&child.stdout, &child.stderr)
        && geteuid().is_root()
    {
        fchown(stdout, Some(NOBODY), None)?;
        fchown(stderr, Some(NOBODY), None)?;
    }
    Ok(())
}
