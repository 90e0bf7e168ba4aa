//! The trait that a sandbox runner implements.

use std::io::{self, Cursor};
use std::time::Duration;

use axum::body::Bytes;
use futures::future::BoxFuture;
use futures::stream::BoxStream;
use secrecy::SecretString;
use tokio::io::{AsyncRead, AsyncWrite};
use uuid::Uuid;

use super::{Command, Desired, Observed};

/// Creates and manages sandboxes. Any call may be repeated, including after a crash of this
/// process.
pub trait Runner: Send + Sync + 'static {
    /// The runner's name in the database.
    const NAME: &'static str;

    /// A user-facing reason why no sandbox can be created at the moment, or `None`.
    fn trouble(&self) -> impl Future<Output = Option<String>> + Send;

    /// A user-facing description of the isolation that the runner does and does not enforce.
    fn enforced(&self) -> String;

    /// Lists all existing sandboxes, including suspended ones and those that ended but were not
    /// removed.
    fn observe(&self) -> impl Future<Output = Result<Vec<Observed>, RunnerError>> + Send;

    /// Looks up a sandbox that [`observe`](Self::observe) did not list, before it is reported as
    /// missing. A runner that observes from a cache must query the source here.
    fn look(
        &self,
        _id: Uuid,
    ) -> impl Future<Output = Result<Option<Observed>, RunnerError>> + Send {
        async { Ok(None) }
    }

    /// Brings a sandbox to its desired state, running or suspended, and returns its observed state.
    /// Idempotent.
    fn apply(
        &self,
        sandbox: &Desired,
    ) -> impl Future<Output = Result<Observed, RunnerError>> + Send;

    /// Stops a sandbox within the grace period and deletes all its resources. Returns
    /// [`Phase::Terminating`](super::Phase) if some remain, and is called again while the sandbox
    /// is observed. Returns [`Phase::Terminated`](super::Phase) if none remain.
    fn remove(
        &self,
        id: Uuid,
        grace: Duration,
    ) -> impl Future<Output = Result<Observed, RunnerError>> + Send;

    /// Returns when a sandbox may have changed since the last call. This is only a hint. Must be
    /// cancel-safe.
    fn changed(&self) -> impl Future<Output = ()> + Send {
        std::future::pending()
    }

    /// Called at shutdown or on losing leadership. Ends the sandboxes that depend on this process,
    /// and returns them.
    fn stop(&self) -> impl Future<Output = Vec<Observed>> + Send {
        async { Vec::new() }
    }

    /// Delivers the token that the program in the sandbox authenticates with.
    fn deliver(
        &self,
        id: Uuid,
        token: &SecretString,
    ) -> impl Future<Output = Result<(), RunnerError>> + Send;

    /// Starts a command in a sandbox. The caller writes the command's input.
    fn exec(
        &self,
        id: Uuid,
        command: &Command,
    ) -> impl Future<Output = Result<Running, RunnerError>> + Send;

    /// Streams a sandbox's log.
    fn logs(
        &self,
        id: Uuid,
        wanted: LogsWanted,
    ) -> impl Future<Output = Result<Logs, RunnerError>> + Send;
}

/// A started command.
pub struct Running {
    /// Dropping this closes the command's input.
    pub stdin: Box<dyn AsyncWrite + Send + Unpin>,
    pub stdout: Box<dyn AsyncRead + Send + Unpin>,
    pub stderr: Box<dyn AsyncRead + Send + Unpin>,
    /// The exit code, or 128 plus the signal number. Dropping this future early ends the command.
    pub exit: BoxFuture<'static, Result<i32, RunnerError>>,
}

impl Running {
    /// A command that failed to start. As in a shell, the exit code is 127 if the program was not
    /// found, and 126 if it is not executable.
    pub fn not_begun(exit_code: i32, reason: String) -> Self {
        Self {
            stdin: Box::new(tokio::io::sink()),
            stdout: Box::new(tokio::io::empty()),
            stderr: Box::new(Cursor::new(reason.into_bytes())),
            exit: Box::pin(async move { Ok(exit_code) }),
        }
    }
}

/// Selects the lines of a log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LogsWanted {
    /// Also stream new lines until the sandbox ends.
    pub follow: bool,
    /// The number of most recent lines, or `None` for all retained lines.
    pub tail_lines: Option<u32>,
}

/// A stream of log text.
pub type Logs = BoxStream<'static, io::Result<Bytes>>;

/// A runner's error. All messages are shown to users.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RunnerError {
    /// The request can never succeed.
    #[error("{0}")]
    Refused(String),
    /// A retry may succeed.
    #[error("{0}")]
    Later(String),
    /// There is no such sandbox.
    #[error("there is no such sandbox here")]
    NotFound,
    /// The sandbox's state does not allow the operation.
    #[error("{0}")]
    WrongState(String),
}

impl From<io::Error> for RunnerError {
    fn from(error: io::Error) -> Self {
        Self::Later(error.to_string())
    }
}
