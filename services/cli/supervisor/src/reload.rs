//! How `devart up` asks a running supervisor to apply new settings: it creates a file, which the
//! supervisor removes after it has written the outcome.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Context, Error, Result, ensure};
use devart_common::layout::Layout;

use super::{STOP_TIMEOUT, running};

const POLL_INTERVAL: Duration = Duration::from_millis(250);

type Outcome = Result<Vec<String>, String>;

/// Waits until the outdated services have stopped. Returns the names of those that are starting.
pub fn request(layout: &Layout) -> Result<Vec<String>> {
    std::fs::write(request_file(layout), "").context("requesting a reload")?;
    let started = Instant::now();
    while request_file(layout).exists() {
        ensure!(
            running(layout)?.is_some() && started.elapsed() < STOP_TIMEOUT,
            "the supervisor did not apply the settings. Run `devart down`, then `devart up`"
        );
        std::thread::sleep(POLL_INTERVAL / 5);
    }
    let outcome = std::fs::read(outcome_file(layout)).context("reading the reload's outcome")?;
    serde_json::from_slice::<Outcome>(&outcome)?.map_err(Error::msg)
}

/// Returns when there is a request.
pub(super) async fn requested(layout: &Layout) {
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        if request_file(layout).exists() {
            return;
        }
    }
}

/// Ends the request, even if the outcome cannot be written.
pub(super) fn respond(layout: &Layout, outcome: Result<Vec<String>>) -> Result<()> {
    let outcome: Outcome = outcome.map_err(|error| format!("{error:#}"));
    let written = std::fs::write(outcome_file(layout), serde_json::to_vec(&outcome)?);
    std::fs::remove_file(request_file(layout))?;
    Ok(written?)
}

fn request_file(layout: &Layout) -> PathBuf {
    layout.run_dir().join("reload")
}

fn outcome_file(layout: &Layout) -> PathBuf {
    layout.run_dir().join("reloaded.json")
}
