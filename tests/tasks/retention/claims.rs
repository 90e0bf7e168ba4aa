//! Finished tasks cost others nothing as long as they are there.

use anyhow::Result;
use serde_json::json;

use crate::support::looks::looks;
use crate::support::queue::create;
use crate::support::{Database, run_sql};

/// How long they take beside ten million: `devart-bench finished`.
#[tokio::test]
async fn claim_and_completion_reads_do_not_grow_with_finished_tasks() -> Result<()> {
    const TABLES: [&str; 6] = [
        "tasks",
        "tasks_pkey",
        "tasks_claim_idx",
        "tasks_in_progress_idx",
        "tasks_list_idx",
        "tasks_agent_idx",
    ];
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    create(&db.owner, json!({"title": "t"})).await?;
    let work = format!(
        "select d.status from devart.claim_next_task('{}') c
         cross join lateral devart.complete_task(c.task_id, c.lease_token) d",
        agent.id
    );
    let mut read = Vec::new();
    for finished in [0, 20_000] {
        let fill = format!(
            "set session_replication_role = replica;
             insert into devart.tasks (title, status, priority, agent_id, finished_at)
             select 'ended', 'DONE', 'MEDIUM', '{}', now() from generate_series(1, {finished})",
            agent.id
        );
        run_sql(&mut db.session().await?, fill).await?;
        // A session remembers where it found work.
        let mut session = db.session().await?;
        run_sql(&mut session, "vacuum analyze devart.tasks".to_owned()).await?;
        read.push(looks(&mut session, &TABLES, &work).await?);
    }
    // What was taken back may have left an entry or two.
    assert!(read[0] > 0 && read[1] < read[0] + 10, "{read:?}");
    Ok(())
}
