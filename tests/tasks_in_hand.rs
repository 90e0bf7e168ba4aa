//! Many sessions get an agent no more tasks than one does (task_limits.rs).

use anyhow::Result;
use futures::future::try_join_all;
use sqlx::{Connection, PgConnection};
use uuid::Uuid;

use crate::support::queue::{claim_batch, create_many};
use crate::support::wait::eventually;
use crate::support::{Database, cluster, run_sql};

/// Each claim stands still at its first task while somebody has this lock.
const GATE: &str = "
    create function public.gate() returns trigger language plpgsql as $$
        begin perform pg_advisory_xact_lock_shared(1); return new; end $$;
    create trigger gate before update on devart.tasks for each row execute function public.gate();
    select pg_advisory_lock(1)";

const AT_THE_GATE: &str = "from pg_stat_activity where wait_event = 'advisory'";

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

#[tokio::test]
async fn what_other_sessions_have_handed_out_counts_committed_or_not() -> Result<()> {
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
async fn claims_of_the_same_moment_share_the_room_and_one_that_is_ended_leaves_it() -> Result<()> {
    let preloaded = cluster::durable().await?;
    let url = preloaded.url("devart");
    let agent = agent(&url).await?;
    let mut keeper = PgConnection::connect(&url).await?;
    run_sql(&mut keeper, GATE.to_owned()).await?;
    let take = async |batch| -> Result<usize> {
        let mut session = PgConnection::connect(&url).await?;
        Ok(claim_batch(&mut session, agent, batch).await?.len())
    };

    let end = format!("select pg_terminate_backend(pid, 60000) {AT_THE_GATE}");
    let (ended, _) = tokio::join!(take(80), once_at_the_gate(&mut keeper, 1, end));
    assert!(ended.is_err());
    let open = "select pg_advisory_unlock(1)".to_owned();
    let both = try_join_all([take(50), take(50)]);
    let (taken, _) = tokio::join!(both, once_at_the_gate(&mut keeper, 2, open));
    assert_eq!(taken?.iter().sum::<usize>(), 80);
    Ok(())
}

#[tokio::test]
async fn room_that_was_made_and_rolled_back_is_none() -> Result<()> {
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
