//! llama.cpp's server with SmolLM2: a real model that runs on two cores.

use std::path::Path;
use std::process::Stdio;

use anyhow::{Context, Result, ensure};
use devart_common::layout::cache_dir;
use devart_stack::ports;
use tokio::process::{Child, Command};

use crate::support::http::Http;
use crate::support::wait::eventually;

/// A running server; dropping it kills it.
pub struct Llama {
    /// With `/v1`.
    pub url: String,
    http: Http,
    _child: Child,
}

impl Llama {
    /// Downloads the server and the model the first time.
    pub async fn start() -> Result<Self> {
        let folder = cache_dir()?.join("llama");
        let fetch = Path::new(env!("CARGO_MANIFEST_DIR")).join("real/fetch_llama");
        let fetched = Command::new(fetch).arg(&folder).output().await?;
        ensure!(
            fetched.status.success(),
            "{}",
            String::from_utf8_lossy(&fetched.stderr)
        );
        let port = ports::any_free()?.to_string();
        let child = Command::new(folder.join("llama/bin/llama-server"))
            .arg("--model")
            .arg(folder.join("smollm2.gguf"))
            .args([
                "--host",
                "127.0.0.1",
                "--port",
                &port,
                "-c",
                "1024",
                "-np",
                "1",
            ])
            // One thread: several that wait for each other crawl on a busy machine.
            .args(["--threads", "1", "--metrics", "--offline", "--no-webui"])
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .kill_on_drop(true)
            .spawn()
            .context("starting llama-server")?;
        let http = Http::new(format!("http://127.0.0.1:{port}"));
        eventually("llama-server has loaded the model", async || {
            (http.get("/health").await.ok()?.status == 200).then_some(())
        })
        .await;
        Ok(Self {
            url: format!("http://127.0.0.1:{port}/v1"),
            http,
            _child: child,
        })
    }

    /// The server's own counters: prompt tokens that it processed, which excludes cached ones, and
    /// tokens that it generated.
    pub async fn counted(&self) -> Result<[i64; 2]> {
        let metrics = self.http.get("/metrics").await?.text;
        let counter = |name: &str| {
            let value = metrics.lines().find_map(|line| line.strip_prefix(name));
            value
                .and_then(|it| it.trim().parse().ok())
                .with_context(|| format!("{name}: {metrics}"))
        };
        Ok([
            counter("llamacpp:prompt_tokens_total")?,
            counter("llamacpp:tokens_predicted_total")?,
        ])
    }
}
