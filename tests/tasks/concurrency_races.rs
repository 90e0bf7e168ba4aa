//! Concurrency keys under load, while agents are killed.

use std::time::Duration;

use anyhow::{Context, Result};
use futures::future::try_join_all;
use sqlx::PgConnection;

use crate::support::queue::{claim_batch, complete_batch, expire_lease};
use crate::support::{Database, run_sql};

const SESSIONS: usize = 16;
const BATCHES_EACH: i64 = 4;
const TASKS: i64 = SESSIONS as i64 * BATCHES_EACH * 12;

/// Two lanes without an online agent are each offered all free slots, so claims compete for them.
const CREATE: &str = "
    insert into devart.tasks (
        title, concurrency_key, concurrency_limit, priority, required_capabilities)
    select 'task', 'key ' || n, 1 + n % 3,
        (enum_range(null::devart.task_priority))[1 + floor(random() * 4)],
        case when random() < 0.5 then '{gpu}' else '{}' end::text[]
    from generate_series(1, 12) n order by random()";

/// Keys that had more running tasks than their limit at any point of the history.
const EXCEEDED: &str = "
    select distinct concurrency_key from (
        select t.concurrency_key, t.concurrency_limit,
            sum(case e.to_status when 'IN_PROGRESS' then 1 else -1 end)
                over (partition by t.concurrency_key order by e.id) as running
        from devart.task_events e join devart.tasks t on t.id = e.task_id
        where 'IN_PROGRESS' in (e.from_status, e.to_status)) h
    where running > concurrency_limit";

async fn all_done(session: &mut PgConnection) -> sqlx::Result<bool> {
    sqlx::query_scalar("select count(*) = $1 from devart.tasks where status = 'DONE'")
        .bind(TASKS)
        .fetch_one(session)
        .await
}

/// Creates its share of the tasks and works until all are done. It dies once with a batch that it
/// has claimed, and once before its claim commits.
async fn work(db: &Database) -> Result<()> {
    let agent = db.generalist(&["gpu"]).await?;
    let mut session = db.session().await?;
    let (mut created, mut has_died) = (0, false);
    while !all_done(&mut session).await? {
        if created < BATCHES_EACH {
            sqlx::query(CREATE).execute(&mut session).await?;
            created += 1;
        }
        let claims = claim_batch(&mut session, agent.id, 5).await?;
        if claims.is_empty() {
            tokio::time::sleep(Duration::from_millis(20)).await;
        } else if has_died {
            let outcomes = complete_batch(&mut session, &claims).await?;
            assert_eq!(outcomes, vec!["DONE"; claims.len()]);
        } else {
            has_died = true;
            run_sql(&mut session, "begin".to_owned()).await?;
            claim_batch(&mut session, agent.id, 5).await?;
            drop(session);
            session = db.session().await?;
            for claim in &claims {
                expire_lease(&mut session, claim.task_id).await?;
            }
        }
    }
    Ok(())
}

async fn maintain(db: &Database) -> Result<()> {
    let mut session = db.session().await?;
    while !all_done(&mut session).await? {
        let done = db.maintain().await?;
        assert!(done["failed"].is_null(), "{done}");
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn sixteen_sessions_exceed_no_limit_and_finish_every_task() -> Result<()> {
    let db = Database::create().await?;
    db.set("max_rescues", SESSIONS.into()).await?;
    let workers = try_join_all((0..SESSIONS).map(|_| work(&db)));
    let all = futures::future::try_join(workers, maintain(&db));
    tokio::time::timeout(Duration::from_secs(300), all)
        .await
        .context("tasks are stuck")??;

    let exceeded: Vec<String> = sqlx::query_scalar(EXCEEDED).fetch_all(&db.owner).await?;
    assert!(exceeded.is_empty(), "{exceeded:?}");
    let (rescued, queued): (i64, i64) = sqlx::query_as(
        "select sum(rescue_count), (select count(*) from devart_private.key_queue)
         from devart.tasks",
    )
    .fetch_one(&db.owner)
    .await?;
    assert!(rescued > 0);
    assert_eq!(queued, 0);
    Ok(())
}
