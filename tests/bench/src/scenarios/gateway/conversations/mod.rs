//! Long streamed conversations: the space that they take, and the CPU time of a call.

mod provider;

use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use serde_json::json;

use super::client::{CHAT, Target};
use super::servers::{LITELLM_KEY, Server};
use super::{PREPARE, REAL_BUDGETS, audit, task_tokens};
use crate::cluster::BenchCluster;
use crate::cpu;
use crate::report::Report;
use provider::Provider;
pub use provider::Words;

const EMPTY: &str = "truncate devart_private.model_messages, devart_private.model_bodies";
const SIZE: &str = "select pg_database_size(current_database())";

#[derive(Clone, Copy, PartialEq)]
enum Kind {
    Plain,
    Window,
    Clock,
}

struct Stage {
    words: Words,
    provider: Provider,
    postmaster: u32,
}

/// Means per call in milliseconds, and the size of the whole conversation as one request.
struct Talk {
    postgres: f64,
    server: f64,
    duration: f64,
    bytes: usize,
}

impl Stage {
    async fn talk(&self, server: &Server, key: &str, kind: Kind, turns: usize) -> Result<Talk> {
        let target = Target::new(server, key)?;
        let (tools, rules) = (self.words.tools().to_string(), self.words.text(1000));
        let message = |role, text: String| json!({"role": role, "content": text}).to_string();
        let used = || {
            anyhow::Ok([
                cpu::used_ms(&[self.postmaster])?,
                cpu::used_ms(&[server.child.id()])?,
            ])
        };
        let (mut messages, mut waited, before) = (Vec::new(), Duration::ZERO, used()?);
        for turn in 0..turns {
            messages.push(message("user", self.words.text(3000)));
            let time = if kind == Kind::Clock { turn } else { 0 };
            let system = message("system", format!("The time is {time}. {rules}"));
            let kept = if kind == Kind::Window { 40 } else { usize::MAX };
            let sent = messages[messages.len().saturating_sub(kept)..].join(",");
            let body = format!(
                r#"{{"model":"bench","stream":true,"tools":{tools},"messages":[{system},{sent}]}}"#
            );
            let reply = self.words.text(2000);
            self.provider.prepare(&reply);
            let started = Instant::now();
            let events = target.send(CHAT, body).await?.text().await?;
            waited += started.elapsed();
            ensure!(
                events.matches("data: ").count() > 500,
                "a short reply: {events}"
            );
            messages.push(message("assistant", reply));
        }
        let (after, calls) = (used()?, turns as f64);
        Ok(Talk {
            postgres: (after[0] - before[0]) / calls,
            server: (after[1] - before[1]) / calls,
            duration: waited.as_secs_f64() * 1e3 / calls,
            bytes: tools.len() + rules.len() + messages.concat().len(),
        })
    }
}

/// Conversations of 1,000 turns need `seconds` of 10 or more.
pub async fn run(
    cluster: &BenchCluster,
    seconds: u32,
    litellm: Option<&Path>,
    report: &mut Report,
) -> Result<()> {
    cluster.sql(PREPARE)?;
    let mut tokens = task_tokens(cluster, 1, 30)?.into_iter();
    cluster.sql(REAL_BUDGETS)?;
    let stage = Stage {
        words: Words::read()?,
        provider: Provider::start().await?,
        postmaster: cluster.postmaster()?,
    };
    let gateway = Server::gateway_at(cluster, &stage.provider.url, None).await?;
    // The name, the kind, its turns, and the number of conversations to take the median of.
    let mut plan = vec![
        ("plain", Kind::Plain, 100, 7),
        ("the last 40 messages", Kind::Window, 100, 3),
        ("the time in the system prompt", Kind::Clock, 100, 3),
    ];
    if seconds >= 10 {
        plan.extend(plan.clone().iter().map(|it| (it.0, it.1, 1000, 1)));
    }
    for (name, kind, turns, rounds) in plan {
        cluster.sql(EMPTY)?;
        let size = || anyhow::Ok(cluster.sql(SIZE)?.parse::<f64>()?);
        let (mut talks, before) = (Vec::new(), size()?);
        for token in tokens.by_ref().take(rounds) {
            talks.push(stage.talk(&gateway, &token, kind, turns).await?);
        }
        talks.sort_by(|a, b| (a.postgres + a.server).total_cmp(&(b.postgres + b.server)));
        let Talk {
            postgres,
            server,
            duration,
            bytes,
        } = talks[rounds / 2];
        report.note(
            &format!("{name}, {turns} turns: a call"),
            format!("{duration:.1} ms; CPU: Postgres {postgres:.1} ms, gateway {server:.1} ms"),
        );
        let times = (size()? - before) / (bytes * rounds) as f64;
        report.judge(
            &format!("{name}, {turns} turns: the database's growth, against the text"),
            format!("{times:.2} ×"),
            "at most 3.2 ×",
            times <= 3.2,
        );
    }
    if let Some(program) = litellm {
        for rust_first in [false, true] {
            let peer = Server::litellm(program, &stage.provider.url, rust_first).await?;
            stage.talk(&peer, LITELLM_KEY, Kind::Plain, 5).await?;
            let talk = stage.talk(&peer, LITELLM_KEY, Kind::Plain, 100).await?;
            report.note(
                &format!("LiteLLM, `LITELLM_RUST_FIRST={rust_first}`, plain, 100 turns: a call"),
                format!("{:.1} ms; CPU: {:.1} ms", talk.duration, talk.server),
            );
        }
    }
    audit(cluster)
}
