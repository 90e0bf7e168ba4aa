//! Many sessions get an agent no more tasks than one does (task_limits.rs).

use std::cell::Cell;

use anyhow::Result;
use devart_stack::cluster::ClusterOptions;
use devart_tests::in_two_sizes;
use futures::future::try_join_all;
use sqlx::{Connection, PgConnection};
use uuid::Uuid;

use crate::support::queue::{claim_batch, create_many};
use crate::support::wait::eventually;
use crate::support::{Database, cluster, run_sql};

/// Each claim stands still at its first task while somebody has this lock.
const GATE: &str = "
    create function public.gate() returns trigger language plpgsql security definer as $$
        begin perform pg_advisory_xact_lock_shared(1); return new; end $$;
    create trigger gate before update on devart.tasks for each row execute function public.gate();
    select pg_advisory_lock(1)";
const OPEN: &str = "select pg_advisory_unlock(1)";

const AT_THE_GATE: &str =
    "from pg_stat_activity where wait_event = 'advisory' and datname = current_database()";

/// A new agent that may have 80 tasks, of many more.
async fn agent(url: &str) -> Result<Uuid> {
    let mut session = PgConnection::connect(url).await?;
    create_many(&mut session, 300).await?;
    let register = sqlx::query_scalar(
        "select (devart.register_agent(gen_random_uuid()::text) ->> 'id')::uuid
         from devart.set_setting('max_tasks_in_hand', '80')",
    );
    Ok(register.fetch_one(&mut session).await?)
}

/// How many tasks a claim in a new session gets.
async fn take(url: &str, agent: Uuid, batch: i32) -> Result<usize> {
    let mut session = PgConnection::connect(url).await?;
    Ok(claim_batch(&mut session, agent, batch).await?.len())
}

#[tokio::test]
async fn limit_counts_committed_and_uncommitted_claims_of_other_sessions() -> Result<()> {
    let (plain, preloaded) = (Database::create().await?, cluster::durable().await?);
    for url in [plain.url(), preloaded.url("devart")] {
        for begin in ["", "begin", "begin isolation level repeatable read"] {
            let agent = agent(&url).await?;
            let mut sessions = try_join_all((0..12).map(|_| PgConnection::connect(&url))).await?;
            let mut taken = 0;
            for (first, batch) in [("", 1), (begin, 7)] {
                for session in &mut sessions {
                    run_sql(session, first.to_owned()).await?;
                    taken += claim_batch(session, agent, batch).await?.len();
                }
            }
            assert_eq!(taken, 80, "{begin}");
            try_join_all(sessions.into_iter().map(Connection::close)).await?;
        }
    }
    Ok(())
}

#[tokio::test]
async fn concurrent_claims_share_the_limit_and_a_killed_one_frees_its_part() -> Result<()> {
    let (plain, preloaded) = (Database::create().await?, cluster::durable().await?);
    for url in [plain.url(), preloaded.url("devart")] {
        share_the_room(&url).await?;
    }
    Ok(())
}

async fn share_the_room(url: &str) -> Result<()> {
    let agent = agent(url).await?;
    let mut keeper = PgConnection::connect(url).await?;
    run_sql(&mut keeper, GATE.to_owned()).await?;
    let take = |batch| take(url, agent, batch);

    let end = format!("select pg_terminate_backend(pid, 60000) {AT_THE_GATE}");
    let (ended, _) = tokio::join!(take(80), once_at_the_gate(&mut keeper, 1, end));
    assert!(ended.is_err());
    let both = try_join_all([take(50), take(50)]);
    let (taken, _) = tokio::join!(both, once_at_the_gate(&mut keeper, 2, OPEN.to_owned()));
    assert_eq!(taken?.iter().sum::<usize>(), 80);
    Ok(())
}

