//! Agents with tools: a proxied call against a model call, the replay of a long conversation, and
//! the memory of open sessions.

use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use super::client::{CHAT, Target};
use super::servers::Server;
use crate::cluster::BenchCluster;
use crate::pgbench::percentile_of;
use crate::report::Report;
use crate::scenarios::memory::resident_megabytes;

const SESSIONS: usize = 100;
const TURNS: usize = 200;

const MODEL: &str = "select devart.add_model(
    'bench', 'mock', input_price => 1, output_price => 4, budget_usd => 1000000000)";

pub async fn run(cluster: &BenchCluster, seconds: u32, report: &mut Report) -> Result<()> {
    cluster.sql(MODEL)?;
    let folder = std::env::temp_dir().join(format!("devart-bench-tools-{}", std::process::id()));
    let provider = Server::mock_provider().await?;
    let gateway = Server::gateway(cluster, &provider, Some(&write_config(&folder)?)).await?;
    let (agent, _) = cluster.register_agent("tools bench")?;
    let create = || cluster.sql("select id from devart.create_task('tools bench')");
    let start = |task: &str| {
        let token = cluster.sql(&format!(
            "select devart.gateway_token(s.task_id, s.lease_token)
             from devart.start_task('{task}', '{agent}') s,
                 devart.extend_lease(s.task_id, s.lease_token, 3600)"
        ))?;
        Target::new(&gateway, &token)
    };

    let (target, length) = (start(&create()?)?, Duration::from_secs(seconds.into()));
    let model_ms = target
        .added_ms(&Target::new(&provider, "")?, CHAT, 4, length)
        .await?;
    let tool_ms = median_ms(&target, length).await?;
    report.judge(
        "tools: a read-only call, the server's time included, against what a model call adds",
        format!(
            "p50 {tool_ms:.2} ms against {model_ms:.2} ms, {:.2} times",
            tool_ms / model_ms
        ),
        "at most 1.5",
        tool_ms <= 1.5 * model_ms,
    );

    let before = resident_megabytes(&gateway.child)?;
    for _ in 0..SESSIONS {
        look_up(&start(&create()?)?, 0).await?;
    }
    let added = resident_megabytes(&gateway.child)? - before;
    report.judge(
        "tools: the gateway's memory for 100 sessions",
        format!("{added:.0} MB"),
        "under 50 MB",
        added < 50.0,
    );

    for (requests, changes) in [("identical", false), ("changed", true)] {
        let mut replays = Vec::new();
        for turns in [TURNS / 2, TURNS] {
            let (task, first) = (create()?, the_time()?);
            converse(&start(&task)?, turns, &first, false).await?;
            cluster.sql(&format!(
                "select devart_private.commit_calls(id),
                 devart.release_task(id, devart_private.unseal_lease_token(lease_token))
             from devart.tasks where id = '{task}'"
            ))?;
            let system = if changes { the_time()? } else { first };
            replays.push(converse(&start(&task)?, turns, &system, true).await?);
        }
        let ratio = replays[1] / replays[0];
        report.judge(
            &format!("tools: replaying 200 turns against 100, per megabyte of {requests} requests"),
            format!(
                "{:.0} ms against {:.0} ms, {ratio:.2} times",
                replays[1], replays[0]
            ),
            "at most 1",
            ratio <= 1.0,
        );
    }
    Ok(std::fs::remove_dir_all(folder)?)
}

/// A system prompt that changes, and raises no question.
fn the_time() -> Result<String> {
    let now = std::time::UNIX_EPOCH.elapsed()?;
    Ok(format!("It is {}.", now.as_millis()))
}

fn write_config(folder: &Path) -> Result<std::path::PathBuf> {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/../tools/mail_server.py");
    let server = json!({"command": "/usr/bin/python3", "args": [script, folder]});
    std::fs::create_dir_all(folder)?;
    let path = folder.join("mcp.json");
    std::fs::write(&path, json!({"mcpServers": {"mail": server}}).to_string())?;
    Ok(path)
}

/// A call with a result of 1 kB.
async fn look_up(target: &Target, number: usize) -> Result<String> {
    let params = json!({"name": "look_up", "arguments": {"number": number, "size": 1000}});
    let call = json!({"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": params});
    let text = target
        .send("/mcp/mail", call.to_string())
        .await?
        .text()
        .await?;
    ensure!(text.contains(r#""isError":false"#), "{text}");
    Ok(text)
}

async fn median_ms(target: &Target, length: Duration) -> Result<f64> {
    let (mut all, end) = (Vec::new(), Instant::now() + length);
    while Instant::now() < end {
        let started = Instant::now();
        look_up(target, all.len()).await?;
        all.push(started.elapsed().as_micros() as u64);
    }
    all.sort_unstable();
    Ok(percentile_of(&all, 50.0) as f64 / 1e3)
}

/// Each turn is a model call and a tool call. Returns milliseconds per megabyte of requests.
async fn converse(target: &Target, turns: usize, system: &str, is_replay: bool) -> Result<f64> {
    let plan = format!("mock:reword{}", "\ncall look_up {}".repeat(TURNS));
    let mut messages = vec![
        json!({"role": "system", "content": system}).to_string(),
        json!({"role": "user", "content": plan}).to_string(),
    ];
    let tools = json!([{"type": "function", "function": {"name": "look_up"}}]);
    let (mut bytes, started) = (0, Instant::now());
    for turn in 0..turns {
        let body = format!(
            r#"{{"model":"bench","max_tokens":100,"tools":{tools},"messages":[{}]}}"#,
            messages.join(",")
        );
        bytes += body.len();
        let response = target.send(CHAT, body).await?;
        let replayed = response.headers().get("x-devart-replayed");
        ensure!(
            replayed.is_some_and(|it| it == "true") == is_replay,
            "turn {turn}"
        );
        let response: Value = response.json().await?;
        let message = &response["choices"][0]["message"];
        let (id, result) = (
            &message["tool_calls"][0]["id"],
            look_up(target, turn).await?,
        );
        messages.push(message.to_string());
        messages.push(json!({"role": "tool", "tool_call_id": id, "content": result}).to_string());
    }
    Ok(started.elapsed().as_secs_f64() * 1e9 / bytes as f64)
}
