//! One task for each element of a list.

use anyhow::Result;
use serde_json::{Value, json};
use uuid::Uuid;

use super::{World, template};
use crate::support::queue::{claim, create};
use crate::support::sqlstate;

fn each(more: Value) -> Value {
    let mut read = json!({"for_each": "variables.files", "title_template": "{{ item }}"});
    let members = read.as_object_mut().expect("an object");
    members.extend(more.as_object().expect("an object").clone());
    template("read", read)
}

fn summary() -> Value {
    let payload = json!({"all": "{{ tasks.read.items }}", "results": "{{ tasks.read.result }}"});
    template(
        "summary",
        json!({"depends_on": ["read"], "payload_template": payload}),
    )
}

#[tokio::test]
async fn results_are_in_the_order_of_the_list() -> Result<()> {
    let world = World::create().await?;
    let workflow_id = world.workflow(json!([each(json!({})), summary()])).await?;
    let run_id = world
        .trigger(workflow_id, json!({"files": ["a", "b", "c"]}))
        .await?;
    let (first, second, third) = (
        world.take().await?,
        world.take().await?,
        world.take().await?,
    );
    for held in [&third, &first, &second] {
        world.complete(held, json!(held.title)).await?;
    }
    let payload =
        "select payload from devart.tasks where workflow_run_id = $1 and title = 'summary'";
    let payload: Value = world.value(payload, run_id).await?;
    assert_eq!(payload["results"], json!(["a", "b", "c"]));
    assert_eq!(payload["all"][1], json!({"status": "DONE", "result": "b"}));
    Ok(())
}

#[tokio::test]
async fn results_from_several_repositories_belong_to_none() -> Result<()> {
    let world = World::create().await?;
    let workflow_id = world.workflow(json!([each(json!({})), summary()])).await?;
    for (repositories, expected) in [
        (["o/a", "o/a"], "external o/a"),
        (["o/a", "o/b"], "external"),
        (["o/a", "unknown"], "external"),
    ] {
        let run_id = world
            .trigger(workflow_id, json!({"files": repositories}))
            .await?;
        sqlx::raw_sql(
            "begin; set local role devart_owner;
             update devart.tasks set trust = 'external', repository = nullif(title, 'unknown')
             where status = 'TODO'; commit",
        )
        .execute(&world.db.owner)
        .await?;
        world.finish_all().await?;
        let trust = "select concat_ws(' ', trust, repository) from devart.tasks
                     where workflow_run_id = $1 and title = 'summary'";
        assert_eq!(world.value::<String>(trust, run_id).await?, expected);
    }
    Ok(())
}

#[tokio::test]
async fn an_empty_list_is_done_at_once() -> Result<()> {
    let world = World::create().await?;
    let workflow_id = world.workflow(json!([each(json!({})), summary()])).await?;
    world.trigger(workflow_id, json!({"files": []})).await?;
    assert_eq!(world.finish_all().await?, ["summary"]);
    Ok(())
}

#[tokio::test]
async fn anything_but_a_list_fails_with_its_reason_and_is_not_retried() -> Result<()> {
    let world = World::create().await?;
    let workflow_id = world.workflow(json!([each(json!({}))])).await?;
    for (files, reason) in [
        (
            json!("a"),
            "read failed: for_each must evaluate to a list, not a text",
        ),
        (
            json!(null),
            "read failed: for_each must evaluate to a list, not null",
        ),
        (
            json!(vec![1; 1001]),
            "read failed: for_each produces 1001 elements, but max_items is 1000",
        ),
    ] {
        let run_id = world.trigger(workflow_id, json!({"files": files})).await?;
        assert_eq!(
            world.status(run_id).await?,
            ("FAILED".to_owned(), Some(reason.to_owned()))
        );
    }
    assert!(world.finish_all().await?.is_empty());
    Ok(())
}

#[tokio::test]
async fn fan_out_succeeds_at_its_success_threshold() -> Result<()> {
    let world = World::create().await?;
    let workflow_id = world
        .workflow(json!([each(json!({"min_success": 2})), summary()]))
        .await?;
    let run_id = world
        .trigger(workflow_id, json!({"files": ["a", "b", "c"]}))
        .await?;
    world.lose("a").await?;
    assert_eq!(world.finish_all().await?, ["b", "c", "summary"]);
    let payload =
        "select payload from devart.tasks where workflow_run_id = $1 and title = 'summary'";
    let payload: Value = world.value(payload, run_id).await?;
    assert_eq!(payload["results"], json!([null, "b", "c"]));
    assert_eq!(payload["all"][0]["status"], "FAILED");

    let run_id = world
        .trigger(workflow_id, json!({"files": ["a", "b", "c"]}))
        .await?;
    world.lose("a").await?;
    world.lose("b").await?;
    assert_eq!(world.status(run_id).await?.0, "FAILED");
    assert!(
        world.finish_all().await?.is_empty(),
        "the third was cancelled"
    );
    Ok(())
}

