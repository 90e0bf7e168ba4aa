//! Runs commands in a sandbox's pod.
//!
//! Kubernetes does not stop a command when its caller disconnects. So each command gets a marker in
//! its environment, which its child processes inherit. The bridge finds and kills them by that
//! marker and by their session.

use std::io;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, Waker, ready};

use devart_kit::sandbox::inside::{DELIVER, TOKEN_FILE};
use devart_kit::sandbox::{Command, RunnerError, Running};
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Status;
use kube::Api;
use kube::api::{AttachParams, AttachedProcess};
use secrecy::{ExposeSecret, SecretString};
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt, ReadBuf};
use tokio::runtime::Handle;
use tokio_util::sync::{CancellationToken, WaitForCancellationFutureOwned};
use tokio_util::task::AbortOnDropHandle;
use uuid::Uuid;

use crate::manifest::CONTAINER;
use crate::refusal::in_words;

/// Runs a command with a marker, and logs it.
const RUN: &str = include_str!("inside/run.sh");

/// Runs a command with a marker and without logging, for archives.
const RUN_SILENTLY: &str = include_str!("inside/run_silently.sh");

/// Kills a command by its marker.
const END: &str = include_str!("inside/end.sh");

/// The buffer size of each standard stream.
const BUFFER: usize = 64 * 1024;

/// Starts a command.
///
/// # Errors
/// When the cluster rejects it or does not respond.
pub async fn run(pods: &Api<Pod>, id: Uuid, command: &Command) -> Result<Running, RunnerError> {
    let mark = Uuid::new_v4();
    let script = match command.writes_archive {
        true => RUN_SILENTLY,
        false => RUN,
    };
    let name = mark.to_string();
    let words = command.command.iter().map(String::as_str);
    let words = [&*name].into_iter().chain(words);
    let mut running = begin(pods, id, script, words).await?;
    if command.writes_archive {
        close_input_when_read(&mut running);
    }
    let leash = Leash {
        pods: pods.clone(),
        sandbox: id,
        mark,
        has_ended: false,
    };
    running.exit = Box::pin(leash.hold(running.exit));
    Ok(running)
}

/// Closes the command's input when its output is first read. A transfer is either an upload or a
/// download, and in both cases the script waits for the end of its input before it exits.
fn close_input_when_read(running: &mut Running) {
    let stdin = std::mem::replace(&mut running.stdin, Box::new(tokio::io::sink()));
    let stdout = std::mem::replace(&mut running.stdout, Box::new(tokio::io::empty()));
    let stdin = Ending::new(stdin);
    running.stdout = Box::new(Closing {
        stdout,
        stdin: Some(Arc::clone(&stdin.0)),
    });
    running.stdin = Box::new(stdin);
}

/// Writes the sandbox's token to its token file.
///
/// # Errors
/// When the cluster rejects the command or does not respond, or the write fails.
pub async fn deliver(pods: &Api<Pod>, id: Uuid, token: &SecretString) -> Result<(), RunnerError> {
    let Running {
        mut stdin, exit, ..
    } = begin(pods, id, DELIVER, [TOKEN_FILE]).await?;
    stdin.write_all(token.expose_secret().as_bytes()).await?;
    stdin.shutdown().await?;
    match exit.await? {
        0 => Ok(()),
        code => {
            let words = format!("its token could not be written (exit code {code})");
            Err(RunnerError::Later(words))
        }
    }
}

async fn begin<'a>(
    pods: &Api<Pod>,
    id: Uuid,
    script: &'a str,
    arguments: impl IntoIterator<Item = &'a str>,
) -> Result<Running, RunnerError> {
    let shell = ["sh", "-c", script, "sh"];
    let command: Vec<&str> = shell.into_iter().chain(arguments).collect();
    let wanted = AttachParams::default()
        .container(CONTAINER)
        .stdin(true)
        .max_stdin_buf_size(BUFFER)
        .max_stdout_buf_size(BUFFER)
        .max_stderr_buf_size(BUFFER);
    let process = pods.exec(&id.to_string(), command, &wanted).await;
    let running = attach(process.map_err(in_words)?);
    running
        .ok_or_else(|| RunnerError::Later("the cluster opened no stream to the command".to_owned()))
}

fn attach(mut process: AttachedProcess) -> Option<Running> {
    let (stdin, stdout) = (process.stdin()?, process.stdout()?);
    let (stderr, status) = (process.stderr()?, process.take_status()?);
    let over = CancellationToken::new();
    let guard = over.clone().drop_guard();
    let carrying = AbortOnDropHandle::new(tokio::spawn(async move {
        // Dropping these closes the connection to the command and ends its output streams.
        let _way = (process, guard);
        status.await
    }));
    let exit = async move {
        let status = carrying.await.ok().flatten();
        let broken = || RunnerError::Later("the stream to the command was interrupted".to_owned());
        exit_code(status.ok_or_else(broken)?)
    };
    Some(Running {
        stdin: Box::new(Ending::new(stdin)),
        stdout: Box::new(Ended::new(stdout, &over)),
        stderr: Box::new(Ended::new(stderr, &over)),
        exit: Box::pin(exit),
    })
}

