//! The time that the gateway adds to a coding agent's calls, each of which resends its history.

use std::time::{Duration, Instant};

use anyhow::Result;
use axum::body::Bytes;
use axum::serve::ListenerExt;
use axum::{Json, Router};
use serde_json::json;
use tokio::task::JoinSet;

use super::client::{CHAT, Target};
use super::conversations::Words;
use super::servers::Server;
use super::{PREPARE, REAL_BUDGETS, audit, task_tokens};
use crate::cluster::BenchCluster;
use crate::cpu;
use crate::latencies::Latencies;
use crate::report::Report;

const PROVIDER_DELAY: Duration = Duration::from_millis(50);
const CALLS_PER_SECOND: u32 = 15;
const WARM_UP_CALLS: u32 = 10;

pub async fn run(cluster: &BenchCluster, seconds: u32, report: &mut Report) -> Result<()> {
    cluster.sql(PREPARE)?;
    let tokens = task_tokens(cluster, 1, 2)?;
    cluster.sql(REAL_BUDGETS)?;
    let mut running = JoinSet::new();
    let provider = start_provider(&mut running).await?;
    let gateway = Server::gateway_at(cluster, &provider, None).await?;
    let nginx = Server::nginx(&provider).await?;
    let (words, calls, mut added) = (Words::read()?, seconds * CALLS_PER_SECOND, Vec::new());
    for (kilobytes, token) in [3, 480].into_iter().zip(&tokens) {
        let targets = [
            Target::at(&provider, token)?,
            Target::new(&nginx, token)?,
            Target::new(&gateway, token)?,
        ];
        let history = history(&words, kilobytes);
        let request = || format!("{history}{}]}}", message("user", &words.text(2000)));
        median_ms(&targets, WARM_UP_CALLS, &request).await?;
        let cpu_before = cpu::used_ms(&[gateway.child.id()])?;
        let [direct, proxied, metered] = median_ms(&targets, calls, &request).await?;
        let cpu = (cpu::used_ms(&[gateway.child.id()])? - cpu_before) / f64::from(calls);
        let (by_gateway, by_nginx) = (metered - direct, proxied - direct);
        report.note(
            &format!("time added to a task's call of {kilobytes} kB"),
            format!("{by_gateway:.1} ms, with {cpu:.1} ms of gateway CPU; nginx {by_nginx:.1} ms"),
        );
        added.push(by_gateway);
    }
    let ratio = added[1] / added[0];
    report.judge(
        "time added to the large call, against the small one",
        format!("{ratio:.2} ×"),
        "at most 2 ×",
        ratio <= 2.0,
    );
    audit(cluster)
}

/// Sends each request to all targets in turn, and returns the median time of each.
async fn median_ms(
    targets: &[Target; 3],
    calls: u32,
    request: &impl Fn() -> String,
) -> Result<[f64; 3]> {
    let mut times: [Vec<u64>; 3] = Default::default();
    for _ in 0..calls {
        for (target, times) in targets.iter().zip(&mut times) {
            let (body, started) = (request(), Instant::now());
            target.send(CHAT, body).await?.bytes().await?;
            times.push(started.elapsed().as_micros() as u64);
        }
    }
    Ok(times.map(|it| Latencies::of(it).p50_ms()))
}

/// A request of this size without its last message of 2 kB. A large one has tools.
fn history(words: &Words, kilobytes: usize) -> String {
    let mut text = r#"{"model":"bench","max_tokens":1000,"#.to_owned();
    if kilobytes > 100 {
        text += &format!(r#""tools":{},"#, words.tools());
    }
    text += &format!(r#""messages":[{},"#, message("system", &words.text(1000)));
    while text.len() < (kilobytes - 2) * 1000 {
        for (role, bytes) in [("user", 3000), ("assistant", 1000)] {
            text += &message(role, &words.text(bytes));
            text.push(',');
        }
    }
    text
}

fn message(role: &str, text: &str) -> String {
    json!({"role": role, "content": text}).to_string()
}

/// Starts a provider that does not parse requests, and returns its URL.
async fn start_provider(running: &mut JoinSet<std::io::Result<()>>) -> Result<String> {
    let reply = async |request: Bytes| {
        tokio::time::sleep(PROVIDER_DELAY).await;
        let message = json!({"role": "assistant", "content": "Done."});
        Json(json!({
            "choices": [{"index": 0, "finish_reason": "stop", "message": message}],
            "usage": {"prompt_tokens": request.len() / 4, "completion_tokens": 2},
        }))
    };
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await?;
    let url = format!("http://{}", listener.local_addr()?);
    let listener = listener.tap_io(|stream| drop(stream.set_nodelay(true)));
    running.spawn(axum::serve(listener, Router::new().fallback(reply)).into_future());
    Ok(url)
}
