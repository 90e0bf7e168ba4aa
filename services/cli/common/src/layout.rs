//! The file locations of an installation.
//!
//! Paths under the clone's `.devart` are private to devart. Files that the servers use are under
//! `.devart/state`. That is a link to `/var/lib/devart/...` if the servers' users cannot enter the
//! clone, for example in root's home directory.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};
use sha2::{Digest, Sha256};

use crate::archive::{self, Archive};
use crate::dotenv;
use crate::random;
use crate::run_as::ServerUser;
use crate::{ownership, sourced};

/// The longest directory path that still fits a Postgres Unix socket (107 bytes including
/// `/.s.PGSQL.65535.lock`).
const LONGEST_SOCKET_DIR: usize = 80;

/// The parent of the state directory when the servers' users cannot access the clone.
pub const OUTSIDE: &str = "/var/lib/devart";

/// The text before and after the clone's path in the README of an external state directory.
const NOTE: (&str, &str) = ("State of the devart clone in ", ".\n");

/// The directories of one installation.
#[derive(Debug, Clone)]
pub struct Layout {
    /// The clone, or the folder of the embedded installation.
    pub repo: PathBuf,
}

impl Layout {
    /// The clone named by `DEVART_ROOT`, or else the clone that contains the current directory, or
    /// else the one that this shell has activated. For the programs of an archive, it is `devart`
    /// in the user's data folder.
    pub fn find() -> Result<Self> {
        if let Some(root) = std::env::var_os("DEVART_ROOT") {
            return Ok(Self {
                repo: std::fs::canonicalize(&root)
                    .with_context(|| format!("DEVART_ROOT is {}", root.display()))?,
            });
        }
        if archive::find().is_some() {
            let repo = user_dir("XDG_DATA_HOME", ".local/share")?;
            return Ok(Self { repo });
        }
        let here = std::env::current_dir().context("reading the current directory")?;
        let activated = std::env::var_os(sourced::INSTALLATION).map(PathBuf::from);
        let repo = here
            .ancestors()
            .chain(activated.as_deref())
            .find(|dir| dir.join("pg_devart/Cargo.toml").exists())
            .context("not inside a devart clone; change to one, or set DEVART_ROOT=/path")?;
        Ok(Self {
            repo: repo.to_owned(),
        })
    }

