//! Output streams and uploads: latency, backlog and the API's memory.

use std::convert::Infallible;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use axum::body::{Body, Bytes};
use devart_kit::http_client;
use futures::future::try_join_all;
use futures::{StreamExt, stream};
use reqwest::{Client, Response};
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio::time::{sleep, sleep_until};

use super::create_by_api::{supervisor, token_of};
use super::memory::BenchApi;
use crate::cluster::BenchCluster;
use crate::latencies::Latencies;
use crate::report::Report;

/// Between two chunks of a task, and at least between two requests of a worker, as in the SDKs.
const INTERVAL: Duration = Duration::from_millis(50);

pub async fn run(cluster: &BenchCluster, seconds: u32, report: &mut Report) -> Result<()> {
    cluster.sql("select devart.set_setting('lease_seconds', '3600')")?;
    let api = BenchApi::start(cluster).await?;
    let client = http_client::local()
        .timeout(Duration::from_secs(290))
        .build()?;
    let load = Load {
        cluster,
        api: &api,
        client: &client,
        chunks: seconds.min(200) * 20,
    };
    let (direct, alone) = (load.direct().await?, load.streams(1, 1).await?);
    report.judge(
        "a chunk from the handler to a reader",
        format!("{}; direct SSE: {}", alone.text(), direct.text()),
        "p50 at most 100 ms more",
        alone.p50_ms() - direct.p50_ms() <= 100.0,
    );
    let (many, megabytes) = with_growth(&api, load.streams(5, 100)).await?;
    report.judge(
        "500 tasks that each stream 20 chunks a second to a reader",
        format!("{}, {megabytes:.0} MB more in the API", many.text()),
        "no backlog (p99 under 1 s), under 100 MB",
        many.p99_ms() < 1000.0 && megabytes < 100.0,
    );

    drop(api);
    let api = BenchApi::start(cluster).await?;
    let (token, file) = (
        token_of(&supervisor(cluster)?)?,
        Bytes::from(vec![7; 25 << 20]),
    );
    let uploads = (0..20).map(async |number| {
        let request = client.post(format!("{}/api/files?name={number}", api.url));
        let response = request
            .bearer_auth(&token)
            .body(file.clone())
            .send()
            .await?;
        Ok(response.error_for_status()?)
    });
    let began = Instant::now();
    let (_, megabytes) = with_growth(&api, try_join_all(uploads)).await?;
    report.judge(
        "twenty 25 MiB uploads at once",
        format!("{megabytes:.0} MB more in the API, {:.1?}", began.elapsed()),
        "under 200 MB",
        megabytes < 200.0,
    );
    Ok(())
}

/// The outcome of the work, and by how many megabytes the API grew at most meanwhile.
async fn with_growth<T>(api: &BenchApi, work: impl Future<Output = Result<T>>) -> Result<(T, f64)> {
    let before = api.megabytes()?;
    let (mut work, mut most) = (std::pin::pin!(work), before);
    loop {
        tokio::select! {
            outcome = &mut work => return Ok((outcome?, most - before)),
            () = sleep(INTERVAL) => most = most.max(api.megabytes()?),
        }
    }
}

/// Chunk `n` of every task is produced `n` intervals after the start, however late the writes are.
struct Load<'a> {
    cluster: &'a BenchCluster,
    api: &'a BenchApi,
    client: &'a Client,
    chunks: u32,
}

impl Load<'_> {
    async fn direct(&self) -> Result<Latencies> {
        let start = Instant::now() + INTERVAL;
        let events = async move || {
            Body::from_stream(stream::iter(0..).then(move |number| async move {
                sleep_until((start + INTERVAL * number).into()).await;
                Ok::<_, Infallible>(format!("data: {}\n\n", chunk(number)))
            }))
        };
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let url = format!("http://{}", listener.local_addr()?);
        let server = axum::serve(listener, axum::Router::new().fallback(events));
        let server = tokio::spawn(server.into_future());
        let delays = self.read(self.client.get(url).send().await?, start).await;
        server.abort();
        delays.map(Latencies::of)
    }

    async fn streams(&self, workers: u32, tasks_each: u32) -> Result<Latencies> {
        let (mut writers, mut readers) = (Vec::new(), Vec::new());
        for worker in 0..workers {
            let (agent, key) = self
                .cluster
                .register_agent(&format!("{worker} of {workers}"))?;
            let tasks = self.cluster.sql(&format!(
                "select json_agg(array[s.task_id::text, s.lease_token::text, a.token])
                 from generate_series(1, {tasks_each}) n, devart.create_task(n::text) t,
                     devart.start_task(t.id, '{agent}') s, devart.create_access_token(t.id) a"
            ))?;
            let tasks: Vec<[String; 3]> = serde_json::from_str(&tasks)?;
            ensure!(tasks.len() == tasks_each as usize, "not all tasks started");
            for [id, _, token] in &tasks {
                let request = self
                    .client
                    .get(format!("{}/api/tasks/{id}/stream", self.api.url));
                readers.push(
                    request
                        .bearer_auth(token)
                        .send()
                        .await?
                        .error_for_status()?,
                );
            }
            writers.push((key, tasks));
        }
        let start = Instant::now();
        let (delays, _) = tokio::try_join!(
            try_join_all(readers.into_iter().map(|reader| self.read(reader, start))),
            try_join_all(
                writers
                    .iter()
                    .map(|(key, tasks)| self.write(key, tasks, start))
            ),
        )?;
        Ok(Latencies::of(delays.concat()))
    }

    async fn write(&self, key: &str, tasks: &[[String; 3]], start: Instant) -> Result<()> {
        let mut sent = 0;
        while sent < self.chunks {
            // On average, a chunk waits for half an interval in the SDK.
            sleep_until((start + INTERVAL * sent + INTERVAL / 2).into()).await;
            let due = start.elapsed().div_duration_f64(INTERVAL) as u32 + 1;
            let items: Value = (sent..due).map(|n| json!({"chunk": chunk(n)})).collect();
            let writes = tasks.iter().map(|[id, lease, _]| {
                json!({"task_id": id, "lease_token": lease, "offset": sent, "items": items})
            });
            let request = self.client.post(format!("{}/api/streams", self.api.url));
            let request = request.json(&json!({"writes": Value::from_iter(writes)}));
            let text = request
                .header("x-agent-key", key)
                .send()
                .await?
                .text()
                .await?;
            ensure!(text.matches("\"ok\"").count() == tasks.len(), "{text:.500}");
            sent = due;
        }
        Ok(())
    }

    /// The delay of each chunk, in microseconds.
    async fn read(&self, mut response: Response, start: Instant) -> Result<Vec<u64>> {
        let mut delays = Vec::new();
        while delays.len() < self.chunks as usize {
            let bytes = response.chunk().await?.context("the stream closed")?;
            for _ in bytes.iter().filter(|byte| **byte == b'#') {
                let produced = start + INTERVAL * delays.len() as u32;
                delays.push(produced.elapsed().as_micros() as u64);
            }
        }
        Ok(delays)
    }
}

/// Readers count chunks by their `#`.
fn chunk(number: u32) -> Value {
    json!({"type": "text-delta", "id": "0", "delta": format!("word #{number} ")})
}
