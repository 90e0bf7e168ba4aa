//! The sandbox of `devart agent run`: one command, which works on folders of this machine.
//!
//! It has no memory limit per process, because coding agents reserve far more than they use.

mod network;
mod owner;
mod variables;
mod view;

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{fs, io};

use anyhow::{Context, Result};
use devart_kit::sandbox::Egress;
use nix::unistd::geteuid;

use crate::bubblewrap::{self, ALWAYS, NOBODY, SHARED_MEMORY, own_memory};
use crate::discovery::Discovery;
use crate::image::Image;
use crate::inside::etc;
use crate::memory;
pub(crate) use network::Network;
pub(crate) use owner::{share_folders, share_output};
pub use variables::Variables;
pub use view::View;

/// Where the calling program is mounted.
const SUPERVISOR: &str = "/devart/supervisor";

/// What a command can see and reach.
pub struct Confinement {
    /// What it can read, besides the system's programs.
    pub view: View,
    /// Folders that it can change, at the same paths. They are created if necessary.
    pub writable: Vec<PathBuf>,
    /// Some of those folders, each with a second path in the sandbox.
    pub aliases: Vec<(PathBuf, PathBuf)>,
    pub variables: Variables,
    /// Up to three hosts with their ports, which it can reach wherever they are.
    pub services: Vec<(String, u16)>,
    pub egress: Egress,
    /// With this, it can also reach every public host.
    pub discovery: Option<Discovery>,
}

/// A bubblewrap option, a path on this machine, and a path in the sandbox.
type Mount = (&'static str, PathBuf, PathBuf);

impl Confinement {
    /// Prepares the folders, and returns the command that runs this program in the sandbox.
    pub(crate) fn prepare(mut self) -> Result<Command> {
        let mut mounts = self.mounts()?;
        let mut command = bubblewrap::program();
        if geteuid().is_root() {
            become_nobody(&mut command, &mut mounts);
        }
        let system = Image::Host.arguments()?;
        let system = system.chunks(3).filter(|it| it[2] != "/etc/passwd");
        command
            .args(ALWAYS)
            .arg("--as-pid-1")
            .args(system.flatten())
            .args(own_memory("/dev/shm", SHARED_MEMORY))
            .args(own_memory("/tmp", memory::most_for_files()));
        for file in [etc::HOSTS, etc::GIT_IDENTITY, etc::USERS] {
            if !self.view.mounts(&Path::new("/etc").join(file.0)) {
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
            mounts.push(("--bind", folder.clone(), folder));
        }
        for (folder, alias) in &self.aliases {
            mounts.push(("--bind", folder.canonicalize()?, alias.clone()));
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
