//! Prints one line per stage, with its name, duration and outcome.

use std::cell::Cell;
use std::io::IsTerminal;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};

use crate::output;

/// How often progress is printed when there is no live timer line.
const BETWEEN_LINES: Duration = Duration::from_secs(15);

/// A running stage. On a terminal, its line shows a live timer.
pub struct Stage {
    name: &'static str,
    started: Instant,
    ticker: Option<Ticker>,
    last_line: Cell<Instant>,
}

struct Ticker {
    finished: Sender<()>,
    thread: JoinHandle<()>,
    doing: Arc<Mutex<String>>,
}

impl Stage {
    /// Begins a stage.
    pub fn begin(name: &'static str) -> Self {
        let mut stage = Self::begin_beside_others(name);
        let is_terminal = std::io::stdout().is_terminal();
        stage.ticker = is_terminal.then(|| Ticker::start(name, stage.started));
        stage
    }

    /// Begins a stage that runs concurrently with others, and so has no live timer.
    pub fn begin_beside_others(name: &'static str) -> Self {
        let started = Instant::now();
        Self {
            name,
            started,
            ticker: None,
            last_line: Cell::new(started),
        }
    }

    /// Announces the next step of a long stage when there is no live timer, as in a CI log.
    pub fn note(&self, text: &str) {
        if self.ticker.is_none() {
            say!("  {:<15}          {text} ...", self.name);
        }
    }

    /// Reports progress, in the timer's line or else periodically on a separate line.
    pub fn progress(&self, text: String) {
        if let Some(ticker) = &self.ticker {
            *ticker.doing.lock().unwrap_or_else(PoisonError::into_inner) = text;
        } else if self.last_line.get().elapsed() >= BETWEEN_LINES {
            self.last_line.set(Instant::now());
            self.note(&text);
        }
    }

    /// Ends the stage. Returns its value, or its error with the stage's name added.
    pub fn end<T>(self, result: Result<(T, String)>) -> Result<T> {
        let elapsed = self.started.elapsed();
        if let Some(ticker) = self.ticker {
            ticker.stop();
        }
        match result {
            Ok((value, what)) => {
                say!("{}", line(self.name, elapsed, &what));
                Ok(value)
            }
            Err(error) => {
                say!("{}", line(self.name, elapsed, "failed"));
                Err(error).with_context(|| format!("{} failed", self.name))
            }
        }
    }
}

/// Runs one stage that does not await.
pub fn stage<T>(name: &'static str, work: impl FnOnce(&Stage) -> Result<(T, String)>) -> Result<T> {
    let stage = Stage::begin(name);
    let result = work(&stage);
    stage.end(result)
}

impl Ticker {
    fn start(name: &'static str, started: Instant) -> Self {
        let (finished, wait) = channel();
        let doing = Arc::new(Mutex::new(String::new()));
        let shown = Arc::clone(&doing);
        let thread = std::thread::spawn(move || tick(name, started, &shown, &wait));
        Self {
            finished,
            thread,
            doing,
        }
    }

    fn stop(self) {
        let _ = self.finished.send(());
        let _ = self.thread.join();
        output::print("\r\x1b[K");
    }
}

fn tick(name: &str, started: Instant, doing: &Mutex<String>, finished: &Receiver<()>) {
    loop {
        let what = doing.lock().unwrap_or_else(PoisonError::into_inner).clone();
        let line = line(name, started.elapsed(), format!("{what} ...").trim_start());
        output::print(&format!("\r{line}\x1b[K"));
        match finished.recv_timeout(Duration::from_millis(100)) {
            Err(RecvTimeoutError::Timeout) => {}
            _ => return,
        }
    }
}

fn line(name: &str, elapsed: Duration, what: &str) -> String {
    format!("  {name:<15} {:>6.1} s  {what}", elapsed.as_secs_f64())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_has_name_time_and_outcome() {
        assert_eq!(
            line("cluster", Duration::from_millis(1234), "running"),
            "  cluster            1.2 s  running"
        );
    }

    #[test]
    fn a_failed_stage_is_named_in_the_error() {
        let error = stage("python", |_| -> Result<((), String)> {
            anyhow::bail!("no venv")
        })
        .expect_err("failed");
        assert_eq!(format!("{error:#}"), "python failed: no venv");
    }
}