/// Extracts the exit code from the exec status: 0 on success, or else the `ExitCode` cause.
fn exit_code(status: Status) -> Result<i32, RunnerError> {
    if status.status.as_deref() == Some("Success") {
        return Ok(0);
    }
    let causes = status.details.and_then(|it| it.causes).unwrap_or_default();
    let mut causes = causes.into_iter();
    let code = causes.find(|it| it.reason.as_deref() == Some("ExitCode"));
    let code = code.and_then(|it| it.message?.parse().ok());
    code.ok_or_else(|| RunnerError::Later(status.message.unwrap_or_default()))
}

/// Kills a command that is still running when its caller stops waiting.
struct Leash {
    pods: Api<Pod>,
    sandbox: Uuid,
    mark: Uuid,
    has_ended: bool,
}

impl Leash {
    async fn hold(
        mut self,
        exit: impl Future<Output = Result<i32, RunnerError>>,
    ) -> Result<i32, RunnerError> {
        let exit = exit.await;
        self.has_ended = exit.is_ok();
        exit
    }
}

impl Drop for Leash {
    fn drop(&mut self) {
        let Ok(runtime) = Handle::try_current() else {
            return;
        };
        if self.has_ended {
            return;
        }
        let (pods, sandbox, mark) = (self.pods.clone(), self.sandbox, self.mark.to_string());
        runtime.spawn(async move {
            let ended = async { begin(&pods, sandbox, END, [&*mark]).await?.exit.await };
            if let Err(error) = ended.await {
                // The command ends with the sandbox in any case.
                tracing::debug!(%error, "a command in sandbox {sandbox} may go on: {error}");
            }
        });
    }
}

/// A command's input, which is closed on drop.
struct Ending<W: AsyncWrite + Unpin>(Arc<Mutex<W>>);

impl<W: AsyncWrite + Unpin> Ending<W> {
    fn new(stdin: W) -> Self {
        Self(Arc::new(Mutex::new(stdin)))
    }

    fn stdin(&self) -> MutexGuard<'_, W> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl<W: AsyncWrite + Unpin> Drop for Ending<W> {
    fn drop(&mut self) {
        let mut nobody = Context::from_waker(Waker::noop());
        // The writer is an in-process buffer, so the shutdown completes immediately.
        let _ = Pin::new(&mut *self.stdin()).poll_shutdown(&mut nobody);
    }
}

impl<W: AsyncWrite + Unpin> AsyncWrite for Ending<W> {
    fn poll_write(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut *self.stdin()).poll_write(context, bytes)
    }

    fn poll_flush(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut *self.stdin()).poll_flush(context)
    }

    fn poll_shutdown(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut *self.stdin()).poll_shutdown(context)
    }
}

/// An output whose first read closes the command's input.
struct Closing<R, W> {
    stdout: R,
    stdin: Option<Arc<Mutex<W>>>,
}

impl<R: AsyncRead + Unpin, W: AsyncWrite + Unpin> AsyncRead for Closing<R, W> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        drop(self.stdin.take().map(Ending));
        Pin::new(&mut self.stdout).poll_read(context, buffer)
    }
}

/// A command's output, which also ends when the connection breaks.
struct Ended<R> {
    written: R,
    over: Pin<Box<WaitForCancellationFutureOwned>>,
}

impl<R> Ended<R> {
    fn new(written: R, over: &CancellationToken) -> Self {
        Self {
            written,
            over: Box::pin(over.clone().cancelled_owned()),
        }
    }
}

impl<R: AsyncRead + Unpin> AsyncRead for Ended<R> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if let Poll::Ready(read) = Pin::new(&mut self.written).poll_read(context, buffer) {
            return Poll::Ready(read);
        }
        ready!(self.over.as_mut().poll(context));
        // The last chunk may have arrived between the two polls.
        let last = Pin::new(&mut self.written).poll_read(context, buffer);
        Poll::Ready(match last {
            Poll::Ready(read) => read,
            Poll::Pending => Ok(()),
        })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};
    use tokio::io::AsyncReadExt;

    use super::*;

    fn ended(status: Value) -> Result<i32, RunnerError> {
        exit_code(serde_json::from_value(status).expect("a status"))
    }

    #[test]
    fn exit_code_is_read_from_the_failure_causes() {
        assert_eq!(ended(json!({"status": "Success"})), Ok(0));
        let causes = json!([{"reason": "ExitCode", "message": "137"}]);
        let failure = json!({"status": "Failure", "details": {"causes": causes}});
        assert_eq!(ended(failure), Ok(137));
        let broken = ended(json!({"status": "Failure", "message": "no such container"}));
        assert_eq!(
            broken,
            Err(RunnerError::Later("no such container".to_owned()))
        );
    }

    #[tokio::test]
    async fn output_is_drained_after_the_connection_breaks() {
        let (written, mut writer) = tokio::io::duplex(BUFFER);
        let over = CancellationToken::new();
        let mut written = Ended::new(written, &over);
        writer.write_all(b"half").await.expect("written");
        over.cancel();
        let mut all = String::new();
        written.read_to_string(&mut all).await.expect("read");
        assert_eq!(all, "half");
    }

    #[tokio::test]
    async fn command_gets_eof_when_stdin_closes() {
        let (mut read, stream) = tokio::io::duplex(BUFFER);
        // The other half keeps the stream open, so that only a shutdown ends it.
        let (_other_half, writer) = tokio::io::split(stream);
        drop(Ending::new(writer));
        let mut all = Vec::new();
        read.read_to_end(&mut all).await.expect("read");
        assert!(all.is_empty());
    }
}
