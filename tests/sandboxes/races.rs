//! Many at once: quotas hold, nobody waits in a circle, and money adds up.

use anyhow::Result;
use futures::future::{join_all, try_join_all};
use serde_json::json;
use sqlx::PgConnection;
use uuid::Uuid;

use crate::support::budget::{audit, service, standing, usd};
use crate::support::queue::{claim, complete, create_many};
use crate::support::sandboxes::{Runner, request};
use crate::support::{Agent, Database, run_sql, sqlstate};

const ISOLATION_LEVELS: [&str; 3] = ["read committed", "repeatable read", "serializable"];

#[tokio::test]
async fn many_requests_at_once_stay_within_the_quota() -> Result<()> {
    let db = Database::create().await?;
    Runner::start(&db).await?;
    db.set("max_sandboxes_per_agent", json!(5)).await?;
    for level in ISOLATION_LEVELS {
        let agent = db.agent(&[]).await?;
        let requests = (0..32).map(|_| async {
            let mut session = db.session_as(agent.caller()).await?;
            let isolate = format!("set default_transaction_isolation = '{level}'");
            run_sql(&mut session, isolate).await?;
            loop {
                let outcome = sqlstate(&request(&mut session, json!({})).await);
                // Who saw what was before asks again, as everywhere.
                if outcome != "40001" {
                    return anyhow::Ok(outcome);
                }
            }
        });
        let outcomes = try_join_all(requests).await?;
        let counted = |wanted: &str| outcomes.iter().filter(|it| *it == wanted).count();
        let (made, refused) = (counted("ok"), counted("53400"));
        assert_eq!((made, refused), (5, 27), "{level}: {outcomes:?}");
    }
    Ok(())
}

#[tokio::test]
async fn old_snapshot_cannot_exceed_the_quota() -> Result<()> {
    let db = Database::create().await?;
    Runner::start(&db).await?;
    db.set("max_sandboxes_per_agent", json!(1)).await?;
    for (level, expected) in ISOLATION_LEVELS.iter().zip(["53400", "40001", "40001"]) {
        let agent = db.agent(&[]).await?;
        let mut early = db.session_as(agent.caller()).await?;
        let begin = format!("begin isolation level {level}; select from devart.agent_sandboxes");
        run_sql(&mut early, begin).await?;
        request(&mut db.session_as(agent.caller()).await?, json!({})).await?;
        let second = sqlstate(&request(&mut early, json!({})).await);
        assert_eq!(&second, expected, "{level}");
    }
    Ok(())
}

/// What an agent does over and over: a task, a sandbox for it, the end of both in some order.
async fn work(db: &Database, agent: &Agent) -> Result<usize> {
    let mut session: PgConnection = db.session_as(agent.caller()).await?;
    let mut done = 0;
    while let Some(held) = claim(&mut session, agent.id).await? {
        let wanted = json!({"task_id": held.task_id});
        match request(&mut session, wanted).await {
            Ok(id) if done % 2 == 0 => {
                let end = format!("select devart.terminate_sandbox('{id}')");
                run_sql(&mut session, end).await?;
            }
            // Without money it does without.
            outcome => assert!(["ok", "53400"].contains(&sqlstate(&outcome).as_str())),
        }
        complete(&mut session, &held).await?;
        done += 1;
    }
    Ok(done)
}

/// Says that what is wanted runs and that what is not wanted is gone, as often as there is anything.
async fn run(db: &Database, runner: &mut Runner) -> Result<()> {
    let mut quiet = 0;
    while quiet < 3 {
        let seen: Vec<_> = runner
            .desired()
            .await?
            .iter()
            .map(|wanted| {
                let phase = match wanted["status"].as_str() {
                    Some("TERMINATING") => "TERMINATED",
                    Some("SUSPENDED") => "SUSPENDED",
                    _ => "RUNNING",
                };
                json!({"id": wanted["id"], "phase": phase, "generation": wanted["generation"]})
            })
            .collect();
        quiet = if seen.is_empty() { quiet + 1 } else { 0 };
        runner.report(json!(seen)).await?;
        db.maintain().await?;
    }
    Ok(())
}

#[tokio::test]
async fn nothing_is_left_of_sandboxes_and_their_money_adds_up() -> Result<()> {
    let db = Database::create().await?;
    let mut runner = Runner::start(&db).await?;
    let pays = service(&db.owner, "sandboxes", "3").await?;
    let prices = "select devart.set_service_price($1, 'cpu_second', 0.001),
        devart.set_service_price($1, 'gib_second', 0.0001)";
    sqlx::query(prices).bind(pays).execute(&db.owner).await?;
    db.set("sandbox_service", json!("sandboxes")).await?;
    create_many(&db.owner, 60).await?;
    let agents = try_join_all((0..6).map(|_| db.agent(&[]))).await?;
    let work = join_all(agents.iter().map(|agent| work(&db, agent)));
    let (done, ran) = tokio::join!(work, run(&db, &mut runner));
    ran?;
    let done: usize = done.into_iter().sum::<Result<usize>>()?;
    assert_eq!(done, 60);
    // The last ones may have come when the runner had seen nothing for a while.
    run(&db, &mut runner).await?;
    let left: Vec<Uuid> = sqlx::query_scalar(
        "select id from devart.agent_sandboxes where ended_at is null or charge_id is not null",
    )
    .fetch_all(&db.owner)
    .await?;
    assert!(left.is_empty(), "{left:?}");
    let (costs, after) = (
        sqlx::query_scalar("select sum(cost_usd) from devart.agent_sandboxes")
            .fetch_one(&db.owner)
            .await?,
        standing(&db.owner, pays).await?,
    );
    assert_eq!((after.spent_usd, after.held_usd), (costs, usd("0")));
    audit(&db.owner).await;
    Ok(())
}
