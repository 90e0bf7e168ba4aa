//! `devart why` shows the error of each attempt.

use anyhow::Result;
use serde_json::json;

use crate::support::Database;
use crate::support::cli::in_clone;
use crate::support::queue::{claim, create, make_due};

const TRACEBACK: &str =
    "Traceback (most recent call last):\n  File \"a.py\", line 3\nKeyError: 'x'\n";

#[tokio::test]
async fn each_attempt_has_its_exception_and_then_its_traceback() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let id = create(&db.owner, json!({"title": "t", "max_retries": 2})).await?;
    let from_sdk = format!("KeyError: 'x'\n\n{TRACEBACK}");
    for (attempt, error) in [TRACEBACK, &from_sdk, &from_sdk].into_iter().enumerate() {
        if attempt > 0 {
            make_due(&db.owner, id).await?;
            db.maintain().await?;
        }
        let held = claim(&db.owner, agent.id).await?.expect("the task");
        sqlx::query("select devart.report_task_failure($1, $2, $3)")
            .bind(id)
            .bind(held.lease_token)
            .bind(error)
            .execute(&db.owner)
            .await?;
    }
    let said = in_clone(&db, &["why", &id.to_string()])?.ok().stdout;
    let first = said.lines().next().unwrap_or_default();
    assert!(
        first.contains("KeyError: 'x'") && !first.contains("Traceback"),
        "{said}"
    );
    for attempt in 1..=3 {
        let expected = format!(
            "Attempt {attempt}: KeyError: 'x'\n    Traceback (most recent call last):\n      \
             File \"a.py\", line 3\n    KeyError: 'x'\n"
        );
        assert!(said.contains(&expected), "{said}");
    }
    Ok(())
}
