//! Model calls, timed.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use devart_kit::http_client;
use futures::{StreamExt, TryStreamExt};
use reqwest::{Client, Response};
use serde_json::json;

use super::servers::Server;
use crate::pgbench::percentile_of;

pub const CHAT: &str = "/v1/chat/completions";
pub const RESPONSES: &str = "/v1/responses";
pub const MESSAGES: &str = "/v1/messages";
pub const GEMINI: &str = "/v1beta/models/bench-gemini:streamGenerateContent?alt=sse";

const WARM_UP_CALLS: usize = 20;

/// A server that takes model calls, and the key for it.
pub struct Target {
    client: Client,
    url: String,
    key: String,
}

impl Target {
    pub fn new(server: &Server, key: &str) -> Result<Self> {
        Self::at(&server.url, key)
    }

    pub fn at(url: &str, key: &str) -> Result<Self> {
        Ok(Self {
            client: http_client::local().build()?,
            url: url.to_owned(),
            key: key.to_owned(),
        })
    }

    /// The same server and connections.
    pub fn with_key(&self, key: &str) -> Self {
        Self {
            client: self.client.clone(),
            url: self.url.clone(),
            key: key.to_owned(),
        }
    }

    pub async fn send(&self, route: &str, body: String) -> Result<Response> {
        let request = self.client.post(format!("{}{route}", self.url));
        let request = request
            .bearer_auth(&self.key)
            .header("accept", "application/json, text/event-stream")
            .header("content-type", "application/json");
        let response = request.body(body).send().await?;
        let status = response.status();
        ensure!(status.is_success(), "{status}: {}", response.text().await?);
        Ok(response)
    }

    async fn microseconds(&self, route: &str, kilobytes: usize) -> Result<u64> {
        let body = request(route, kilobytes, "");
        let started = Instant::now();
        self.send(route, body).await?.bytes().await?;
        Ok(started.elapsed().as_micros() as u64)
    }

    /// This target's median latency less that of `direct`, measured in turns, one call at a time.
    pub async fn added_ms(
        &self,
        direct: &Self,
        route: &str,
        kilobytes: usize,
        length: Duration,
    ) -> Result<f64> {
        for _ in 0..WARM_UP_CALLS {
            self.microseconds(route, kilobytes).await?;
        }
        let (mut here, mut there, end) = (Vec::new(), Vec::new(), Instant::now() + length);
        while Instant::now() < end {
            here.push(self.microseconds(route, kilobytes).await?);
            there.push(direct.microseconds(route, kilobytes).await?);
        }
        let [here, there] = [here, there].map(|mut all| {
            all.sort_unstable();
            percentile_of(&all, 50.0) as f64 / 1e3
        });
        Ok(here - there)
    }

    /// So many streams of 4 kB requests, each of which has begun and goes on for minutes.
    pub async fn open_streams(&self, count: usize) -> Result<Vec<Response>> {
        let open = async |_| {
            let body = request(CHAT, 4, "mock:tokens=100 mock:delay=5000");
            let mut response = self
                .send(CHAT, body.replacen('{', r#"{"stream":true,"#, 1))
                .await?;
            response.chunk().await?;
            anyhow::Ok(response)
        };
        futures::stream::iter(0..count)
            .map(open)
            .buffer_unordered(16)
            .try_collect()
            .await
    }
}

/// A request of this size, in messages of 1 kB. Each message is new, so that the gateway has
/// to store all of them: the worst case.
pub fn request(route: &str, kilobytes: usize, last_words: &str) -> String {
    static NUMBER: AtomicU64 = AtomicU64::new(0);
    let number = NUMBER.fetch_add(1, Ordering::Relaxed);
    let text = "The quick brown fox jumps over the lazy dog. ".repeat(21);
    let message = |at| format!(r#"{{"role":"user","content":"{number}.{at} {text}{last_words}"}}"#);
    let messages = (0..kilobytes).map(message).collect::<Vec<_>>().join(",");
    match route {
        RESPONSES => {
            format!(r#"{{"model":"bench","max_output_tokens":1000,"input":[{messages}]}}"#)
        }
        // LiteLLM needs a model of its kind `anthropic` to pass this route through.
        MESSAGES => {
            format!(r#"{{"model":"bench-messages","max_tokens":1000,"messages":[{messages}]}}"#)
        }
        _ => format!(r#"{{"model":"bench","max_tokens":1000,"messages":[{messages}]}}"#),
    }
}

/// A request of 4 kB for a stream.
pub fn streamed_request(route: &str) -> String {
    let request = request(route, 4, "");
    match route {
        GEMINI => json!({"contents": [{"role": "user", "parts": [{"text": request}]}]}).to_string(),
        _ => request.replacen('{', r#"{"stream":true,"#, 1),
    }
}
