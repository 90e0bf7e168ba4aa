//! A sandbox's log: a bounded buffer of its commands and their output, which readers can follow.

use std::collections::VecDeque;
use std::io;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use axum::body::Bytes;
use devart_kit::sandbox::{Logs, LogsWanted};
use futures::{StreamExt, stream};
use tokio::io::{AsyncRead, AsyncReadExt, ReadBuf, empty};
use tokio::sync::{Semaphore, watch};
use tokio::time::sleep;

/// The buffer size in bytes. Older output is dropped.
const LARGEST: usize = 1024 * 1024;

/// The maximum number of pipes that are kept open for a sandbox's background processes.
const DRAINS: usize = 64;

/// They are read at this pace, because reading uses CPU outside the sandbox's limits.
const PIECE: usize = 64 * 1024;
const HOLD_UP: Duration = Duration::from_millis(10);

/// The log of one sandbox.
#[derive(Debug)]
pub struct Log {
    kept: Mutex<Kept>,
    progress: watch::Sender<Progress>,
    drains: Semaphore,
}

/// The state that followers wait on.
#[derive(Debug, Default)]
struct Progress {
    /// The total number of bytes written.
    written: u64,
    /// Whether the log is closed.
    is_over: bool,
}

/// The retained tail of the log.
#[derive(Debug, Default)]
struct Kept {
    bytes: VecDeque<u8>,
    /// The number of bytes dropped before it.
    forgotten: u64,
}

impl Log {
    pub fn new() -> Self {
        Self {
            kept: Mutex::default(),
            progress: watch::Sender::default(),
            drains: Semaphore::new(DRAINS),
        }
    }

    /// Appends to the log.
    pub fn write(&self, bytes: &[u8]) {
        let mut kept = self.kept();
        kept.bytes.extend(bytes);
        let excess = kept.bytes.len().saturating_sub(LARGEST);
        kept.bytes.drain(..excess);
        kept.forgotten += excess as u64;
        let written = kept.end();
        self.progress.send_modify(|it| it.written = written);
    }

    /// Closes the log when the sandbox ends, which ends the followers' streams.
    pub fn close(&self) {
        self.progress.send_modify(|it| it.is_over = true);
    }

    /// Streams the retained output, and then new output if `follow` is set.
    pub fn read(self: &Arc<Self>, wanted: LogsWanted) -> Logs {
        let from = self.kept().beginning_of(wanted.tail_lines);
        let (first, next) = self.kept().since(from);
        let first = stream::iter([Ok(first)]);
        if !wanted.follow {
            return first.boxed();
        }
        let reading = (Arc::clone(self), self.progress.subscribe(), next);
        let rest = stream::unfold(reading, async |(log, mut progress, next)| {
            let news = progress.wait_for(|it| it.written > next || it.is_over);
            if news.await.ok()?.written <= next {
                return None;
            }
            let (bytes, next) = log.kept().since(next);
            Some((Ok(bytes), (log, progress, next)))
        });
        first.chain(rest).boxed()
    }

    async fn drain(self: Arc<Self>, mut source: impl AsyncRead + Unpin) {
        let Ok(_place) = self.drains.try_acquire() else {
            return;
        };
        let mut piece = vec![0; PIECE];
        while let Ok(length @ 1..) = source.read(&mut piece).await {
            self.write(&piece[..length]);
            sleep(HOLD_UP).await;
        }
    }

    fn kept(&self) -> MutexGuard<'_, Kept> {
        self.kept.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Kept {
    fn end(&self) -> u64 {
        self.forgotten + self.bytes.len() as u64
    }

    /// Returns the output from this offset, and the offset of its end.
    fn since(&self, from: u64) -> (Bytes, u64) {
        let known = from.saturating_sub(self.forgotten) as usize;
        let bytes = self.bytes.range(known.min(self.bytes.len())..);
        (bytes.copied().collect(), self.end())
    }

    /// The offset at which the last `lines` lines begin.
    fn beginning_of(&self, lines: Option<u32>) -> u64 {
        let Some(lines) = lines else {
            return self.forgotten;
        };
        // The last line may or may not end with a newline.
        let before_last = self.bytes.iter().enumerate().rev().skip(1);
        let mut ends = before_last.filter(|(_, byte)| **byte == b'\n');
        let line = ends.nth(lines.saturating_sub(1) as usize);
        self.forgotten + line.map_or(0, |(at, _)| at as u64 + 1)
    }
}

/// A command's output stream, which is also copied to the log. The copying continues after a drop,
/// because a background process would fail when it writes to a closed pipe.
pub struct Logged {
    source: Box<dyn AsyncRead + Send + Unpin>,
    /// `None` for binary output, which is not logged.
    log: Option<Arc<Log>>,
}

impl Logged {
    pub fn new(source: impl AsyncRead + Send + Unpin + 'static, log: Option<Arc<Log>>) -> Self {
        let source = Box::new(source);
        Self { source, log }
    }
}

impl Drop for Logged {
    fn drop(&mut self) {
        if let Some(log) = self.log.take() {
            let source = std::mem::replace(&mut self.source, Box::new(empty()));
            tokio::spawn(log.drain(source));
        }
    }
}

impl AsyncRead for Logged {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let before = buffer.filled().len();
        let read = ready!(Pin::new(&mut self.source).poll_read(context, buffer));
        if let Some(log) = &self.log {
            log.write(&buffer.filled()[before..]);
        }
        Poll::Ready(read)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn wanted(tail_lines: Option<u32>, follow: bool) -> LogsWanted {
        LogsWanted { follow, tail_lines }
    }

    async fn text(logs: Logs) -> String {
        let pieces: Vec<io::Result<Bytes>> = logs.collect().await;
        let pieces: Vec<Bytes> = pieces.into_iter().map(|it| it.expect("a piece")).collect();
        String::from_utf8(pieces.concat()).expect("text")
    }

    #[tokio::test]
    async fn tail_works_with_or_without_a_final_newline() {
        let log = Arc::new(Log::new());
        assert_eq!(text(log.read(wanted(Some(3), false))).await, "");
        log.write(b"one\ntwo\nthree\n");
        assert_eq!(text(log.read(wanted(Some(2), false))).await, "two\nthree\n");
        log.write(b"fo");
        assert_eq!(text(log.read(wanted(Some(2), false))).await, "three\nfo");
        assert_eq!(
            text(log.read(wanted(Some(9), false))).await,
            "one\ntwo\nthree\nfo"
        );
    }

    #[tokio::test]
    async fn follower_reads_everything_until_the_sandbox_is_gone() {
        let log = Arc::new(Log::new());
        log.write(b"before, ");
        let following = tokio::spawn(text(log.read(wanted(None, true))));
        log.write(b"after");
        log.close();
        assert_eq!(following.await.expect("the end"), "before, after");
    }

    #[test]
    fn full_log_drops_its_oldest_bytes() {
        let log = Log::new();
        log.write(&vec![b'a'; LARGEST]);
        log.write(b"bc");
        let kept = log.kept();
        assert_eq!(
            (kept.bytes.len(), kept.end()),
            (LARGEST, LARGEST as u64 + 2)
        );
        assert_eq!(kept.since(LARGEST as u64).0, "bc");
    }
}
