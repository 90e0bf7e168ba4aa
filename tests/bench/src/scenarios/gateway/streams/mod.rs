//! Many streams at once: the gateway, which meters and records them, beside nginx, which copies.

mod events;
pub mod provider;

use std::time::Duration;

use anyhow::{Result, ensure};
use futures::future::try_join_all;

use super::client::{CHAT, GEMINI, MESSAGES, RESPONSES, Target, streamed_request};
use super::servers::Server;
use super::{PREPARE, REAL_BUDGETS, audit, task_tokens};
use crate::cluster::BenchCluster;
use crate::compare::{Compared, turns};
use crate::cpu;
use crate::latencies::Latencies;
use crate::report::Report;
use provider::{PacedProvider, delays};

const STREAMS: usize = 200;
/// Too few to make the gateway busy.
const FEW_STREAMS: usize = 10;
const ROUNDS: usize = 3;
const EVENTS_PER_SECOND: u32 = 50;

/// The streams begin over this time.
const RAMP: Duration = Duration::from_secs(2);
const THINKING: Duration = Duration::from_millis(30);

const GEMINI_MODEL: &str = "select devart.add_model(
    'bench-gemini', 'google', input_price => 1, output_price => 4, budget_usd => 1000000000)";

/// What the turns of one server measured.
#[derive(Default)]
struct Measured {
    /// CPU time per event in each turn, in microseconds.
    server: Vec<f64>,
    postgres: Vec<f64>,
    /// The delays of each reply's first text, of its last, and of all.
    first: Latencies,
    last: Latencies,
    all: Latencies,
    ends: Latencies,
}

struct Load {
    route: &'static str,
    events: u32,
    postmaster: u32,
}

impl Load {
    /// One stream for each token.
    async fn turn(&self, server: &Server, tokens: &[String], into: &mut Measured) -> Result<()> {
        let pids = [server.child.id(), self.postmaster];
        let used = || anyhow::Ok([cpu::used_ms(&pids[..1])?, cpu::used_ms(&pids[1..])?]);
        let (route, mut streams) = (self.route, Vec::new());
        let (before, target) = (used()?, Target::new(server, "")?);
        for token in tokens {
            let target = target.with_key(token);
            streams.push(tokio::spawn(async move {
                delays(target.send(route, streamed_request(route)).await?).await
            }));
            tokio::time::sleep(RAMP / tokens.len() as u32).await;
        }
        let replies = try_join_all(streams).await?;
        let (after, replies) = (used()?, replies.into_iter().collect::<Result<Vec<_>>>()?);
        let (replies, ends): (Vec<_>, Vec<_>) =
            replies.into_iter().map(|it| (it.texts, it.end)).unzip();
        into.ends.add(&ends);
        let is_whole = |it: &Vec<u64>| it.len() == self.events as usize;
        ensure!(replies.iter().all(is_whole), "a reply lost events");
        let all = replies.concat();
        let per_event = |at: usize| (after[at] - before[at]) * 1e3 / all.len() as f64;
        into.server.push(per_event(0));
        into.postgres.push(per_event(1));
        let nth = |at: usize| replies.iter().map(|it| it[at]).collect::<Vec<_>>();
        into.first.add(&nth(0));
        into.last.add(&nth(self.events as usize - 1));
        into.all.add(&all);
        Ok(())
    }
}

pub async fn run(cluster: &BenchCluster, seconds: u32, report: &mut Report) -> Result<()> {
    cluster.sql(PREPARE)?;
    cluster.sql(GEMINI_MODEL)?;
    let tokens = task_tokens(cluster, STREAMS / 5, 5)?;
    cluster.sql(REAL_BUDGETS)?;
    cluster.come_to_rest()?;
    let (events, postmaster) = (seconds * EVENTS_PER_SECOND, cluster.postmaster()?);
    let provider = PacedProvider::start(THINKING, events).await?;
    let servers = [
        Server::nginx(&provider.url).await?,
        Server::gateway_at(cluster, &provider.url, None).await?,
    ];
    let load = |route| Load {
        route,
        events,
        postmaster,
    };
    for route in [CHAT, RESPONSES, MESSAGES, GEMINI] {
        let mut measured = [Measured::default(), Measured::default()];
        for turn in turns(ROUNDS) {
            load(route)
                .turn(&servers[turn], &tokens, &mut measured[turn])
                .await?;
        }
        judge(route, &measured, report);
    }
    let mut few = Measured::default();
    load(CHAT)
        .turn(&servers[1], &tokens[..FEW_STREAMS], &mut few)
        .await?;
    report.judge(
        &format!("{FEW_STREAMS} streams: delay of an event"),
        format!("{}; CPU {:.0} µs", few.all.text(), few.server[0]),
        "p50 under 2 ms",
        few.all.p50_ms() < 2.0,
    );
    audit(cluster)
}

fn judge(route: &str, [nginx, gateway]: &[Measured; 2], report: &mut Report) {
    let cpu = Compared::of(&nginx.server, &gateway.server);
    let postgres = gateway.postgres.iter().sum::<f64>() / ROUNDS as f64;
    report.judge(
        &format!("{STREAMS} streams, `{route}`: CPU per event, against nginx"),
        format!(
            "{:.1} µs against {:.1} µs, {}; Postgres {postgres:.1} µs",
            cpu.devart,
            cpu.bare,
            cpu.text_as_factor()
        ),
        "at most 1.7 ×",
        cpu.ratio() <= 1.7,
    );
    report.judge(
        "the delay of an event",
        format!("{}; nginx {}", gateway.all.text(), nginx.all.text()),
        "p99 at most 50 ms more",
        gateway.all.p99_ms() - nginx.all.p99_ms() <= 50.0,
    );
    report.judge(
        "that of the first text, and of the last",
        format!("{}; {}", gateway.first.text(), gateway.last.text()),
        "p50 under 5 ms",
        gateway.first.p50_ms().max(gateway.last.p50_ms()) < 5.0,
    );
    report.note("that of the end of the stream", gateway.ends.text());
}
