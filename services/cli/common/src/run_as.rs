//! Chooses the operating system user for a server, and starts programs as that user.
//!
//! Postgres refuses to run as root. When devart runs as root, each server runs as the user that its
//! Debian package created. Otherwise the servers run as the current user.
//!
//! A server's user can replace any file in its directories with a symlink. Root therefore never
//! reads or writes there itself, but does so as that user, so that a symlink grants no extra
//! access.

use std::fs::{File, OpenOptions};
use std::io::Write;
use std::os::unix::fs::{MetadataExt, OpenOptionsExt, PermissionsExt, fchown};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use anyhow::{Context, Result, bail, ensure};
use nix::unistd::{User, geteuid};

/// The user that a server runs as.
#[derive(Debug, Clone)]
pub enum ServerUser {
    /// The current user, when devart does not run as root.
    Current,
    /// Another account, when devart runs as root.
    Other(User),
}

impl ServerUser {
    /// Returns `account` when running as root, otherwise the current user.
    pub fn for_server(account: &str) -> Result<Self> {
        if !geteuid().is_root() {
            return Ok(Self::Current);
        }
        match User::from_name(account).with_context(|| format!("looking up the user {account}"))? {
            Some(user) => Ok(Self::Other(user)),
            None => bail!(
                "there is no user {account} on this machine; its Debian package creates it: run `devart setup`"
            ),
        }
    }

    /// Returns the owner of `path` when running as root, otherwise the current user.
    pub fn owner_of(path: &Path) -> Result<Self> {
        let owner = path
            .metadata()
            .with_context(|| format!("reading {}", path.display()))?;
        let user = User::from_uid(owner.uid().into()).context("looking up a user")?;
        let other = user.filter(|it| geteuid().is_root() && !it.uid.is_root());
        Ok(other.map_or(Self::Current, Self::Other))
    }

    /// Its home directory, if it has an account.
    pub fn home(&self) -> Option<PathBuf> {
        User::from_uid(self.uid().into()).ok()?.map(|it| it.dir)
    }

    /// A command that runs as this user, in a directory that every user can enter. The environment
    /// is cleared, because this user could otherwise read its secrets in `/proc`.
    pub fn command(&self, program: impl AsRef<std::ffi::OsStr>) -> Command {
        let mut command = Command::new(program);
        command
            .current_dir("/")
            .env_clear()
            .env(
                "PATH",
                "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
            )
            .env("LC_ALL", "C.UTF-8");
        if let Self::Other(user) = self {
            // std also drops root's supplementary groups when it changes the uid.
            command.uid(user.uid.as_raw()).gid(user.gid.as_raw());
        }
        command
    }

    fn uid(&self) -> u32 {
        match self {
            Self::Current => geteuid().as_raw(),
            Self::Other(user) => user.uid.as_raw(),
        }
    }

    /// Whether a running process is this user's.
    pub fn runs(&self, pid: i32) -> bool {
        std::fs::metadata(format!("/proc/{pid}")).is_ok_and(|it| it.uid() == self.uid())
    }

    /// Creates a directory with the given mode, owned by this user. Its parent must be ours or have
    /// the sticky bit, like `/tmp`. An existing directory only changes owner and mode, and is
    /// rejected if it is a link or belongs to a third user.
    pub fn make_dir(&self, path: &Path, mode: u32) -> Result<()> {
        if let Some(parent) = path.parent() {
            std::fs::create_dir_all(parent)
                .with_context(|| format!("creating {}", parent.display()))?;
        }
        match std::fs::create_dir(path) {
            Err(error) if error.kind() != std::io::ErrorKind::AlreadyExists => {
                Err(error).with_context(|| format!("creating {}", path.display()))?;
            }
            _ => {}
        }
        let dir = open_dir(path)?;
        let owner = dir
            .metadata()
            .with_context(|| format!("reading {}", path.display()))?
            .uid();
        ensure!(
            [geteuid().as_raw(), self.uid()].contains(&owner),
            "{} belongs to another user (uid {owner}); remove it, or have that user remove it",
            path.display()
        );
        if let Self::Other(user) = self {
            fchown(&dir, Some(user.uid.as_raw()), Some(user.gid.as_raw())).with_context(|| {
                format!("changing the owner of {} to {}", path.display(), user.name)
            })?;
        }
        dir.set_permissions(std::fs::Permissions::from_mode(mode))
            .with_context(|| format!("setting the mode of {}", path.display()))
    }

    /// Creates private directories inside a directory that this user owns.
    pub fn make_dirs_inside(&self, dir: &Path, names: &[&str]) -> Result<()> {
        const SCRIPT: &str = r#"cd -- "$1" && shift && mkdir -p -- "$@" && chmod 700 -- "$@""#;
        let output = self
            .script(SCRIPT, dir)
            .args(names)
            .stdin(Stdio::null())
            .output()
            .context("starting /bin/sh")?;
        judge(&output).with_context(|| format!("creating directories in {}", dir.display()))
    }

