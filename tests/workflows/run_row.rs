//! Who completes a task takes no lock on the row of its run, whatever follows from it.

use anyhow::{Result, ensure};
use serde_json::{Value, json};
use uuid::Uuid;

use super::{World, template};
use crate::support::queue::{claim, complete, end_runs, fail};
use crate::support::{refusal, run_sql};

/// Whoever locks a row, however weakly, or changes it leaves their transaction in it.
const TRACE: &str =
    "select concat_ws(' ', xmin, xmax, ctid) from devart.workflow_runs where id = $1";

/// Completes all that is to be had; gives how many tasks that were.
async fn complete_all(world: &World, run_id: Uuid) -> Result<usize> {
    let mut completed = 0;
    while let Some(held) = claim(&world.db.owner, world.agent.id).await? {
        let before: String = world.value(TRACE, run_id).await?;
        complete(&world.db.owner, &held).await?;
        let after: String = world.value(TRACE, run_id).await?;
        ensure!(before == after, "{} has locked its run", held.title);
        completed += 1;
    }
    Ok(completed)
}

fn after_first(more: Value) -> Value {
    let mut second = template("second", more);
    second["depends_on"] = json!(["first"]);
    json!([template("first", json!({})), second])
}

#[tokio::test]
async fn no_completion_locks_its_run_however_that_ends() -> Result<()> {
    let world = World::create().await?;
    let broken = "{{ tasks.first.result.name }}";
    let mut compensated = after_first(json!({
        "title_template": broken, "when_exhausted": "compensate", "compensate_with": "undo",
    }));
    let templates = compensated.as_array_mut().expect("a list");
    templates.push(template("undo", json!({})));
    let many = format!("{:?}", [0; 65]);
    for (templates, tasks, end) in [
        (after_first(json!({})), 2, "COMPLETED"),
        (after_first(json!({"for_each": many})), 66, "COMPLETED"),
        (after_first(json!({"for_each": "[]"})), 1, "COMPLETED"),
        (after_first(json!({"condition": "1 == 2"})), 1, "COMPLETED"),
        (
            after_first(json!({"condition": "1 == 2", "when_unmet": "fail"})),
            1,
            "FAILED",
        ),
        (after_first(json!({"title_template": broken})), 1, "FAILED"),
        (compensated, 2, "FAILED"),
    ] {
        let run_id = world.run(templates.clone()).await?;
        let mut completed = 0;
        for _ in 0..2 {
            completed += complete_all(&world, run_id).await?;
            world.db.maintain().await?;
        }
        let (status, _) = world.status(run_id).await?;
        assert_eq!((completed, &*status), (tasks, end), "{templates}");
    }
    Ok(())
}

#[tokio::test]
async fn run_finished_in_time_does_not_time_out_before_its_end_is_written() -> Result<()> {
    let world = World::create().await?;
    let templates = [template("only", json!({}))];
    let definition = json!({"name": "w", "timeout_seconds": 60, "templates": templates});
    let run_id = world
        .trigger(world.apply(definition).await?, json!({}))
        .await?;
    complete_all(&world, run_id).await?;
    sqlx::query(
        "update devart.workflow_runs
         set began_at = began_at - interval '1 hour', timeout_at = timeout_at - interval '1 hour'",
    )
    .execute(&world.db.owner)
    .await?;
    world.db.maintain().await?;
    assert_eq!(world.status(run_id).await?, ("COMPLETED".to_owned(), None));
    Ok(())
}

#[tokio::test]
async fn one_maintenance_round_completes_the_runs_of_a_busy_second() -> Result<()> {
    let world = World::create().await?;
    let workflow_id = world.workflow(json!([template("only", json!({}))])).await?;
    // One statement each: after seven seconds, a statement leaves new tasks to maintain().
    for _ in 0..300 {
        world.trigger(workflow_id, json!({})).await?;
    }
    while let Some(held) = claim(&world.db.owner, world.agent.id).await? {
        complete(&world.db.owner, &held).await?;
    }
    assert_eq!(world.db.maintain().await?["runs_ended"], 300);
    let left = "select count(*) from devart_private.due_runs";
    let left: i64 = sqlx::query_scalar(left).fetch_one(&world.db.owner).await?;
    assert_eq!(left, 0);
    Ok(())
}