#[tokio::test]
async fn fan_out_respects_its_parallelism_limit() -> Result<()> {
    let world = World::create().await?;
    let workflow_id = world
        .workflow(json!([each(json!({"max_parallel": 2}))]))
        .await?;
    let run_id = world
        .trigger(workflow_id, json!({"files": ["a", "b", "c", "d"]}))
        .await?;
    let (first, second) = (world.take().await?, world.take().await?);
    assert!(claim(&world.db.owner, world.agent.id).await?.is_none());
    world.complete(&second, json!(null)).await?;
    let third = world.take().await?;
    assert_eq!(third.title, "c");
    assert!(claim(&world.db.owner, world.agent.id).await?.is_none());
    world.complete(&first, json!(null)).await?;
    world.complete(&third, json!(null)).await?;
    assert_eq!(world.finish_all().await?, ["d"]);
    assert_eq!(world.status(run_id).await?.0, "COMPLETED");
    Ok(())
}

/// A fan-out of a, b and c, one at a time, of which a is done and b, whose turn it is, waits for
/// another task.
async fn with_b_waiting(world: &World) -> Result<Uuid> {
    let owner = &world.db.owner;
    let each = each(json!({"max_parallel": 1, "min_success": 2}));
    let workflow_id = world.workflow(json!([each])).await?;
    let files = json!({"files": ["a", "b", "c"]});
    let run_id = world.trigger(workflow_id, files).await?;
    let first = world.take().await?;
    let before = create(owner, json!({"title": "before", "priority": "LOW"})).await?;
    sqlx::query(
        "insert into devart.task_dependencies (task_id, depends_on)
         select id, $1 from devart.tasks where title = 'b' and finished_at is null",
    )
    .bind(before)
    .execute(owner)
    .await?;
    world.complete(&first, json!(null)).await?;
    Ok(run_id)
}

#[tokio::test]
async fn task_with_a_slot_still_waits_for_its_dependencies() -> Result<()> {
    let world = World::create().await?;
    let run_id = with_b_waiting(&world).await?;
    assert_eq!(world.finish_all().await?, ["before", "b", "c"]);
    assert_eq!(world.status(run_id).await?.0, "COMPLETED");
    Ok(())
}

#[tokio::test]
async fn cancelled_or_deleted_task_passes_its_slot_on() -> Result<()> {
    let world = World::create().await?;
    for end in [
        "select devart.cancel_task(id) from devart.tasks where title = 'b' and finished_at is null",
        "select devart.delete_task(id) from devart.tasks where title = 'b' and finished_at is null",
    ] {
        let run_id = with_b_waiting(&world).await?;
        sqlx::raw_sql(end).execute(&world.db.owner).await?;
        world.db.maintain().await?;
        assert_eq!(world.finish_all().await?, ["c", "before"], "{end}");
        assert_eq!(world.status(run_id).await?.0, "COMPLETED", "{end}");
    }
    Ok(())
}

#[tokio::test]
async fn a_result_stays_while_the_run_may_read_it() -> Result<()> {
    let world = World::create().await?;
    let workflow_id = world.workflow(json!([each(json!({})), summary()])).await?;
    let files = json!({"files": ["a", "b"]});
    let run_id = world.trigger(workflow_id, files).await?;
    world.finish("a", json!(1)).await?;
    let delete = "select devart.delete_task(id) from devart.tasks
                  where workflow_run_id = $1 and status = 'DONE' limit 1";
    let delete = || sqlx::query(delete).bind(run_id).execute(&world.db.owner);
    assert_eq!(sqlstate(&delete().await), "55000");
    world.finish_all().await?;
    delete().await?;
    Ok(())
}

#[tokio::test]
async fn a_text_result_gives_its_json_and_other_text_fails_a_new_version() -> Result<()> {
    let world = World::create().await?;
    let read = json!({"depends_on": ["plan"], "for_each": "tasks.plan.result.files | default([])"});
    let templates = json!([template("plan", json!({})), each(read)]);
    let new = world.workflow(templates.clone()).await?;
    let old = world.workflow(templates).await?;
    sqlx::query("update devart.task_templates set strict_for_each = false where workflow_id = $1")
        .bind(old)
        .execute(&world.db.owner)
        .await?;
    let files = r#"{"files": ["a.py"]}"#;
    let stored = "select result from devart.tasks where workflow_run_id = $1 and title = 'plan'";
    for (workflow_id, text, titles, status) in [
        (new, files, vec!["a.py"], "COMPLETED"),
        (old, files, vec!["a.py"], "COMPLETED"),
        (new, "Read a.py", vec![], "FAILED"),
        (old, "Read a.py", vec![], "COMPLETED"),
    ] {
        let run_id = world.trigger(workflow_id, json!({})).await?;
        world.finish("plan", json!(text)).await?;
        assert_eq!(world.finish_all().await?, titles);
        assert_eq!(world.status(run_id).await?.0, status);
        assert_eq!(world.value::<Value>(stored, run_id).await?, text);
    }
    Ok(())
}
