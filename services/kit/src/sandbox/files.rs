//! Copies files into and out of a sandbox as tar archives.
//!
//! tar runs inside the sandbox, so a link or a `..` path in an archive reaches nothing that the
//! sandbox's own programs could not.

use std::io;

use axum::body::{Body, BodyDataStream, Bytes};
use futures::{Stream, StreamExt, stream};
use tokio::io::{AsyncWrite, AsyncWriteExt};
use tokio::time::timeout;
use tokio_util::task::AbortOnDropHandle;
use uuid::Uuid;

use super::output::{Written, first_piece};
use super::problem::Problem;
use super::{Command, Runner, Running};

/// A shell script that writes a tar archive. Its arguments are a directory and an entry in it.
const PACK: &str = r#"
cd -- "$1" 2>/dev/null && { [ -e "$2" ] || [ -L "$2" ]; } || exit 66
exec tar -cf - -- "$2"
"#;

/// A shell script that extracts a tar archive. Its argument is the target directory.
const UNPACK: &str = r#"mkdir -p -- "$1" && exec tar -xof - -C "$1""#;

/// The exit code of [`PACK`] when there is nothing to pack.
const NOTHING_THERE: i32 = 66;

/// The exit code of tar when a file changed during reading. The archive is still complete.
const CHANGED: i32 = 1;

/// The maximum length of tar's error message, in characters.
const LONGEST_COMPLAINT: usize = 1000;

/// The timeout for a transfer.
const TIMEOUT_SECONDS: u32 = 3600;

/// Streams an archive of a file or directory, named by the last segment of its path.
pub(super) async fn read(runner: &impl Runner, id: Uuid, path: &str) -> Result<Body, Problem> {
    let segments = segments(path)?;
    let Some((name, folder)) = segments.split_last() else {
        return Err(Problem::invalid("path", "name a file or a folder below /"));
    };
    let folder = format!("/{}", folder.join("/"));
    let mut running = runner.exec(id, &shell(PACK, &[&folder, name])).await?;
    let first = first_piece(&mut running.stdout).await.unwrap_or_default();
    if first.is_empty() {
        return Err(why_nothing_came(running, path).await);
    }
    Ok(Body::from_stream(pieces(first, running)))
}

/// Unpacks an archive into a directory, which is created if necessary.
pub(super) async fn write(
    runner: &impl Runner,
    id: Uuid,
    path: &str,
    archive: Body,
) -> Result<(), Problem> {
    let folder = format!("/{}", segments(path)?.join("/"));
    let unpacking = shell(UNPACK, &[&folder]);
    let Running {
        stdin,
        stderr,
        exit,
        ..
    } = runner.exec(id, &unpacking).await?;
    let mut complaints = Written::default();
    let sending = send(archive.into_data_stream(), stdin);
    let work = async { tokio::join!(sending, complaints.read(stderr)).0 };
    let sent = timeout(unpacking.timeout(), work).await;
    sent.unwrap_or_else(|_| Err(Problem::invalid("path", "it took too long")))?;
    match exit.await? {
        0 => Ok(()),
        code => Err(Problem::invalid("path", words(complaints, code))),
    }
}

/// Writes an archive to tar's input. Write errors are ignored, because tar reports why it stopped.
async fn send(
    mut archive: BodyDataStream,
    mut stdin: Box<dyn AsyncWrite + Send + Unpin>,
) -> Result<(), Problem> {
    let mut is_read = true;
    while let Some(piece) = archive.next().await {
        let piece = piece.map_err(|_| Problem::malformed("the archive is truncated"))?;
        is_read = is_read && stdin.write_all(&piece).await.is_ok();
    }
    let _ = stdin.shutdown().await;
    Ok(())
}

/// Streams the archive. The stream ends with an error if some files could not be read.
fn pieces(first: Vec<u8>, running: Running) -> impl Stream<Item = io::Result<Bytes>> {
    let Running {
        stdout,
        stderr,
        exit,
        ..
    } = running;
    // The command would block if its stderr were not drained.
    let complaints = AbortOnDropHandle::new(tokio::spawn(async move {
        Written::default().read(stderr).await;
    }));
    let first = stream::once(async move { Ok(Bytes::from(first)) });
    let rest = stream::try_unfold((stdout, exit, complaints), async |mut from| {
        let piece = first_piece(&mut from.0).await?;
        if !piece.is_empty() {
            return Ok(Some((Bytes::from(piece), from)));
        }
        match from.1.await {
            Ok(0 | CHANGED) => Ok(None),
            _ => Err(io::Error::other("not all files could be read")),
        }
    });
    first.chain(rest)
}

async fn why_nothing_came(running: Running, path: &str) -> Problem {
    let mut complaints = Written::default();
    complaints.read(running.stderr).await;
    match running.exit.await {
        Ok(NOTHING_THERE) => Problem::not_found(format!("there is no {path} in the sandbox")),
        Ok(code) => Problem::invalid("path", words(complaints, code)),
        Err(error) => error.into(),
    }
}

fn words(complaints: Written, exit_code: i32) -> String {
    let text = complaints.text();
    match text.trim() {
        "" => format!("tar failed with exit code {exit_code}"),
        text => text.chars().take(LONGEST_COMPLAINT).collect(),
    }
}

fn shell(script: &str, arguments: &[&str]) -> Command {
    let command = [&["sh", "-c", script, "sh"], arguments].concat();
    Command {
        command: command.into_iter().map(str::to_owned).collect(),
        stdin: None,
        timeout_seconds: TIMEOUT_SECONDS,
        writes_archive: true,
    }
}

/// Splits an absolute path into segments, and rejects `..`.
fn segments(path: &str) -> Result<Vec<&str>, Problem> {
    let is_usable = path.starts_with('/') && !path.contains('\0');
    let segments: Vec<&str> = path
        .split('/')
        .filter(|it| !matches!(*it, "" | "."))
        .collect();
    if !is_usable || segments.contains(&"..") {
        let detail = "it must be an absolute path, without ..";
        return Err(Problem::invalid("path", detail));
    }
    Ok(segments)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_must_be_absolute_without_parent_components() {
        assert_eq!(segments("/work//./a b/"), Ok(vec!["work", "a b"]));
        assert_eq!(segments("/"), Ok(Vec::new()));
        for path in ["", "work", "../etc", "/work/../etc", "/a\0b"] {
            assert!(segments(path).is_err(), "{path:?}");
        }
    }
}
