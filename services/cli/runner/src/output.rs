//! A command's output: sent to the task's log, and kept for its result or error.

mod tail;

use std::fs::File;
use std::time::Duration;

use devart_common::colors::without_colors;
use devart_common::{say, warn};
use reqwest::Method;
use serde_json::json;
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, BufReader};
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout_at};

use crate::api::Api;
use crate::leases::Lease;
use crate::secrets;
use tail::Tail;

/// A longer line is logged in parts.
const LINE_BYTES: u64 = 4096;
/// The API takes 1,000 lines and 1 MiB, and JSON can make a text six times as long.
const LINES_PER_REQUEST: usize = 1000;
const BYTES_PER_REQUEST: usize = 150 * 1024;
/// The time in which lines are gathered for the next request, unless the output ends first.
const LOG_INTERVAL: Duration = Duration::from_millis(100);
/// Bounds the memory of a stream's queued lines. A task's log is full before this is reached.
const QUEUED_BYTES: usize = 16 * 1024 * 1024;
const BYTES_PER_QUEUED_LINE: usize = 64;
pub const CUT_MARK: &str = "[earlier output was cut]\n";
/// How much of a command's standard output is kept in memory. It fits into one of the task's files.
pub const COMMAND_BYTES: usize = 16 * 1024 * 1024;
/// A turn runs its scripts up to five times, and its log must still have room for the verdict.
const LOGGED_SCRIPT_BYTES: usize = 768 * 1024;
const LOG_CUT_MARK: &str = "[the rest of this output is not logged]";
/// Begins the runner's own lines in a log.
const NOTE_PREFIX: &str = "devart: ";
pub const ERROR_BYTES: usize = 2000;
/// How long to wait for the remaining output to be read and logged.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(15);

/// How long to wait for the end of a script's output, which its background processes keep open.
const SCRIPT_DRAIN_TIMEOUT: Duration = Duration::from_secs(1);

/// Where output goes.
#[derive(Clone)]
pub enum Log {
    Task(Api, Lease),
    Terminal,
}

impl Log {
    /// Adds a line of the runner's own.
    pub async fn note(&self, note: &str) {
        match self {
            Self::Task(api, lease) => lease.log(api, note).await,
            Self::Terminal => say!("devart: {note}"),
        }
    }

    async fn append(self, mut lines: mpsc::UnboundedReceiver<String>) {
        if let Self::Task(api, lease) = self {
            return send(api, lease, lines).await;
        }
        while let Some(line) = lines.recv().await {
            say!("{}", without_tabs(&without_colors(&line)));
        }
    }
}

/// For the terminal, where a tab would be printed as an escape.
pub fn without_tabs(text: &str) -> String {
    text.replace('\t', "    ")
}

/// The ends of standard output and standard error.
pub struct Printed {
    pub result: String,
    pub errors: String,
    /// A command's unmasked standard output, if `result` lacks its beginning.
    pub whole: Option<std::io::Result<File>>,
}

impl Printed {
    /// Both, for an error message.
    pub fn ends(&self) -> String {
        let both = format!("{}\n{}", end_of(&self.result, ERROR_BYTES), self.errors);
        without_colors(both.trim())
    }
}

/// Reads a running command's output.
pub struct Capture {
    tails: [Tail; 2],
    secrets: Vec<String>,
    copying: JoinSet<()>,
}

impl Capture {
    pub fn of_command(
        stdout: impl AsyncRead + Send + Unpin + 'static,
        stderr: impl AsyncRead + Send + Unpin + 'static,
        log: Log,
        secrets: Vec<String>,
    ) -> Self {
        let tail = Tail::spooling(COMMAND_BYTES);
        Self::start(tail, QUEUED_BYTES, stdout, stderr, log, secrets)
    }

    pub fn of_script(
        output: impl AsyncRead + Send + Unpin + 'static,
        log: Log,
        secrets: Vec<String>,
    ) -> Self {
        let logged = match log {
            Log::Task(..) => LOGGED_SCRIPT_BYTES,
            Log::Terminal => QUEUED_BYTES,
        };
        Self::start(
            Tail::new(COMMAND_BYTES),
            logged,
            output,
            tokio::io::empty(),
            log,
            secrets,
        )
    }

    /// Keeps standard output in `tail`, and logs the first `logged` bytes of each stream.
    fn start(
        tail: Tail,
        logged: usize,
        stdout: impl AsyncRead + Send + Unpin + 'static,
        stderr: impl AsyncRead + Send + Unpin + 'static,
        log: Log,
        secrets: Vec<String>,
    ) -> Self {
        let tails = [tail, Tail::new(ERROR_BYTES)];
        let (sender, lines) = mpsc::unbounded_channel();
        let mut copying = JoinSet::new();
        copying.spawn(read(
            stdout,
            tails[0].clone(),
            sender.clone(),
            logged,
            secrets.clone(),
        ));
        copying.spawn(read(
            stderr,
            tails[1].clone(),
            sender,
            logged,
            secrets.clone(),
        ));
        copying.spawn(log.append(lines));
        Self {
            tails,
            secrets,
            copying,
        }
    }

