//! A project is deleted while its first row is created: one of the two fails.

use anyhow::Result;
use sqlx::AssertSqlSafe;

use crate::support::{Database, run_sql, sqlstate};

const DELETE: &str = "select devart.delete_project('shop')";

#[tokio::test(flavor = "multi_thread")]
async fn no_task_or_agent_is_left_without_its_project() -> Result<()> {
    for create in ["create_task('t')", "register_agent('a')"] {
        let create = format!("set local devart.project = 'shop'; select devart.{create}");
        for (first, second) in [(create.as_str(), DELETE), (DELETE, create.as_str())] {
            let db = Database::create().await?;
            let mut session = db.session().await?;
            run_sql(
                &mut session,
                "select devart.create_project('shop')".to_owned(),
            )
            .await?;
            let mut open = db.owner.begin().await?;
            sqlx::raw_sql(AssertSqlSafe(first.to_owned()))
                .execute(&mut *open)
                .await?;
            let sql = second.to_owned();
            let later = tokio::spawn(async move { run_sql(&mut session, sql).await });
            let later = db.commit_beside(open, later).await?;
            let code = sqlstate(&later);
            assert!(later.is_err() && code != "40P01", "{second}: {code}");
        }
    }
    Ok(())
}
