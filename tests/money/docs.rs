//! The blocks of code in the guides to budgets, metering and holds run, and answer what they say.

use std::io::Write;
use std::process::{Command, Stdio};

use anyhow::{Context, Result, ensure};

use crate::support::Database;
use crate::support::api::Api;
use crate::support::budget::{audit, service};
use crate::support::documents::blocks;
use crate::support::python::python;

const DOCUMENT: &str = concat!(
    include_str!("../../docs/guides/budgets.md"),
    include_str!("../../docs/guides/metering.md"),
    include_str!("../../docs/guides/holds.md"),
);

/// What SQL says is answered: behind a statement, or rows of several columns on lines of their own.
fn promised(sql: &str) -> Vec<&str> {
    sql.lines()
        .filter_map(|line| match line.strip_prefix("-- ") {
            Some(comment) => comment.contains('|').then_some(comment),
            None => line.split_once("; -- ").map(|(_, answer)| answer),
        })
        .collect()
}

/// What `psql` prints for a block, in which `:'service'` is this one.
fn told_by_psql(db: &Database, sql: &str, service: &str) -> Result<String> {
    let mut command: Command = db.cluster().program("psql");
    let mut child = command
        .args(["-X", "-q", "-A", "-t", "-v", "ON_ERROR_STOP=1"])
        .args(["-v", &format!("service={service}"), "-d", &db.url()])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()?;
    let mut input = child.stdin.take().context("psql's input")?;
    input.write_all(sql.as_bytes())?;
    drop(input);
    let output = child.wait_with_output()?;
    ensure!(output.status.success(), "psql failed: {sql}");
    Ok(String::from_utf8(output.stdout)?)
}

#[tokio::test]
async fn sql_examples_return_their_documented_output() -> Result<()> {
    let blocks = blocks(DOCUMENT, "sql");
    assert!(blocks.len() >= 3, "{blocks:?}");
    for sql in blocks {
        let db = Database::create().await?;
        // The example makes its own, and there is no other.
        let id = match sql.contains(":'service'") {
            true => service(&db.owner, "model", "10").await?.to_string(),
            false => String::new(),
        };
        let told = told_by_psql(&db, sql, &id)?;
        let told: Vec<&str> = told.lines().collect();
        assert!(!told.is_empty(), "{sql}");
        assert_eq!(told, promised(sql), "{sql}");
        audit(&db.owner).await;
    }
    Ok(())
}

#[tokio::test]
async fn python_examples_print_their_documented_output() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let agent = db.agent(&[]).await?;
    let id = service(&db.owner, "model", "10").await?;
    sqlx::query(
        "select devart.set_service_price($1, 'input_token', 0.0000025),
                devart.set_service_price($1, 'output_token', 0.00001)",
    )
    .bind(id)
    .execute(&db.owner)
    .await?;
    let [block] = blocks(DOCUMENT, "python")[..] else {
        panic!("the amounts that others print would depend on it");
    };
    let script = format!(
        "import os\nfrom devart import AgentSDK\nagent = AgentSDK.from_env()\n\
         service = os.environ['SERVICE']\n{block}\nagent.close()\n"
    );
    let output = python("sdk")?
        .args(["-c", &script])
        .env_remove("RABBITMQ_URL")
        .env("DEVART_API_URL", &api.url)
        .env("DEVART_API_KEY", &agent.key)
        .env("SERVICE", id.to_string())
        .output()
        .await?;
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{errors}");
    let printed = String::from_utf8(output.stdout)?;
    let promised = block.lines().filter_map(|line| line.split_once("  # "));
    let promised: Vec<&str> = promised.map(|(_, answer)| answer).collect();
    assert_eq!(printed.lines().collect::<Vec<_>>(), promised);
    audit(&db.owner).await;
    Ok(())
}
