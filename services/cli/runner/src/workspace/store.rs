//! The API's routes for the runner's workspaces.

use std::fs::File;
use std::io::{Seek, Write};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use devart_snapshot::{Archives, TooLarge};
use reqwest::Method;
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::task::block_in_place;

use super::tracker::Snapshot;
use crate::api::{Api, Failure};
use crate::leases::Lease;

/// How long to wait for the previous attempt's last save. Its runner needs a heartbeat to notice a
/// wait, and a grace period to end the command.
const LAST_SAVE_TIMEOUT: Duration = Duration::from_secs(15);
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(900);

#[derive(Deserialize)]
pub struct Opened {
    pub path: Option<PathBuf>,
    pub changes: Vec<String>,
    pub room_bytes: u64,
    pub later_calls: Vec<Value>,
    pub secrets_key: Option<String>,
}

#[derive(Clone)]
pub struct Store {
    pub api: Api,
    pub lease: Lease,
    pub name: &'static str,
}

impl Store {
    /// Proposes `path`, which counts only in the first attempt.
    pub async fn open(&self, path: Option<&Path>) -> Result<Opened> {
        let started = Instant::now();
        let path = path.map(|it| it.to_str().context("TMPDIR is not UTF-8"));
        let (path, action) = (path.transpose()?, self.action("open"));
        loop {
            let body = json!({"path": path, "wait": started.elapsed() < LAST_SAVE_TIMEOUT});
            let opening = self.lease.change(&self.api, Method::POST, &action, body);
            let opened = opening.await.context("opening the workspace")?;
            if opened["pending"] != true {
                return Ok(serde_json::from_value(opened)?);
            }
            tokio::time::sleep(Duration::from_millis(250)).await;
        }
    }

    /// Also returns their size.
    pub async fn download(&self, ids: &[String]) -> Result<(Archives, u64)> {
        let (mut archives, mut bytes) = (Archives::new()?, 0);
        for id in ids {
            let file = self.api.retrying(|| self.fetch(id)).await;
            let file = file.context("downloading the workspace")?;
            bytes += file.metadata()?.len();
            block_in_place(|| archives.add(file))?;
        }
        Ok((archives, bytes))
    }

    async fn fetch(&self, id: &str) -> Result<File, Failure> {
        let path = self.route(&format!("workspace-archives/{id}"));
        let request = self
            .api
            .request(Method::GET, &path)
            .timeout(TRANSFER_TIMEOUT);
        let mut response = self.api.response(request).await?;
        let mut file = tempfile::tempfile()?;
        while let Some(chunk) = response
            .chunk()
            .await
            .map_err(|it| self.api.unreachable(it))?
        {
            file.write_all(&chunk)?;
        }
        Ok(file)
    }

    /// Stores the state as of `taken`, and returns the room that is left.
    pub async fn save(self, snapshot: Snapshot, taken: Instant, is_last: bool) -> Result<u64> {
        let uploaded = match self.api.retrying(|| self.upload(&snapshot.archive)).await {
            Err(failure) if matches!(failure.status, Some(413 | 422)) => {
                return Err(failure).context(TooLarge);
            }
            uploaded => uploaded?,
        };
        let body = json!({
            "lease_token": self.lease.lease_token,
            "id": serde_json::from_slice::<Value>(&uploaded)?["id"],
            "files": snapshot.files,
            "full": snapshot.is_full,
            "last": is_last,
        });
        let saved = self
            .api
            .retrying(|| self.commit(body.clone(), taken))
            .await?;
        saved["room_bytes"]
            .as_u64()
            .context("the response has no room_bytes")
    }

    async fn upload(&self, mut archive: &File) -> Result<Vec<u8>, Failure> {
        archive.rewind()?;
        let request = self
            .api
            .request(Method::POST, &self.route(&self.action("archives")))
            .header("X-Lease-Token", self.lease.lease_token.to_string())
            .header("Content-Length", archive.metadata()?.len())
            .timeout(TRANSFER_TIMEOUT)
            .body(tokio::fs::File::from_std(archive.try_clone()?));
        self.api.bytes(request).await
    }

    async fn commit(&self, mut body: Value, taken: Instant) -> Result<Value, Failure> {
        body["age_ms"] = json!(taken.elapsed().as_millis());
        let path = self.route(&self.action("changes"));
        self.api.send(Method::POST, &path, Some(&body), None).await
    }

    fn action(&self, name: &str) -> String {
        format!("workspaces/{}/{name}", self.name)
    }

    fn route(&self, action: &str) -> String {
        format!("/api/tasks/{}/{action}", self.lease.task_id)
    }
}