    /// The archive whose programs run this installation, unless it is a clone's.
    pub fn embedded(&self) -> Option<&'static Archive> {
        archive::find().filter(|_| !self.repo.join("pg_devart/Cargo.toml").exists())
    }

    /// The folders that the user has allowed the git bridge through `devart assign`.
    pub fn git_folders_file(&self) -> PathBuf {
        self.resolved_state().join("git-folders")
    }

    /// `.devart` in the clone.
    pub fn home(&self) -> PathBuf {
        self.repo.join(".devart")
    }

    /// Addresses and secrets, to be sourced by a shell.
    pub fn env_file(&self) -> PathBuf {
        self.home().join("env")
    }

    /// The recorded ports.
    pub fn ports_file(&self) -> PathBuf {
        self.home().join("ports")
    }

    /// The log of one part.
    pub fn log_file(&self, name: &str) -> PathBuf {
        self.log_dir().join(format!("{name}.log"))
    }

    /// Logs of the servers and of the set-up.
    pub fn log_dir(&self) -> PathBuf {
        self.home().join("log")
    }

    /// Pid files and locks.
    pub fn run_dir(&self) -> PathBuf {
        self.home().join("run")
    }

    /// The Python environment that agents run in.
    pub fn venv(&self) -> PathBuf {
        self.home().join("venv")
    }

    /// A link to the directory with Node.js and npm.
    pub fn node_dir(&self) -> PathBuf {
        self.home().join("node")
    }

    /// The directory that the servers read and write.
    pub fn state_dir(&self) -> PathBuf {
        self.home().join("state")
    }

    /// The directory of the Postgres cluster.
    pub fn postgres_dir(&self) -> PathBuf {
        self.resolved_state().join("postgres")
    }

    /// The directory of the RabbitMQ node.
    pub fn rabbitmq_dir(&self) -> PathBuf {
        self.resolved_state().join("rabbitmq")
    }

    /// Our own programs, readable by every server user.
    pub fn bin_dir(&self) -> PathBuf {
        self.resolved_state().join("bin")
    }

    /// A directory for Postgres' Unix socket, short enough for one.
    pub fn socket_dir(&self) -> PathBuf {
        let dir = self.postgres_dir();
        if dir.as_os_str().len() <= LONGEST_SOCKET_DIR {
            return dir;
        }
        std::env::temp_dir().join(format!("devart-{}", self.id()))
    }

    /// The state directory with links resolved, because the servers may have no access to the link.
    pub fn resolved_state(&self) -> PathBuf {
        std::fs::canonicalize(self.state_dir()).unwrap_or_else(|_| self.state_dir())
    }

    /// Returns the other clone if `.devart/state` links to its state, as it does in a copied clone.
    pub fn state_of_another(&self) -> Option<PathBuf> {
        let owner = self.state_owner()?;
        let leads_there = |clone: &Path| {
            let theirs = std::fs::canonicalize(clone.join(".devart/state"));
            theirs.is_ok_and(|it| it == self.resolved_state())
        };
        (!ownership::is_same(&owner, &self.repo) && leads_there(&owner)).then_some(owner)
    }

    /// The clone named in the README of an external state directory.
    fn state_owner(&self) -> Option<PathBuf> {
        if !self.state_dir().is_symlink() {
            return None;
        }
        let note = std::fs::read_to_string(self.resolved_state().join("README")).ok()?;
        let owner = note.strip_prefix(NOTE.0)?.strip_suffix(NOTE.1)?;
        Some(owner.into())
    }

    /// A short name for this clone, different for each path.
    pub fn id(&self) -> String {
        hex::encode(&Sha256::digest(self.repo.as_os_str().as_encoded_bytes())[..6])
    }

    /// The user's settings in the clone's `.env`. Empty values are ignored.
    pub fn env_overrides(&self) -> Result<BTreeMap<String, String>> {
        let mut values = dotenv::read(&self.repo.join(".env"))?;
        values.retain(|_, value| !value.is_empty());
        Ok(values)
    }

    /// The user's settings: the clone's `.env`, overridden by the environment.
    pub fn settings(&self) -> Result<BTreeMap<String, String>> {
        let mut settings = self.env_overrides()?;
        let environment = environment()
            .into_iter()
            .filter(|(_, value)| !value.is_empty());
        settings.extend(sourced::chosen(environment.collect()));
        Ok(settings)
    }

    /// A variable that the user set in the environment. One that came from a sourced `.devart/env`
    /// does not count.
    pub fn explicit(&self, name: &str) -> Option<String> {
        let mut chosen = sourced::chosen(environment());
        chosen.remove(name).filter(|value| !value.is_empty())
    }

    /// The other clone whose `.devart/env` this process has in its environment.
    pub fn sourced_from(&self) -> Option<PathBuf> {
        sourced::other(&environment(), &self.repo)
    }

    /// Creates `.devart` with its private directories.
    pub fn create(&self) -> Result<()> {
        make_dir(&self.home(), 0o755)?;
        make_dir(&self.log_dir(), 0o700)?;
        make_dir(&self.run_dir(), 0o700)
    }

    /// Creates the state directory where the servers can reach it. The packages must be installed
    /// first, because they create the servers' users.
    pub fn create_state(&self) -> Result<()> {
        self.refuse_state_of_another()?;
        let state = self.state_dir();
        if !state.exists() {
            // A dangling link would make creating the directory fail.
            let _ = std::fs::remove_file(&state);
            make_dir(&state, 0o755)?;
        }
        let users = [
            ServerUser::for_server("postgres")?,
            ServerUser::for_server("rabbitmq")?,
        ];
        if !users
            .iter()
            .all(|user| user.can_enter(&self.resolved_state()))
        {
            self.move_state_outside()?;
        }
        if self.state_owner().is_some_and(|it| it != self.repo) {
            // The clone was moved.
            self.note_owner(&self.resolved_state())?;
        }
        make_dir(&self.bin_dir(), 0o755)?;
        self.link_bin_dir()?;
        let socket_dir = self.socket_dir();
        if socket_dir != self.postgres_dir() {
            users[0].make_dir(&socket_dir, 0o700)?;
        }
        Ok(())
    }

    /// Fails in a copied clone, which must not operate the original's servers.
    pub fn refuse_state_of_another(&self) -> Result<()> {
        if let Some(owner) = self.state_of_another() {
            bail!(
                "{} is the state of the clone in {}, of which this one is a copy; remove {} here, \
                 then run this again",
                self.state_dir().display(),
                owner.display(),
                self.home().display()
            );
        }
        Ok(())
    }

    /// Links `.devart/bin`, so that users need not know where the state is.
    fn link_bin_dir(&self) -> Result<()> {
        let shortcut = self.home().join("bin");
        if shortcut.exists() {
            return Ok(());
        }
        let _ = std::fs::remove_file(&shortcut);
        symlink("state/bin", shortcut).context("linking .devart/bin")
    }

    fn move_state_outside(&self) -> Result<()> {
        let mut outside = PathBuf::from(OUTSIDE).join(self.id());
        if outside.exists() {
            // An earlier clone at the same path left this directory. It may hold data, and its
            // passwords are lost, so use a new one.
            outside = PathBuf::from(OUTSIDE).join(format!("{}-{}", self.id(), random::word(6)));
        }
        make_dir(Path::new(OUTSIDE), 0o755)?;
        make_dir(&outside, 0o755)?;
        self.note_owner(&outside)?;
        std::fs::remove_dir(self.state_dir())
            .with_context(|| format!("{} is not empty", self.state_dir().display()))?;
        symlink(&outside, self.state_dir()).context("linking .devart/state")
    }

    fn note_owner(&self, state: &Path) -> Result<()> {
        let note = format!("{}{}{}", NOTE.0, self.repo.display(), NOTE.1);
        std::fs::write(state.join("README"), note).context("recording the state directory's clone")
    }
}

