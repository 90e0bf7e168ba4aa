//! Collects a command's output, within size and time limits.

use std::io;
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncReadExt, AsyncWriteExt};
use tokio::time::{sleep, timeout};

use super::{Command, Output, RunnerError, Running};

/// The number of bytes kept of each of standard output and standard error.
const LARGEST: usize = 1024 * 1024;

/// The capacity of a pipe.
const PIECE: usize = 64 * 1024;

/// The delay after each chunk beyond the size limit. Draining at full speed would use CPU outside
/// the sandbox's limits.
const HOLD_UP: Duration = Duration::from_millis(1);

/// How long output is read after the command exits. A background process may keep the pipes open
/// forever.
const REST: Duration = Duration::from_millis(500);

/// Captured output, up to the size limit.
#[derive(Debug, Default)]
pub(super) struct Written {
    bytes: Vec<u8>,
    is_truncated: bool,
}

/// Runs a command until it exits or times out, and returns its output.
///
/// # Errors
/// When the runner cannot determine the exit status.
pub(super) async fn output_of(running: Running, command: Command) -> Result<Output, RunnerError> {
    let time = command.timeout();
    let (mut stdout, mut stderr) = (Written::default(), Written::default());
    let exit_code = {
        let work = run(running, command.stdin, &mut stdout, &mut stderr);
        timeout(time, work).await.ok().transpose()?
    };
    Ok(Output {
        exit_code,
        is_truncated: stdout.is_truncated || stderr.is_truncated,
        stdout: stdout.text(),
        stderr: stderr.text(),
    })
}

async fn run(
    running: Running,
    input: Option<String>,
    stdout: &mut Written,
    stderr: &mut Written,
) -> Result<i32, RunnerError> {
    let Running {
        mut stdin,
        stdout: from_stdout,
        stderr: from_stderr,
        mut exit,
    } = running;
    let feeding = async move {
        // The command is not required to read its input.
        let _ = stdin.write_all(input.unwrap_or_default().as_bytes()).await;
        let _ = stdin.shutdown().await;
    };
    let talking = async {
        tokio::join!(feeding, stdout.read(from_stdout), stderr.read(from_stderr));
    };
    tokio::pin!(talking);
    let mut is_silent = false;
    let exit_code = loop {
        tokio::select! {
            exit_code = &mut exit => break exit_code?,
            () = &mut talking, if !is_silent => is_silent = true,
        }
    };
    if !is_silent {
        let _ = timeout(REST, talking).await;
    }
    Ok(exit_code)
}

impl Written {
    /// Reads to the end and discards any excess, because the command would block on a full pipe.
    pub async fn read(&mut self, mut source: impl AsyncRead + Unpin) {
        let mut piece = vec![0; PIECE];
        // A read error also ends the loop.
        while let Ok(length @ 1..) = source.read(&mut piece).await {
            let room = LARGEST - self.bytes.len();
            self.bytes.extend_from_slice(&piece[..length.min(room)]);
            if length > room {
                self.is_truncated = true;
                sleep(HOLD_UP).await;
            }
        }
    }

    /// The output as text, with invalid UTF-8 replaced.
    pub fn text(&self) -> String {
        String::from_utf8_lossy(&self.bytes).into_owned()
    }
}

/// Reads one chunk. The result is empty at the end of the stream.
pub(super) async fn first_piece(source: &mut (impl AsyncRead + Unpin)) -> io::Result<Vec<u8>> {
    let mut piece = vec![0; PIECE];
    let length = source.read(&mut piece).await?;
    piece.truncate(length);
    Ok(piece)
}

#[cfg(test)]
mod tests {
    use std::io::Cursor;

    use tokio::io::{empty, sink};

    use super::*;

    fn command(timeout_seconds: u32) -> Command {
        Command {
            command: vec!["true".to_owned()],
            stdin: None,
            timeout_seconds,
            writes_archive: false,
        }
    }

    #[tokio::test]
    async fn output_over_the_limit_is_dropped_and_reported() {
        let endless = Box::new(Cursor::new(vec![b'x'; LARGEST + 1]));
        let running = Running {
            stdin: Box::new(sink()),
            stdout: endless,
            stderr: Box::new(Cursor::new(b"\xff!".to_vec())),
            exit: Box::pin(async { Ok(3) }),
        };
        // Ends before anything was read, as a quick command does.
        let output = output_of(running, command(60)).await.expect("an end");
        assert_eq!(output.exit_code, Some(3));
        assert!(output.is_truncated);
        assert_eq!(output.stdout.len(), LARGEST);
        assert_eq!(output.stderr, "\u{fffd}!");
    }

    #[tokio::test]
    async fn timed_out_command_keeps_its_output_and_has_no_exit_code() {
        let running = Running {
            stdin: Box::new(sink()),
            stdout: Box::new(Cursor::new(b"so far".to_vec())),
            stderr: Box::new(empty()),
            exit: Box::pin(std::future::pending()),
        };
        let output = output_of(running, command(0)).await.expect("an end");
        assert_eq!((output.exit_code, &*output.stdout), (None, "so far"));
    }
}
