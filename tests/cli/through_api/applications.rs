//! Customers, files and questions.

use anyhow::{Context, Result};
use serde_json::json;

use super::Admin;
use crate::support::Database;
use crate::support::api::Api;
use crate::support::cli::run;
use crate::support::queue::claim;

#[tokio::test]
async fn a_customers_task_has_files_and_its_question_is_answered() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let (admin, agent) = (Admin::new(&db, &api).await?, db.agent(&[]).await?);
    let file = admin.home.write("in/a+b.bin", [0, 255, 13])?;
    let create = "task create Hi --customer ada --conversation c --budget 0.5 --file";
    admin
        .run(&format!("{create} {file}x"))?
        .refused("cannot read");
    let id = admin.ok(&format!("{create} {file}"))?;
    let budget = sqlx::query_scalar::<_, f64>("select budget_usd::float8 from devart.budgets");
    assert_eq!(budget.fetch_one(&db.owner).await?, 0.5);
    assert!(
        admin
            .ok("task list --customer ada --conversation c")?
            .contains("Hi")
    );
    assert!(!admin.ok("task list --customer bob")?.contains("Hi"));
    assert!(admin.ok(&format!("task files {id}"))?.contains("a+b.bin"));
    let mut download = admin.command(&format!("task download {id} a+b.bin"))?;
    run(download.current_dir(admin.home.path("")))?.ok();
    assert_eq!(std::fs::read(admin.home.path("a+b.bin"))?, [0, 255, 13]);
    run(&mut download)?.refused("exists");

    let lease = claim(&db.owner, agent.id)
        .await?
        .context("a task")?
        .lease_token;
    let ask = json!({
        "lease_token": lease, "step": "q", "text": "How many?", "schema": {"type": "integer"},
    });
    api.agent(&agent)
        .post(&format!("/api/tasks/{id}/questions"), ask)
        .await?
        .expect(200);
    let question = admin.json(&format!("task answer {id}"))?;
    let question = question["id"].as_str().context("an id")?;
    assert!(
        admin
            .ok("inbox")?
            .contains(&format!("{question} question is open"))
    );
    admin
        .run(&format!("task answer {id} two"))?
        .refused("must be a whole number");
    admin.ok(&format!("task answer {question} 2"))?;
    admin
        .run(&format!("task answer {id} 3"))?
        .refused("no open question");
    Ok(())
}
