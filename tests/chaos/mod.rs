//! Tasks, runs of workflows and pull requests over RabbitMQ while everything around them dies and rows
//! among them are poisoned: each task is finished, none twice, none is lost, no saved step is paid
//! again, no check run is left without a conclusion, each poisoned row is set aside, and the money adds
//! up. Model calls go through the gateway meanwhile (calls.rs).
//!
//! `DEVART_CHAOS_TASKS` says how many (5,000 by default), `DEVART_CHAOS_SEED` repeats a run's disturbances:
//! `DEVART_CHAOS_TASKS=100000 cargo test --locked -- chaos --nocapture`

mod accounts;
mod calls;
mod poison;
mod pulls;
mod runs;
mod world;

use std::collections::BTreeMap;
use std::io::Write;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use rand::SeedableRng;
use rand::rngs::StdRng;
use rand::seq::{IndexedRandom, SliceRandom};
use uuid::Uuid;

use crate::support::wait::within;
use calls::Calls;
use poison::Poison;
use pulls::Pulls;
use runs::Runs;
use world::{Disturbance, World, pause};

const TASKS: usize = 5_000;
/// Quick disturbances beside one of each kind, for so many tasks.
const TASKS_PER_DISTURBANCE: usize = 400;

#[tokio::test(flavor = "multi_thread")]
async fn every_task_is_finished_once_despite_random_crashes() -> Result<()> {
    let tasks = number("DEVART_CHAOS_TASKS")?.map_or(TASKS, |number| number as usize);
    survives(tasks, disturbances).await
}

/// The short form, for CI: one crash of each process.
#[tokio::test(flavor = "multi_thread")]
async fn every_task_is_finished_once_when_each_process_crashes() -> Result<()> {
    survives(200, |_, random| {
        let mut all = [&Disturbance::QUICK[..], &[Disturbance::BrokerKilled]].concat();
        all.shuffle(random);
        all
    })
    .await
}

async fn survives(tasks: usize, plan: fn(usize, &mut StdRng) -> Vec<Disturbance>) -> Result<()> {
    let seed = number("DEVART_CHAOS_SEED")?.unwrap_or_else(rand::random);
    say(&format!("DEVART_CHAOS_SEED={seed} with {tasks} tasks"));
    let mut random = StdRng::seed_from_u64(seed);
    let mut world = World::create(tasks).await?;
    let mut poison = Poison::new(&mut random);
    let mut more = More {
        runs: Runs::prepare(&world).await?,
        pulls: Pulls::prepare(&world).await?,
        calls: Calls::prepare(&world).await?,
    };
    let started = Instant::now();
    let plan = plan(tasks, &mut random);
    disturb_while_working(
        &mut world,
        tasks,
        &plan,
        &mut more,
        &mut poison,
        &mut random,
    )
    .await?;
    let tasks = tasks + more.runs.tasks() + more.pulls.tasks();
    wait_until_all_is_done(&world, tasks, &poison).await;
    say(&format!(
        "{tasks} tasks took {:.0} s",
        started.elapsed().as_secs_f64()
    ));
    more.calls.finish(&world).await;
    poison.check(&world.pool).await?;
    more.runs.check(&world).await?;
    more.pulls.check(&world.github).await?;
    more.calls.check(&world).await?;
    check(&world, tasks as i64, poison.tasks() as i64).await
}

/// The work beside plain tasks.
struct More {
    runs: Runs,
    pulls: Pulls,
    calls: Calls,
}

fn number(variable: &str) -> Result<Option<u64>> {
    match std::env::var(variable) {
        Ok(text) => Ok(Some(
            text.parse().with_context(|| format!("{variable}={text}"))?,
        )),
        Err(_) => Ok(None),
    }
}

/// Also when the test passes, and its output is not shown.
fn say(line: &str) {
    let _ = writeln!(std::io::stderr(), "chaos: {line}");
}

/// Each disturbance comes while there is work of its own.
async fn disturb_while_working(
    world: &mut World,
    tasks: usize,
    disturbances: &[Disturbance],
    more: &mut More,
    poison: &mut Poison,
    random: &mut StdRng,
) -> Result<()> {
    let mut left = tasks;
    for (index, disturbance) in disturbances.iter().enumerate() {
        let share = left / (disturbances.len() - index);
        poison.plant(&world.pool).await;
        more.runs.start().await;
        more.pulls.open(&world.github).await?;
        world.create_tasks(share, random).await;
        left -= share;
        pause(random, 0..1_000).await;
        more.calls.start(world).await;
        say(&format!("{disturbance:?}"));
        world.disturb(*disturbance, random).await?;
    }
    Ok(())
}

