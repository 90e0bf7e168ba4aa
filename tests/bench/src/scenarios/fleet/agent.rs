//! An agent that sends what the SDKs send, at little cost to the machine that is measured.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use devart_common::random;
use serde_json::{Value, json};
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;
use tokio::time::{interval, sleep, timeout};

use super::Tally;
use crate::http_load::read_answer;

pub const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(15);
pub const LONG_POLL: Duration = Duration::from_secs(20);
const TIMEOUT: Duration = Duration::from_secs(10);

/// One connection of an agent to the API.
pub struct Connection {
    api: SocketAddr,
    key: String,
    stream: Option<TcpStream>,
    tally: Arc<Tally>,
}

impl Connection {
    pub fn new(url: &str, key: &str, tally: &Arc<Tally>) -> Result<Self> {
        Ok(Self {
            api: url.trim_start_matches("http://").parse()?,
            key: key.to_owned(),
            stream: None,
            tally: Arc::clone(tally),
        })
    }

    /// Like the SDKs, it does not repeat a heartbeat that failed.
    pub async fn beat(mut self, delay: Duration, lease_tokens: Vec<String>) {
        let detail =
            json!({"sdk": "bench", "host": "worker", "pid": 1, "lease_tokens": lease_tokens});
        let body = json!({"detail": detail}).to_string();
        sleep(delay).await;
        let mut ticks = interval(HEARTBEAT_INTERVAL);
        loop {
            ticks.tick().await;
            let started = Instant::now();
            self.send("PUT /api/agents/heartbeat", "", &body, TIMEOUT)
                .await;
            self.tally
                .seen()
                .heartbeats
                .push(started.elapsed().as_micros() as u64);
        }
    }

    /// Completes each task at once. Its title is when it was created, in microseconds from `epoch`.
    pub async fn poll(mut self, delay: Duration, epoch: Instant) {
        let body = json!({"max_tasks": 1, "wait_seconds": LONG_POLL.as_secs()}).to_string();
        sleep(delay).await;
        loop {
            let key = format!("idempotency-key: {}\r\n", random::word(24));
            let answer = self.send("POST /api/tasks/claim", &key, &body, LONG_POLL + TIMEOUT);
            let Some(answer) = answer.await else {
                sleep(Duration::from_secs(1)).await;
                continue;
            };
            let task = &answer["items"][0];
            let created = task["title"].as_str().and_then(|it| it.parse::<u64>().ok());
            if let Some((id, created)) = task["task_id"].as_str().zip(created) {
                self.tally
                    .seen()
                    .pickups
                    .push(epoch.elapsed().as_micros() as u64 - created);
                let done = json!({"status": "DONE", "lease_token": task["lease_token"]});
                let target = format!("PUT /api/tasks/{id}/status");
                self.send(&target, "", &done.to_string(), TIMEOUT).await;
            }
        }
    }

    /// Counts a failure, and returns none for it.
    async fn send(
        &mut self,
        target: &str,
        headers: &str,
        body: &str,
        time_limit: Duration,
    ) -> Option<Value> {
        let request = format!(
            "{target} HTTP/1.1\r\nhost: 127.0.0.1\r\nx-agent-key: {}\r\n{headers}\
             content-type: application/json\r\ncontent-length: {}\r\n\r\n{body}",
            self.key,
            body.len()
        );
        let answer = timeout(time_limit, self.exchange(&request)).await;
        let answer = answer.unwrap_or_else(|elapsed| Err(elapsed.into()));
        answer
            .inspect_err(|error| self.tally.seen().failed_requests.add(error))
            .ok()
    }

    async fn exchange(&mut self, request: &str) -> Result<Value> {
        // An idle connection is readable only if the server has closed it.
        let mut stream = match self.stream.take() {
            Some(stream) if stream.try_read(&mut [0]).is_err() => stream,
            _ => TcpStream::connect(self.api).await?,
        };
        stream.write_all(request.as_bytes()).await?;
        let mut answer = Vec::with_capacity(2048);
        read_answer(&mut stream, &mut answer).await?;
        self.stream = Some(stream);
        let answer = String::from_utf8(answer)?;
        let (head, body) = answer.split_once("\r\n\r\n").context("no body")?;
        let status = head.lines().next().unwrap_or_default();
        ensure!(status.starts_with("HTTP/1.1 2"), "{status}: {body}");
        Ok(serde_json::from_str(body).unwrap_or_default())
    }
}