#[tokio::test]
async fn a_run_whose_end_is_due_cannot_be_cancelled() -> Result<()> {
    let world = World::create().await?;
    let broken = json!({"title_template": "{{ tasks.first.result.name }}"});
    for (second, end) in [(json!({}), "COMPLETED"), (broken, "FAILED")] {
        let run_id = world.run(after_first(second)).await?;
        complete_all(&world, run_id).await?;
        let cancel = sqlx::query("select devart.cancel_run($1)").bind(run_id);
        let words = refusal(cancel.execute(&world.db.owner).await);
        assert!(words.contains(end), "{words}");
        world.db.maintain().await?;
        assert_eq!(world.status(run_id).await?.0, end);
    }
    Ok(())
}

#[tokio::test]
async fn compensation_is_created_at_completion_and_survives_another_failure() -> Result<()> {
    let world = World::create().await?;
    let mut templates = after_first(json!({
        "title_template": "{{ tasks.first.result.name }}", "when_exhausted": "compensate",
        "compensate_with": "undo",
    }));
    let more = [
        template("undo", json!({})),
        template("beside", json!({"priority": "LOW"})),
    ];
    templates.as_array_mut().expect("a list").extend(more);
    let run_id = world.run(templates).await?;
    let (first, beside) = (world.take().await?, world.take().await?);
    complete(&world.db.owner, &first).await?;
    fail(&world.db.owner, &beside, false).await?;
    assert_eq!(world.finish_all().await?, ["undo"]);
    let reason = "beside failed: it broke; second failed, undo has compensated for it";
    let ended = ("FAILED".to_owned(), Some(reason.to_owned()));
    assert_eq!(world.status(run_id).await?, ended);
    Ok(())
}

/// One that cannot be made, after `first`.
fn broken(key: &str, mut more: Value) -> Value {
    more["depends_on"] = json!(["first"]);
    more["title_template"] = json!("{{ tasks.first.result.name }}");
    template(key, more)
}

fn undone() -> Value {
    json!({"when_exhausted": "compensate", "compensate_with": "undo"})
}

#[tokio::test]
async fn run_about_to_fail_creates_only_compensations() -> Result<()> {
    let world = World::create().await?;
    let run_id = world
        .run(json!([
            template("first", json!({})),
            template("beside", json!({"priority": "LOW"})),
            template("deploy", json!({"depends_on": ["beside"]})),
            broken("second", undone()),
            broken("third", json!({})),
            template("undo", json!({})),
        ]))
        .await?;
    for held in [world.take().await?, world.take().await?] {
        complete(&world.db.owner, &held).await?;
    }
    let made = "select string_agg(title, ' ') from devart.tasks
                where workflow_run_id = $1 and status = 'TODO'";
    assert_eq!(world.value::<String>(made, run_id).await?, "undo");
    Ok(())
}

#[tokio::test]
async fn run_failure_neither_waits_for_nor_misses_a_starting_compensation() -> Result<()> {
    let world = World::create().await?;
    let run_id = world
        .run(json!([
            template("first", json!({})),
            template("beside", json!({"priority": "LOW"})),
            broken("second", undone()),
            template("undo", json!({})),
        ]))
        .await?;
    let (first, beside) = (world.take().await?, world.take().await?);
    let (mut completing, mut failing) = (world.db.session().await?, world.db.session().await?);
    run_sql(&mut completing, "begin".to_owned()).await?;
    complete(&mut completing, &first).await?;
    run_sql(&mut failing, "set lock_timeout = '2s'".to_owned()).await?;
    fail(&mut failing, &beside, false).await?;
    end_runs(&mut failing).await?;
    run_sql(&mut completing, "commit".to_owned()).await?;
    world.db.maintain().await?;
    assert_eq!(world.finish_all().await?, ["undo"]);
    assert_eq!(world.status(run_id).await?.0, "FAILED");
    Ok(())
}