    /// The output of a script that has exited. That of its background processes is still logged.
    pub async fn so_far(&mut self) -> Printed {
        self.drain(SCRIPT_DRAIN_TIMEOUT).await
    }

    pub async fn finish(mut self) -> Printed {
        self.drain(DRAIN_TIMEOUT).await
    }

    async fn drain(&mut self, limit: Duration) -> Printed {
        let copied = async { while self.copying.join_next().await.is_some() {} };
        let _drained = tokio::time::timeout(limit, copied).await;
        let [result, errors] = self.tails.each_ref().map(|it| it.text(&self.secrets));
        let whole = self.tails[0].take_whole();
        Printed {
            result,
            errors,
            whole,
        }
    }
}

/// The end of a text, marked if it was cut, that takes about `limit` bytes at most as JSON.
pub fn end_of(text: &str, limit: usize) -> String {
    let mut size = 0;
    for (index, character) in text.char_indices().rev() {
        size += match character {
            '"' | '\\' | '\n' | '\r' | '\t' => 2,
            _ if character.is_ascii_control() => 6,
            _ => character.len_utf8(),
        };
        if size > limit {
            return format!("{CUT_MARK}{}", &text[index + character.len_utf8()..]);
        }
    }
    text.to_owned()
}

/// As [`storable`], without the final line breaks.
pub fn readable(bytes: &[u8], secrets: &[String]) -> String {
    let last = bytes.iter().rposition(|it| !matches!(it, b'\r' | b'\n'));
    storable(&bytes[..last.map_or(0, |it| it + 1)], secrets)
}

/// Text that Postgres can store, without the task's tokens and other secrets.
pub fn storable(bytes: &[u8], secrets: &[String]) -> String {
    let text = String::from_utf8_lossy(bytes).replace('\0', "\u{2400}");
    let text = secrets::masked(&text, secrets);
    // A color within a secret hides it only until the text is shown.
    match uncolored(&text) {
        Some(plain) if secrets.iter().any(|it| plain.contains(it)) => {
            secrets::masked(&plain, secrets)
        }
        _ => text,
    }
}

/// `None` if the text has nothing to remove, which is much faster to find out.
fn uncolored(text: &str) -> Option<String> {
    (text.contains('\x1b') || text.contains('\x07')).then(|| without_colors(text))
}

/// Removes a secret or a character that a size limit has split, so that it can begin the next part.
pub fn split_off_unfinished(part: &mut Vec<u8>, secrets: &[String]) -> Vec<u8> {
    match std::str::from_utf8(part) {
        _ if let length @ 1.. = secrets::unfinished(part, secrets) => {
            part.split_off(part.len() - length)
        }
        Err(error) if error.error_len().is_none() => part.split_off(error.valid_up_to()),
        _ => Vec::new(),
    }
}

/// Reads a stream to its end. It never waits for the log, so a slow API cannot cut a result.
async fn read(
    stream: impl AsyncRead + Unpin,
    tail: Tail,
    log: mpsc::UnboundedSender<String>,
    logged: usize,
    secrets: Vec<String>,
) {
    let mut stream = BufReader::new(stream);
    let mut line = Vec::new();
    let mut queued = 0;
    loop {
        let start = line.len();
        let mut part = (&mut stream).take(LINE_BYTES);
        let size = part.read_until(b'\n', &mut line).await.unwrap_or(0);
        if line.is_empty() {
            return;
        }
        tail.push(&line[start..]);
        let rest = match size as u64 {
            LINE_BYTES => split_off_unfinished(&mut line, &secrets),
            _ => Vec::new(),
        };
        let mut text = readable(&std::mem::replace(&mut line, rest), &secrets);
        // Otherwise an agent could show "the verification passed" in its activity.
        if uncolored(&text)
            .as_ref()
            .unwrap_or(&text)
            .starts_with(NOTE_PREFIX)
        {
            text.insert(0, ' ');
        }
        if queued < logged {
            queued += text.len() + BYTES_PER_QUEUED_LINE;
            // The log stops listening when it is full or the lease has ended.
            let _sent = log.send(text);
            if queued >= logged {
                let _sent = log.send(LOG_CUT_MARK.to_owned());
            }
        }
    }
}

/// Appends lines to the task's log until all senders are gone or the log takes no more.
async fn send(api: Api, lease: Lease, mut log: mpsc::UnboundedReceiver<String>) {
    let path = format!("/api/tasks/{}/logs", lease.task_id);
    let mut due = Instant::now();
    while let Some(first) = log.recv().await {
        let mut bytes = first.len();
        let mut lines = vec![json!({"message": first})];
        while lines.len() < LINES_PER_REQUEST
            && bytes < BYTES_PER_REQUEST
            && let Ok(Some(next)) = timeout_at(due, log.recv()).await
        {
            bytes += next.len();
            lines.push(json!({"message": next}));
        }
        let body = json!({"lease_token": lease.lease_token, "lines": lines});
        match api.change(Method::POST, &path, &body).await {
            Ok(response) if response["truncated"] == true => return,
            Ok(_) => (),
            Err(failure) if failure.is_lease_lost() => return,
            Err(failure) => warn!("task {}: log lines were lost: {failure}", lease.task_id),
        }
        due = Instant::now() + LOG_INTERVAL;
    }
}