/// The environment variables that are valid UTF-8. The others cannot be devart settings.
fn environment() -> BTreeMap<String, String> {
    let text = |(name, value): (OsString, OsString)| {
        Some((name.into_string().ok()?, value.into_string().ok()?))
    };
    std::env::vars_os().filter_map(text).collect()
}

fn make_dir(path: &Path, mode: u32) -> Result<()> {
    std::fs::create_dir_all(path).with_context(|| format!("creating {}", path.display()))?;
    std::fs::set_permissions(path, std::fs::Permissions::from_mode(mode))
        .with_context(|| format!("setting the mode of {}", path.display()))
}

/// Build output and tools, shared by all clones of one user.
pub fn cache_dir() -> Result<PathBuf> {
    user_dir("XDG_CACHE_HOME", ".cache")
}

fn user_dir(variable: &str, default: &str) -> Result<PathBuf> {
    let base = match std::env::var_os(variable).filter(|value| !value.is_empty()) {
        Some(dir) => PathBuf::from(dir),
        None => PathBuf::from(std::env::var_os("HOME").context("HOME is not set")?).join(default),
    };
    Ok(base.join("devart"))
}

/// Cargo's target directory.
pub fn target_dir() -> Result<PathBuf> {
    match std::env::var_os("CARGO_TARGET_DIR").filter(|value| !value.is_empty()) {
        Some(dir) => Ok(PathBuf::from(dir)),
        None => Ok(cache_dir()?.join("target")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_deep_clone_gets_a_short_socket_directory() {
        let layout = Layout {
            repo: PathBuf::from(format!("/{}", "deep/".repeat(30))),
        };
        assert!(layout.socket_dir().as_os_str().len() <= LONGEST_SOCKET_DIR);
    }

    #[test]
    fn clones_at_different_paths_have_different_ids() {
        let id = |path: &str| Layout { repo: path.into() }.id();
        assert_ne!(id("/a"), id("/b"));
    }
}
