//! What a failure does to a run.

use anyhow::Result;
use serde_json::json;
use uuid::Uuid;

use super::{World, template};

async fn failing(world: &World, rule: serde_json::Value) -> Result<Uuid> {
    world
        .run(json!([
            template("a", rule),
            template("other", json!({"depends_on": ["begin"]})),
            template("begin", json!({"priority": "LOW"})),
            template("b", json!({"depends_on": ["a"]})),
            template("c", json!({"depends_on": ["b", "other"]})),
        ]))
        .await
}

#[tokio::test]
async fn permanently_failed_template_fails_the_run() -> Result<()> {
    let world = World::create().await?;
    let run_id = failing(&world, json!({})).await?;
    world.lose("a").await?;
    let reason = Some("a failed: it broke".to_owned());
    assert_eq!(world.status(run_id).await?, ("FAILED".to_owned(), reason));
    assert!(
        world.finish_all().await?.is_empty(),
        "the rest was cancelled"
    );
    let templates = world.templates(run_id).await?;
    assert_eq!(
        (&*templates["a"], &*templates["c"]),
        ("FAILED", "CANCELLED")
    );
    Ok(())
}

#[tokio::test]
async fn run_continues_after_an_optional_template_fails() -> Result<()> {
    let world = World::create().await?;
    let run_id = failing(&world, json!({"when_exhausted": "skip"})).await?;
    world.lose("a").await?;
    assert_eq!(world.finish_all().await?, ["b", "begin", "other", "c"]);
    assert_eq!(world.status(run_id).await?.0, "COMPLETED");

    let run_id = failing(&world, json!({"on_failure": "skip_cascade"})).await?;
    world.lose("a").await?;
    assert_eq!(world.finish_all().await?, ["begin", "other"]);
    assert_eq!(world.status(run_id).await?.0, "COMPLETED");
    Ok(())
}

#[tokio::test]
async fn compensation_runs_only_after_the_failure() -> Result<()> {
    let world = World::create().await?;
    let pay = json!({"when_exhausted": "compensate", "compensate_with": "refund"});
    let templates = json!([
        template("pay", pay),
        template(
            "refund",
            json!({"title_template": "{{ tasks.pay.status }}"})
        ),
    ]);
    let good = world.run(templates.clone()).await?;
    world.finish("pay", json!(null)).await?;
    assert!(world.finish_all().await?.is_empty());
    assert_eq!(world.status(good).await?.0, "COMPLETED");

    let bad = world.run(templates).await?;
    world.lose("pay").await?;
    assert_eq!(world.status(bad).await?.0, "RUNNING");
    world.finish("FAILED", json!(null)).await?;
    let reason = Some("pay failed, refund has compensated for it".to_owned());
    assert_eq!(world.status(bad).await?, ("FAILED".to_owned(), reason));
    Ok(())
}

#[tokio::test]
async fn a_cancelled_or_deleted_task_counts_as_failed() -> Result<()> {
    let world = World::create().await?;
    for function in ["cancel_task", "delete_task"] {
        let run_id = world.run(json!([template("a", json!({}))])).await?;
        let sql =
            format!("select devart.{function}(id) from devart.tasks where workflow_run_id = $1");
        sqlx::query(sqlx::AssertSqlSafe(sql))
            .bind(run_id)
            .execute(&world.db.owner)
            .await?;
        assert_eq!(world.status(run_id).await?.0, "FAILED", "{function}");
    }
    Ok(())
}

#[tokio::test]
async fn failure_to_create_a_successor_does_not_fail_the_completion() -> Result<()> {
    let world = World::create().await?;
    let broken = json!({"depends_on": ["a"], "title_template": "{{ tasks.a.result.name }}"});
    let run_id = world
        .run(json!([template("a", json!({})), template("b", broken)]))
        .await?;
    world.finish("a", json!({"nam": 1})).await?;
    let (status, reason) = world.status(run_id).await?;
    assert_eq!(status, "FAILED");
    let told = "b failed: title_template has an unknown variable: tasks.a.result.name";
    assert_eq!(reason.as_deref(), Some(told));
    let failed = "select title || ': ' || last_error from devart.tasks
                  where workflow_run_id = $1 and status = 'FAILED'";
    let failed: String = world.value(failed, run_id).await?;
    assert!(failed.starts_with("b: title_template"), "{failed}");
    Ok(())
}

#[tokio::test]
async fn compensation_is_not_cancelled_by_another_failure() -> Result<()> {
    let world = World::create().await?;
    let undone_by = |key: &str| json!({"when_exhausted": "compensate", "compensate_with": key});
    let templates = json!([
        template("book", undone_by("undo_book")),
        template("pay", undone_by("undo_pay")),
        template("other", json!({})),
        template("more", json!({"depends_on": ["other"]})),
        template("undo_book", json!({})),
        template("undo_pay", json!({})),
    ]);
    let run_id = world.run(templates).await?;
    for title in ["book", "pay"] {
        world.lose(title).await?;
    }
    world.lose("other").await?;
    assert_eq!(world.status(run_id).await?.0, "RUNNING");
    assert_eq!(world.finish_all().await?, ["undo_book", "undo_pay"]);
    let reason = "other failed: it broke; book failed, undo_book has compensated for it; \
                  pay failed, undo_pay has compensated for it";
    let status = world.status(run_id).await?;
    assert_eq!(status, ("FAILED".to_owned(), Some(reason.to_owned())));
    Ok(())
}
