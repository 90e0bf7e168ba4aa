//! SQL as an operator, for setting a test up and for waiting.

use anyhow::Result;

use super::wait::eventually;
use super::{Database, run_sql};

pub async fn sql(db: &Database, statements: &str) -> Result<()> {
    Ok(run_sql(&mut db.session().await?, statements.to_owned()).await?)
}

pub async fn until(db: &Database, query: &'static str) {
    eventually(query, async || {
        let is_true: bool = sqlx::query_scalar(query).fetch_one(&db.owner).await.ok()?;
        is_true.then_some(())
    })
    .await;
}
