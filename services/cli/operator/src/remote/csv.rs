//! Prints a CSV export while it arrives.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use reqwest::{Method, Response};
use serde_json::Value;
use tokio::time::timeout;

use super::{Remote, query};

/// An export may take any time, as long as data keeps arriving.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);

impl Remote {
    /// Prints an export. Returns whether it covers only the current project.
    pub async fn print_csv(&self, path: &str, filter: &Value) -> Result<bool> {
        let (api, path) = (self.api().await?, format!("{path}?{}", query(filter)));
        let response = timeout(IDLE_TIMEOUT, api.follow(Method::GET, &path, None)).await;
        let response = response.context("the API did not respond")??;
        let headers = response.headers();
        ensure!(
            headers
                .get("content-type")
                .is_some_and(|it| it.as_bytes().starts_with(b"text/csv")),
            "{} did not return CSV. Check the API's address",
            api.url
        );
        let is_of_one_project = headers.contains_key("x-devart-only-project");
        print_lines(response)
            .await
            .context("the export is incomplete. Run the command again")?;
        Ok(is_of_one_project)
    }
}

async fn print_lines(mut response: Response) -> Result<()> {
    let (mut pending, mut last) = (Vec::<u8>::new(), String::new());
    while let Some(chunk) = timeout(IDLE_TIMEOUT, response.chunk()).await?? {
        pending.extend_from_slice(&chunk);
        let end = pending.iter().rposition(|byte| *byte == b'\n');
        let rest = pending.split_off(end.map_or(0, |at| at + 1));
        for line in std::str::from_utf8(&pending)?.lines() {
            say!("{line}");
            line.clone_into(&mut last);
        }
        pending = rest;
    }
    // A proxy can turn an aborted response into one that ends normally.
    let has_failed = last
        .trim_start_matches('"')
        .starts_with("ERROR: This export is incomplete.");
    ensure!(
        pending.is_empty() && !has_failed,
        "the response ended early"
    );
    Ok(())
}
