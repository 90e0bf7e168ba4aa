//! Of the tasks of a list that go so many at a time, one that waits holds up no other.

use anyhow::{Result, ensure};
use serde_json::{Value, json};
use uuid::Uuid;

use super::{World, template};
use crate::support::queue::{Claim, claim, create};
use crate::support::{Database, run_sql};

/// Starts a run with a task for each of a, b and c, one at a time.
async fn one_at_a_time(world: &World, more: Value) -> Result<Uuid> {
    let mut each = json!({"for_each": "['a', 'b', 'c']", "title_template": "{{ item }}",
                          "max_parallel": 1});
    let members = each.as_object_mut().expect("an object");
    members.extend(more.as_object().expect("an object").clone());
    world.run(json!([template("each", each)])).await
}

/// A statement about a task that somebody holds, or held.
async fn about(world: &World, sql: &'static str, held: &Claim) -> Result<()> {
    sqlx::query(sql)
        .bind(held.task_id)
        .bind(held.lease_token)
        .execute(&world.db.owner)
        .await?;
    Ok(())
}

const TIME_HAS_COME: &str =
    "update devart.tasks set run_at = now() where id = $1 and $2 is not null";
const WAIT: &str = "select devart.await_event($1, $2, 'go', key => $1::text)";

#[tokio::test]
async fn waiting_task_frees_its_slot_and_queues_again() -> Result<()> {
    let world = World::create().await?;
    for (leave, come_back) in [
        (WAIT, "select devart.emit_event('go', key => $1::text), $2"),
        (
            "select devart.sleep_until($1, $2, now() + interval '1 day')",
            "update devart.task_waits set expires_at = now() where task_id = $1 and $2 is not null",
        ),
        (
            "select devart.request_approval($1, $2, 'make release')",
            "select devart.decide_approval(id, 'approve'), $2
             from devart.approvals where subject_id = $1",
        ),
        (
            "select devart.report_task_failure($1, $2, 'busy', retry_after => '1 day')",
            TIME_HAS_COME,
        ),
        (
            "select devart.decline_task($1, $2, 'busy', for_now => true)",
            TIME_HAS_COME,
        ),
    ] {
        let run_id = one_at_a_time(&world, json!({})).await?;
        let first = world.take().await?;
        about(&world, leave, &first).await?;
        let second = world.take().await?;
        assert_eq!((&*first.title, &*second.title), ("a", "b"), "{leave}");
        about(&world, come_back, &first).await?;
        world.db.maintain().await?;
        let next = claim(&world.db.owner, world.agent.id).await?;
        assert!(next.is_none(), "still one at a time: {leave}");
        world.complete(&second, json!(null)).await?;
        assert_eq!(world.finish_all().await?, ["a", "c"], "{leave}");
        assert_eq!(world.status(run_id).await?.0, "COMPLETED", "{leave}");
    }
    Ok(())
}

#[tokio::test]
async fn unapproved_task_does_not_block_others() -> Result<()> {
    let world = World::create().await?;
    let run_id = one_at_a_time(&world, json!({"needs_approval": true})).await?;
    for title in ["c", "a", "b"] {
        sqlx::query(
            "select devart.decide_approval(a.id, 'approve')
             from devart.approvals a join devart.tasks t on t.id = a.subject_id
             where t.title = $1",
        )
        .bind(title)
        .execute(&world.db.owner)
        .await?;
        world.db.maintain().await?;
        assert_eq!(world.finish_all().await?, [title]);
    }
    assert_eq!(world.status(run_id).await?.0, "COMPLETED");
    Ok(())
}

#[tokio::test]
async fn retried_task_queues_again() -> Result<()> {
    let world = World::create().await?;
    let run_id = one_at_a_time(&world, json!({"min_success": 1})).await?;
    world.lose("a").await?;
    let retry = "select status::text from devart.retry_task((
                     select id from devart.tasks where workflow_run_id = $1 and title = 'a'))";
    assert_eq!(world.value::<String>(retry, run_id).await?, "BLOCKED");
    world.db.maintain().await?;
    let second = world.take().await?;
    assert_eq!(second.title, "b");
    assert!(claim(&world.db.owner, world.agent.id).await?.is_none());
    world.complete(&second, json!(null)).await?;
    assert_eq!(world.finish_all().await?, ["a", "c"]);
    assert_eq!(world.status(run_id).await?.0, "COMPLETED");
    Ok(())
}

/// The turn that it waits for is no task that was deleted before it was done.
#[tokio::test]
async fn task_waiting_for_a_slot_survives_deletion_of_a_done_dependency() -> Result<()> {
    let world = World::create().await?;
    let before = create(&world.db.owner, json!({"title": "before"})).await?;
    world.finish("before", json!(null)).await?;
    let run_id = one_at_a_time(&world, json!({})).await?;
    for sql in [
        "insert into devart.task_dependencies (task_id, depends_on)
         select id, $1 from devart.tasks where title = 'b'",
        "select devart.delete_task($1)",
    ] {
        sqlx::query(sql)
            .bind(before)
            .execute(&world.db.owner)
            .await?;
    }
    assert_eq!(world.finish_all().await?, ["a", "b", "c"]);
    assert_eq!(world.status(run_id).await?.0, "COMPLETED");
    Ok(())
}

#[tokio::test]
async fn starting_a_wait_never_blocks_and_the_slot_passes_on_later() -> Result<()> {
    left_while_another_ends(Database::create().await?).await
}

/// Whoever ends another task at that moment may come to what the agent waits for.
pub async fn left_while_another_ends(db: Database) -> Result<()> {
    let world = World::of(db).await?;
    let run_id = one_at_a_time(&world, json!({})).await?;
    let first = world.take().await?;
    let (mut ending, mut agent) = (world.db.session().await?, world.db.session().await?);
    let node =
        format!("begin; select from devart.run_nodes where run_id = '{run_id}' for no key update");
    run_sql(&mut ending, node).await?;
    run_sql(&mut agent, "set lock_timeout = '2s'".to_owned()).await?;
    sqlx::query(WAIT)
        .bind(first.task_id)
        .bind(first.lease_token)
        .execute(&mut agent)
        .await?;
    run_sql(&mut ending, "commit".to_owned()).await?;
    let next = claim(&world.db.owner, world.agent.id).await?;
    ensure!(next.is_none(), "another had its turn at once");
    world.db.maintain().await?;
    let done = world.finish_all().await?;
    ensure!(done == ["b", "c"], "afterwards there was {done:?}");
    Ok(())
}
