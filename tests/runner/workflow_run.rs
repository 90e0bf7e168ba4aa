//! A shell command under the runner does the tasks of a workflow, in their order.

use anyhow::Result;
use serde_json::{Value, json};

use crate::support::Database;
use crate::support::api::Api;
use crate::support::cli::{Folder, in_clone, without_database};
use crate::support::statements::until;

const WORKFLOW: &str = "
name: shout
templates:
  - key: first
    title_template: hello
  - key: second
    title_template: '{{ tasks.first.result }} again'
    depends_on: [first]
";

#[tokio::test]
async fn the_output_of_a_command_reaches_the_next_task() -> Result<()> {
    let (db, folder) = (Database::create().await?, Folder::new()?);
    let api = Api::start(&db).await?;
    let file = folder.write("shout.yaml", WORKFLOW)?;
    in_clone(&db, &["workflow", "apply", &file])?.ok();
    in_clone(&db, &["workflow", "run", "shout"])?.ok();

    let runner = without_database(
        &folder,
        &["agent", "run", "--no-sandbox", "--", "tr", "a-z", "A-Z"],
    )?;
    let _runner = tokio::process::Command::from(runner)
        .env("PATH", "/usr/bin:/bin")
        .env("TMPDIR", folder.path(""))
        .env("DEVART_API_URL", &api.url)
        .env("DEVART_API_KEY", db.agent(&[]).await?.key)
        .stdout(std::process::Stdio::null())
        .kill_on_drop(true)
        .spawn()?;

    until(&db, "select status = 'COMPLETED' from devart.workflow_runs").await;
    let results = "select jsonb_agg(result order by created_at) from devart.tasks";
    let results: Value = sqlx::query_scalar(results).fetch_one(&db.owner).await?;
    assert_eq!(results, json!(["HELLO", "HELLO AGAIN"]));
    Ok(())
}
