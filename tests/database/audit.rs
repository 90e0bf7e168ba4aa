//! The audit that follows each test fails that test when it cannot run.

use crate::support::Database;

async fn drop_database_after(statement: &'static str) {
    let db = Database::create().await.expect("a database");
    let outcome = sqlx::raw_sql(statement).execute(&db.owner).await;
    outcome.expect("the statement runs");
}

#[tokio::test]
#[should_panic(expected = "the audit failed")]
async fn a_failed_query_for_stuck_tasks_fails_the_test() {
    drop_database_after("drop function devart_private.overdue_tasks cascade").await;
}

#[tokio::test]
#[should_panic(expected = "the audit failed")]
async fn a_failed_query_of_the_ledger_fails_the_test() {
    drop_database_after("drop function devart_private.audit_budgets cascade").await;
}