    /// Atomically writes a private file in a directory that this user owns.
    pub fn write(&self, path: &Path, text: &str) -> Result<()> {
        const SCRIPT: &str = r#"rm -f -- "$1.new" && cat > "$1.new" && mv -fT -- "$1.new" "$1""#;
        let what = || format!("writing {}", path.display());
        let mut child = self
            .script(SCRIPT, path)
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::piped())
            .spawn()
            .context("starting /bin/sh")?;
        let mut input = child.stdin.take().context("no standard input")?;
        let sent = input.write_all(text.as_bytes());
        drop(input);
        let output = child.wait_with_output().with_context(what)?;
        judge(&output).with_context(what)?;
        sent.with_context(what)
    }

    /// Reads a file with this user's permissions.
    pub fn read(&self, path: &Path) -> Result<String> {
        // The directory's owner could have put a FIFO there, which would block the read forever.
        run(&mut self.script("test -f \"$1\" && exec cat -- \"$1\"", path))
    }

    /// A shell script that takes `path` as its first argument and runs with a private umask.
    fn script(&self, script: &str, path: &Path) -> Command {
        let mut command = self.command("/bin/sh");
        command
            .arg("-c")
            .arg(format!("umask 077 && {script}"))
            .arg("sh")
            .arg(path);
        command
    }

    /// Whether this user can enter `path`. Tested as that user, so that every parent directory and
    /// ACL is taken into account.
    pub fn can_enter(&self, path: &Path) -> bool {
        self.command("/usr/bin/test")
            .arg("-x")
            .arg(path)
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .status()
            .is_ok_and(|status| status.success())
    }
}

/// Opens a directory without following a symlink.
fn open_dir(path: &Path) -> Result<File> {
    OpenOptions::new()
        .read(true)
        .custom_flags(libc::O_DIRECTORY | libc::O_NOFOLLOW)
        .open(path)
        .with_context(|| {
            format!(
                "{} must be a directory, not a link or a file",
                path.display()
            )
        })
}

fn judge(output: &Output) -> Result<()> {
    if output.status.success() {
        return Ok(());
    }
    let said = String::from_utf8_lossy(&output.stderr);
    bail!("{} ({})", said.trim(), output.status)
}

/// Runs a command and returns its output. On failure, the error includes its stderr.
pub fn run(command: &mut Command) -> Result<String> {
    let name = command.get_program().to_string_lossy().into_owned();
    let output = command
        .stdin(Stdio::null())
        .output()
        .with_context(|| format!("starting {name}"))?;
    if output.status.success() {
        return Ok(String::from_utf8_lossy(&output.stdout).into_owned());
    }
    let said = String::from_utf8_lossy(&output.stderr);
    bail!("{name} failed ({}): {}", output.status, said.trim())
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::path::PathBuf;

    use crate::random;

    #[test]
    fn a_failing_command_reports_what_it_wrote() {
        let error =
            run(Command::new("sh").args(["-c", "echo no luck >&2; exit 3"])).expect_err("it fails");
        assert!(error.to_string().contains("no luck"), "{error}");
    }

    #[test]
    fn a_command_of_the_current_user_runs_in_the_root_directory() {
        let output = run(&mut ServerUser::Current.command("pwd")).expect("pwd runs");
        assert_eq!(output.trim(), "/");
    }

    #[test]
    fn written_file_round_trips_and_is_private() {
        let dir = temporary();
        ServerUser::Current.make_dir(&dir, 0o755).expect("made");
        let file = dir.join("it's a file");
        let text = "one\n".repeat(50_000);
        for text in ["", &text] {
            ServerUser::Current.write(&file, text).expect("written");
            assert_eq!(ServerUser::Current.read(&file).expect("read"), text);
        }
        let mode = std::fs::metadata(&file).expect("it is there").mode();
        assert_eq!(mode & 0o777, 0o600);
        std::fs::remove_dir_all(dir).expect("removed");
    }

    #[test]
    fn make_dir_refuses_a_symlink() {
        let (dir, link) = (temporary(), temporary());
        std::fs::create_dir(&dir).expect("made");
        std::os::unix::fs::symlink(&dir, &link).expect("linked");
        let error = ServerUser::Current
            .make_dir(&link, 0o700)
            .expect_err("refused");
        assert!(error.to_string().contains("not a link"), "{error:#}");
        let mode = std::fs::metadata(&dir).expect("it is there").mode();
        assert_ne!(mode & 0o777, 0o700);
        std::fs::remove_file(link).expect("removed");
        std::fs::remove_dir(dir).expect("removed");
    }

    #[test]
    fn reading_a_fifo_fails_without_blocking() {
        let pipe = temporary();
        run(Command::new("mkfifo").arg(&pipe)).expect("made");
        ServerUser::Current.read(&pipe).expect_err("refused");
        std::fs::remove_file(pipe).expect("removed");
    }

    #[test]
    fn a_servers_user_does_not_learn_our_environment() {
        let output = run(&mut ServerUser::Current.command("env")).expect("env runs");
        let names: Vec<&str> = output
            .lines()
            .filter_map(|it| it.split('=').next())
            .collect();
        assert!(
            names
                .iter()
                .all(|name| ["PATH", "LC_ALL", "PWD"].contains(name)),
            "{names:?}"
        );
    }

    fn temporary() -> PathBuf {
        std::env::temp_dir().join(format!("devart-run-as-{}", random::word(8)))
    }
}
