//! The number that an autoscaler reads.

use anyhow::{Context, Result};
use serde_json::json;
use sqlx::{Connection, PgConnection};

use crate::support::queue::{claim, complete, create};
use crate::support::{Database, run_sql};

async fn backlog(db: &Database, capabilities: &[&str]) -> Result<i64> {
    let mut scaler = PgConnection::connect(&db.scaler_url()).await?;
    let count = sqlx::query_scalar("select devart.backlog($1)").bind(capabilities.to_vec());
    Ok(count.fetch_one(&mut scaler).await?)
}

#[tokio::test]
async fn the_backlog_counts_claimable_and_running_tasks() -> Result<()> {
    let db = Database::create().await?;
    let first = create(
        &db.owner,
        json!({"title": "t", "required_capabilities": ["a"]}),
    )
    .await?;
    let second = json!({"title": "t", "required_capabilities": ["a", "b"]});
    let second = create(&db.owner, second).await?;
    create(
        &db.owner,
        json!({"title": "blocked", "depends_on": [second]}),
    )
    .await?;
    assert_eq!(backlog(&db, &[]).await?, 0);
    assert_eq!(backlog(&db, &["a"]).await?, 1);
    assert_eq!(backlog(&db, &["b", "a"]).await?, 2);

    let mut session = db.session().await?;
    run_sql(
        &mut session,
        format!("select devart.pause('task', '{first}')"),
    )
    .await?;
    assert_eq!(backlog(&db, &["a"]).await?, 0);
    run_sql(
        &mut session,
        format!("select devart.resume('task', '{first}')"),
    )
    .await?;

    let agent = db.agent(&["a"]).await?;
    let running = claim(&db.owner, agent.id).await?.context("a task")?;
    assert_eq!(backlog(&db, &["a", "b"]).await?, 2);
    run_sql(
        &mut session,
        "select devart.emergency_stop('test')".to_owned(),
    )
    .await?;
    assert_eq!(backlog(&db, &["a", "b"]).await?, 1, "the running task");
    run_sql(&mut session, "select devart.resume_work()".to_owned()).await?;
    complete(&db.owner, &running).await?;
    assert_eq!(backlog(&db, &["a"]).await?, 0);
    Ok(())
}