#[tokio::test]
async fn claim_in_flight_does_not_use_another_agents_limit() -> Result<()> {
    let db = Database::create().await?;
    let first = agent(&db.url()).await?;
    // Their ids end alike, so they have one place in shared memory.
    let second = Uuid::from_u128(first.as_u128() ^ (1 << 32));
    let mut keeper = db.session().await?;
    let register = format!("insert into devart.agents (id, name) values ('{second}', 'second')");
    run_sql(&mut keeper, format!("{register}; {GATE}")).await?;

    let url = db.url();
    let both = try_join_all([first, second].map(|agent| take(&url, agent, 80)));
    let (taken, _) = tokio::join!(both, once_at_the_gate(&mut keeper, 2, OPEN.to_owned()));
    assert_eq!(taken?, [80, 80]);
    Ok(())
}

in_two_sizes!(heartbeats_hide_no_task_from_the_count, 150, 1_000);
async fn heartbeats_hide_no_task_from_the_count(heartbeats: u32) -> Result<()> {
    let db = Database::create().await?;
    let agent = agent(&db.url()).await?;
    assert_eq!(take(&db.url(), agent, 80).await?, 80);
    let is_beating = Cell::new(true);
    let beat = async {
        for _ in 0..heartbeats {
            let heartbeat = sqlx::query("select devart.agent_heartbeat($1)").bind(agent);
            heartbeat.execute(&db.owner).await?;
        }
        is_beating.set(false);
        anyhow::Ok(())
    };
    let claim = async || {
        let mut session = db.session().await?;
        while is_beating.get() {
            assert_eq!(claim_batch(&mut session, agent, 80).await?.len(), 0);
        }
        anyhow::Ok(())
    };
    tokio::try_join!(beat, claim(), claim(), claim())?;
    Ok(())
}

#[tokio::test]
async fn the_limit_holds_on_a_server_whose_spare_memory_went_to_locks() -> Result<()> {
    let plain = cluster::own(ClusterOptions {
        preload: false,
        ..ClusterOptions::for_tests()
    })?;
    let url = plain.url("devart");
    let mut keeper = PgConnection::connect(&url).await?;
    let use_up = "do $$ begin
            perform pg_advisory_xact_lock(n) from generate_series(1, 1000000) n;
            assert false;
        exception when out_of_memory then end $$";
    run_sql(&mut keeper, use_up.to_owned()).await?;
    let agent = agent(&url).await?;
    run_sql(&mut keeper, GATE.to_owned()).await?;
    let take = |batch| take(&url, agent, batch);

    let (first, beside) = tokio::join!(take(50), async {
        once_at_the_gate(&mut keeper, 1, "set lock_timeout = '10s'".to_owned()).await;
        let beside = claim_batch(&mut keeper, agent, 50).await?.len();
        run_sql(&mut keeper, OPEN.to_owned()).await?;
        anyhow::Ok(beside)
    });
    assert_eq!([first?, beside?, take(50).await?], [50, 0, 30]);
    Ok(())
}

#[tokio::test]
async fn capacity_freed_by_a_rolled_back_transaction_does_not_count() -> Result<()> {
    let preloaded = cluster::durable().await?;
    let url = preloaded.url("devart");
    for (begin, undo) in [
        ("begin", "rollback"),
        ("begin; savepoint s", "rollback to s"),
    ] {
        let agent = agent(&url).await?;
        let mut session = PgConnection::connect(&url).await?;
        let mut complete = String::new();
        for held in claim_batch(&mut session, agent, 80).await? {
            let (task, lease) = (held.task_id, held.lease_token);
            complete += &format!("select devart.complete_task('{task}', '{lease}');");
        }
        let claim = format!("select devart.claim_tasks('{agent}', 1)");
        run_sql(&mut session, format!("{begin}; {complete} {claim}; {undo}")).await?;
        let more = claim_batch(&mut session, agent, 5).await?;
        assert!(more.is_empty(), "{undo}");
    }
    Ok(())
}

/// Runs the statement as soon as so many claims wait.
async fn once_at_the_gate(keeper: &mut PgConnection, claims: usize, statement: String) {
    let look = format!("select 1 / (count(*) = {claims})::int {AT_THE_GATE}");
    let are_there = async || run_sql(keeper, look.clone()).await.ok();
    eventually("the claims are at the gate", are_there).await;
    run_sql(keeper, statement).await.expect("it is done");
}
