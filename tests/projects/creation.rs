//! Creating the second project drops indexes of tables that other transactions are using.

use anyhow::Result;

use crate::support::projects::Project;
use crate::support::statements::{sql, until};
use crate::support::{Database, refusal, run_sql, sqlstate};

/// Maintenance, for example, reads schedules and then agents in one transaction.
#[tokio::test]
async fn project_creation_does_not_deadlock_with_readers() -> Result<()> {
    let is_waiting = "select count(*) > 0 from pg_stat_activity
        where datname = current_database() and wait_event in ('relation', 'PgSleep')";
    for first in ["agents", "schedules", "workflows"] {
        let db = Database::create().await?;
        let mut reader = db.session().await?;
        // In a deadlock, however brief, the reader would be the victim.
        let begin = format!("begin; set deadlock_timeout = '1ms'; select from devart.{first}");
        run_sql(&mut reader, begin).await?;
        let read = async {
            until(&db, is_waiting).await;
            let rest = "select from devart.agents, devart.schedules, devart.workflows; commit";
            run_sql(&mut reader, rest.to_owned()).await
        };
        let (project, ()) = tokio::try_join!(Project::create(&db, "team"), read)?;
        sql(&db, "select devart.register_agent('triage')").await?;
        project.agent(&db, "triage", &[]).await?;
    }
    Ok(())
}

#[tokio::test]
async fn project_creation_times_out_during_a_backup_and_later_ones_do_not_wait() -> Result<()> {
    let db = Database::create().await?;
    let (mut backup, mut admin) = (db.session().await?, db.session().await?);
    let read = "begin; select from devart.workflows";
    run_sql(&mut backup, read.to_owned()).await?;
    // Set inside a statement, the timeout shortens the retries but cannot cancel that statement.
    let create = "select devart.create_project('team')
        from set_config('statement_timeout', '1ms', true)";
    let refused = run_sql(&mut admin, create.to_owned()).await;
    assert_eq!(sqlstate(&refused), "55000");
    assert!(refusal(refused).contains("backup or long transaction"));

    run_sql(&mut backup, "commit".to_owned()).await?;
    Project::create(&db, "team").await?;
    run_sql(&mut backup, read.to_owned()).await?;
    Project::create(&db, "third").await?;
    Ok(())
}
