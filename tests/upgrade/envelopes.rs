//! Tool results that the TypeScript SDK stored in an envelope are unwrapped.

use anyhow::Result;
use devart_migrate::migrate;

use super::install;
use crate::support::Database;

/// A stored result, and the result and `extra` after the upgrade. `None` means unchanged.
const RESULTS: [(&str, Option<&str>, Option<&str>); 5] = [
    (
        r#"{"devart:record":{"result":"{\"a\":\"\\u0000\",\"extra\":{}}","extra":{"steps":["\u0000"]}}}"#,
        Some(r#"{"a":"\u0000","extra":{}}"#),
        Some(r#"{"steps":["\u0000"]}"#),
    ),
    (
        r#"{"devart:record":{"error":"Closed","result":"{\"name\":\"Error\"}","extra":{}}}"#,
        Some(r#"{"name":"Error"}"#),
        None,
    ),
    (
        r#"{"devart:record":{"result":"text","extra":{}}}"#,
        None,
        None,
    ),
    (
        r#"{"devart:record":{"a":[{"b":1,"extra":{}}]}}"#,
        None,
        None,
    ),
    (r#"{"result":"1","extra":{}}"#, None, None),
];

#[tokio::test]
async fn enveloped_tool_results_are_unwrapped_and_others_are_kept() -> Result<()> {
    let db = Database::empty().await?;
    install(&mut db.session().await?, "0.7.0").await?;
    let insert = "insert into devart.tool_calls (tool, effect, outcome, result, project_id)
        values ($1, 'pure', 'succeeded', $2, '00000000-0000-0000-0000-000000000001')";
    for (number, (stored, ..)) in RESULTS.into_iter().enumerate() {
        sqlx::query(insert)
            .bind(format!("enveloped_{number}"))
            .bind(stored)
            .execute(&db.owner)
            .await?;
    }
    migrate(&db.url()).await?;

    for (number, (stored, result, extra)) in RESULTS.into_iter().enumerate() {
        let row: (String, Option<String>) =
            sqlx::query_as("select result, extra from devart.tool_calls where tool = $1")
                .bind(format!("enveloped_{number}"))
                .fetch_one(&db.owner)
                .await?;
        assert_eq!(row.0, result.unwrap_or(stored));
        assert_eq!(row.1.as_deref(), extra);
    }
    Ok(())
}