fn disturbances(tasks: usize, random: &mut StdRng) -> Vec<Disturbance> {
    let rounds = tasks.div_ceil(20_000);
    let mut all: Vec<Disturbance> = Disturbance::ALL.repeat(rounds);
    let more = (tasks / TASKS_PER_DISTURBANCE).saturating_sub(all.len());
    all.extend((0..more).filter_map(|_| Disturbance::QUICK.choose(random)));
    all.shuffle(random);
    all
}

async fn wait_until_all_is_done(world: &World, tasks: usize, poison: &Poison) {
    let timeout = Duration::from_secs(120 + tasks as u64 / 50) * slowness(world).await;
    let mut shown = Instant::now();
    // The timeout starts again whenever a task is finished, so that a busy machine only takes longer.
    let (mut finished, mut is_over) = (0, false);
    while !is_over {
        let before = finished;
        (finished, is_over) = within(timeout, "every task is finished", async || {
            let (done, outbox) = progress(world).await?;
            if shown.elapsed() > Duration::from_secs(10) {
                shown = Instant::now();
                say(&format!("{done} done, {outbox} messages wait"));
            }
            let is_over = done == tasks as i64 && outbox == 0;
            (is_over || done > before).then_some((done, is_over))
        })
        .await;
        tokio::time::sleep(Duration::from_millis(500)).await;
    }
    within(timeout, "every poisoned row is set aside", async || {
        poison.is_over(&world.pool).await
    })
    .await;
}

/// How many times as long the work may take: a server with assertions checks all its memory.
async fn slowness(world: &World) -> u32 {
    let asserts = sqlx::query_scalar("select current_setting('debug_assertions')::boolean");
    match asserts.fetch_one(&world.pool).await {
        Ok(true) => 3,
        _ => 1,
    }
}

/// Finished tasks, and messages that are to be delivered.
async fn progress(world: &World) -> Option<(i64, i64)> {
    sqlx::query_as(
        "select (select count(*) from devart.tasks where status = 'DONE'),
                (select count(*) from devart_private.outbox where buried_at is null)",
    )
    .fetch_one(&world.pool)
    .await
    .ok()
}

async fn check(world: &World, tasks: i64, poisoned: i64) -> Result<()> {
    let (all, finished, finishes): (i64, i64, i64) = sqlx::query_as(
        "select (select count(*) from devart.tasks),
                count(distinct task_id), count(*) from devart.task_events where to_status = 'DONE'",
    )
    .fetch_one(&world.pool)
    .await?;
    ensure!(
        all == tasks + poisoned,
        "{all} tasks instead of {tasks} and {poisoned} poisoned ones"
    );
    ensure!(
        finished == tasks,
        "{finished} of {tasks} tasks are finished"
    );
    ensure!(finishes == tasks, "{finishes} finishes of {tasks} tasks");
    let stuck: Vec<String> = sqlx::query_scalar(
        "select format('%s %s: %s', task_id, status, problem) from devart.stuck",
    )
    .fetch_all(&world.pool)
    .await?;
    ensure!(stuck.is_empty(), "nothing moves these on: {stuck:?}");
    check_journals(world).await?;
    accounts::check(world).await
}

/// The lease under which a task was finished is one under which somebody did the work, and nobody was told that
/// work under another lease was accepted.
async fn check_journals(world: &World) -> Result<()> {
    let leases: Vec<(Uuid, Uuid)> = sqlx::query_as(
        "select id, devart_private.unseal_lease_token(lease_token)
         from devart.tasks where status = 'DONE'",
    )
    .fetch_all(&world.pool)
    .await?;
    let finished_under: BTreeMap<Uuid, Uuid> = leases.into_iter().collect();
    let mut worked = BTreeMap::new();
    for (what, task, lease) in world.journals()? {
        match what.as_str() {
            "work" => *worked.entry((task, lease)).or_insert(0) += 1,
            "done" => ensure!(
                finished_under.get(&task) == Some(&lease),
                "task {task} was finished under another lease than {lease}, which was accepted"
            ),
            _ => {}
        }
    }
    for (task, lease) in &finished_under {
        ensure!(
            worked.get(&(*task, *lease)) == Some(&1),
            "nobody worked on task {task} under the lease {lease}, or somebody twice"
        );
    }
    Ok(())
}
