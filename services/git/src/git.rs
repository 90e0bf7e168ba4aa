//! Runs the `git` program without a prompt, without devart's variables, and for a limited time.

use std::ffi::OsStr;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use devart_changes::refusal::Refusal;
use rustix::process::{Pid, Signal, kill_process_group};
use tokio::io::AsyncWriteExt;
use tokio::process::{Child, Command};

/// What git and ssh need to find their own settings and credentials.
const INHERITED: [&str; 15] = [
    "PATH",
    "HOME",
    "USER",
    "XDG_CONFIG_HOME",
    "XDG_RUNTIME_DIR",
    "DBUS_SESSION_BUS_ADDRESS",
    "SSH_AUTH_SOCK",
    "SSL_CERT_FILE",
    "GIT_CONFIG_GLOBAL",
    "GIT_SSH_COMMAND",
    "GIT_SSL_CAINFO",
    "https_proxy",
    "HTTPS_PROXY",
    "no_proxy",
    "NO_PROXY",
];

/// A redirect could leave the listed hosts. A mirror keeps the commits of deleted branches.
const SETTINGS: [&str; 6] = [
    "core.hooksPath=/dev/null",
    "core.fsmonitor=false",
    "http.followRedirects=false",
    "gc.auto=0",
    "maintenance.auto=false",
    "transfer.bundleURI=false",
];

const LOCAL_TIMEOUT: Duration = Duration::from_mins(5);
const LONGEST_ERROR: usize = 600;

pub struct Git {
    command: Command,
    input: Vec<u8>,
    timeout: Duration,
}

pub struct Output {
    pub code: Option<i32>,
    pub stdout: Vec<u8>,
    pub stderr: String,
}

/// Ends git with its helpers when it is dropped. On SIGTERM, git removes its lock files.
pub struct Running(pub Child);

impl Drop for Running {
    fn drop(&mut self) {
        if let Some(group) = self.0.id().and_then(|it| Pid::from_raw(it.cast_signed())) {
            let _gone = kill_process_group(group, Signal::TERM);
        }
    }
}

impl Git {
    /// A command on the repository whose git directory this is. It can reach no other.
    pub fn on(directory: &Path) -> Self {
        Self::bare().env("GIT_DIR", directory)
    }

    pub fn bare() -> Self {
        let mut command = Command::new("git");
        let inherited = std::env::vars_os().filter(|it| INHERITED.iter().any(|name| it.0 == *name));
        command
            .env_clear()
            .envs(inherited)
            .current_dir("/")
            .process_group(0)
            .envs([
                ("LC_ALL", "C"),
                ("GIT_TERMINAL_PROMPT", "0"),
                ("GIT_ASKPASS", ""),
                ("GCM_INTERACTIVE", "never"),
                ("GIT_ALLOW_PROTOCOL", "none"),
                ("GIT_NO_REPLACE_OBJECTS", "1"),
                ("GIT_LITERAL_PATHSPECS", "1"),
                ("SSH_ASKPASS", "/bin/false"),
                ("SSH_ASKPASS_REQUIRE", "force"),
            ]);
        command.args(SETTINGS.iter().flat_map(|it| ["-c", it]));
        Self {
            command,
            input: Vec::new(),
            timeout: LOCAL_TIMEOUT,
        }
    }

    pub fn args<S: AsRef<OsStr>>(mut self, arguments: impl IntoIterator<Item = S>) -> Self {
        self.command.args(arguments);
        self
    }

    pub fn env(mut self, name: &str, value: impl AsRef<OsStr>) -> Self {
        self.command.env(name, value);
        self
    }

    pub fn input(self, input: impl Into<Vec<u8>>) -> Self {
        let input = input.into();
        Self { input, ..self }
    }

    pub fn within(self, timeout: Duration) -> Self {
        Self { timeout, ..self }
    }

    /// The caller reads its output.
    pub fn start(mut self, errors: Stdio) -> Result<Running, Refusal> {
        let command = self.command.stdin(Stdio::piped()).stdout(Stdio::piped());
        let started = command.stderr(errors).spawn();
        let mut child = started
            .map_err(|it| Refusal::invalid(format!("The git bridge cannot start git: {it}")))?;
        if let Some(mut stdin) = child.stdin.take() {
            // git may exit before it has read everything, and its status says why.
            tokio::spawn(async move { drop(stdin.write_all(&self.input).await) });
        }
        Ok(Running(child))
    }

    /// Succeeds with any exit code.
    pub async fn output(self) -> Result<Output, Refusal> {
        let timeout = self.timeout;
        let mut running = self.start(Stdio::piped())?;
        let (stdout, stderr) = (running.0.stdout.take(), running.0.stderr.take());
        let all = async { tokio::try_join!(running.0.wait(), read_all(stdout), read_all(stderr)) };
        let ended = tokio::time::timeout(timeout, all).await;
        let outcome = if ended.is_ok() { "ended" } else { "timed_out" };
        metrics::counter!("devart_git_commands_total", "outcome" => outcome).increment(1);
        let late = |_| {
            Refusal::temporary(format!(
                "git got no response within {} seconds.",
                timeout.as_secs()
            ))
        };
        let (status, stdout, stderr) = ended
            .map_err(late)?
            .map_err(|it| Refusal::temporary(it.to_string()))?;
        Ok(Output {
            code: status.code(),
            stdout,
            stderr: without_credentials(&String::from_utf8_lossy(&stderr)),
        })
    }

    pub async fn bytes(self) -> Result<Vec<u8>, Refusal> {
        let output = self.output().await?;
        match output.code {
            Some(0) => Ok(output.stdout),
            _ => Err(Refusal::temporary(output.cause())),
        }
    }

    pub async fn text(self) -> Result<String, Refusal> {
        Ok(String::from_utf8_lossy(&self.bytes().await?)
            .trim_end()
            .to_owned())
    }

    /// For a command whose exit code is its answer.
    pub async fn passes(self) -> Result<bool, Refusal> {
        Ok(self.output().await?.code == Some(0))
    }
}

impl Output {
    /// git's error on one line.
    pub fn cause(&self) -> String {
        let words = Vec::from_iter(self.stderr.split_whitespace()).join(" ");
        format!("git: {words:.LONGEST_ERROR$}")
    }
}

async fn read_all(pipe: Option<impl tokio::io::AsyncRead + Unpin>) -> std::io::Result<Vec<u8>> {
    let mut all = Vec::new();
    if let Some(mut pipe) = pipe {
        tokio::io::copy(&mut pipe, &mut all).await?;
    }
    Ok(all)
}

/// An operator's `insteadOf` can put a password into a URL that git prints.
fn without_credentials(text: &str) -> String {
    let mut parts = text.split("://");
    let mut plain = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let authority = part
            .split(|it: char| it == '/' || it.is_whitespace())
            .next();
        let start = authority
            .and_then(|it| it.rfind('@'))
            .map_or(0, |at| at + 1);
        plain += "://";
        plain += &part[start..];
    }
    plain.replace(|it: char| it.is_control() && it != '\n', " ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_keeps_its_url_but_not_the_password() {
        assert_eq!(
            without_credentials("unable to access 'https://ada:p@ss@host/a@b': 403\x1b"),
            "unable to access 'https://host/a@b': 403 "
        );
    }
}
