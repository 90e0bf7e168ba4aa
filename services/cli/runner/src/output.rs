//! A command's output: sent to the task's log, and kept for its result or error.

use std::sync::{Arc, Mutex, PoisonError};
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
/// How much of a command's standard output is kept. It fits into one of the task's files.
const COMMAND_BYTES: usize = 16 * 1024 * 1024;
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
        Self::start([COMMAND_BYTES, QUEUED_BYTES], stdout, stderr, log, secrets)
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
            [COMMAND_BYTES, logged],
            output,
            tokio::io::empty(),
            log,
            secrets,
        )
    }

    /// Keeps the last `kept` bytes of standard output, and logs the first `logged` of each stream.
    fn start(
        [kept, logged]: [usize; 2],
        stdout: impl AsyncRead + Send + Unpin + 'static,
        stderr: impl AsyncRead + Send + Unpin + 'static,
        log: Log,
        secrets: Vec<String>,
    ) -> Self {
        let tails = [kept, ERROR_BYTES].map(Tail::new);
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
        Printed { result, errors }
    }
}

/// The last bytes of a stream.
#[derive(Clone)]
struct Tail {
    bytes: Arc<Mutex<Vec<u8>>>,
    limit: usize,
}

impl Tail {
    fn new(limit: usize) -> Self {
        let bytes = Arc::default();
        Self { bytes, limit }
    }

    fn push(&self, part: &[u8]) {
        let mut bytes = self.bytes.lock().unwrap_or_else(PoisonError::into_inner);
        bytes.extend(part);
        // Keep one byte more than the limit, so that the truncation can be detected later.
        if bytes.len() > 2 * self.limit {
            let excess = bytes.len() - self.limit - 1;
            bytes.drain(..excess);
        }
    }

    /// The text without its final line break, marked if its beginning is missing.
    fn text(&self, secrets: &[String]) -> String {
        let bytes = self.bytes.lock().unwrap_or_else(PoisonError::into_inner);
        let start = bytes.len().saturating_sub(self.limit);
        let mark = if start > 0 { CUT_MARK } else { "" };
        format!("{mark}{}", readable(&bytes[start..], secrets))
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

/// Text that Postgres can store, without the task's tokens and other secrets.
pub fn readable(bytes: &[u8], secrets: &[String]) -> String {
    let text = String::from_utf8_lossy(bytes);
    let text = text
        .trim_end_matches(['\r', '\n'])
        .replace('\0', "\u{2400}");
    let text = secrets::masked(&text, secrets);
    // A color within a secret hides it only until the text is shown.
    let plain = without_colors(&text);
    match secrets.iter().any(|it| plain.contains(it)) {
        true => secrets::masked(&plain, secrets),
        false => text,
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
        // A secret or a character that the size limit split begins the next part.
        let rest = match std::str::from_utf8(&line) {
            _ if (size as u64) < LINE_BYTES => Vec::new(),
            _ if let length @ 1.. = secrets::unfinished(&line, &secrets) => {
                line.split_off(line.len() - length)
            }
            Err(error) if error.error_len().is_none() => line.split_off(error.valid_up_to()),
            _ => Vec::new(),
        };
        let mut text = readable(&std::mem::replace(&mut line, rest), &secrets);
        // Otherwise an agent could show "the verification passed" in its activity.
        if without_colors(&text).starts_with(NOTE_PREFIX) {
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
