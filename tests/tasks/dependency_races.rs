//! A dependency that ends while its dependent is being made, and one that ends badly.

use anyhow::{Context, Result};
use serde_json::json;
use sqlx::{Connection, PgConnection};
use uuid::Uuid;

use crate::support::queue::{Claim, claim_batch, complete, create, fail, start, status};
use crate::support::wait::eventually;
use crate::support::{Agent, Database, refusal, sqlstate};

async fn take(db: &Database, agent: &Agent, task_id: Uuid) -> Result<Claim> {
    let claim = start(&db.owner, task_id, agent.id).await?;
    claim.context("the task can be started")
}

async fn pid(session: &mut PgConnection) -> Result<i32> {
    Ok(sqlx::query_scalar("select pg_backend_pid()")
        .fetch_one(session)
        .await?)
}

/// Waits until the session with this process id waits for a lock.
async fn waits_for_a_lock(db: &Database, pid: i32) {
    eventually("the second session waits for the first", async || {
        sqlx::query("select from pg_stat_activity where pid = $1 and wait_event_type = 'Lock'")
            .bind(pid)
            .fetch_optional(&db.owner)
            .await
            .ok()?
    })
    .await;
}

#[tokio::test]
async fn a_task_made_while_its_dependency_is_being_completed_is_not_stuck() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let first = create(&db.owner, json!({"title": "first"})).await?;
    let held = take(&db, &agent, first).await?;
    let (mut worker, mut creator) = (db.session().await?, db.session().await?);
    let creator_pid = pid(&mut creator).await?;

    let mut completing = worker.begin().await?;
    complete(&mut *completing, &held).await?;
    let arguments = json!({"title": "late", "depends_on": [first]});
    let creating = tokio::spawn(async move { create(&mut creator, arguments).await });
    waits_for_a_lock(&db, creator_pid).await;
    completing.commit().await?;

    assert_eq!(status(&db.owner, creating.await??).await?, "TODO");
    Ok(())
}

#[tokio::test]
async fn dependency_completed_during_creation_unblocks_its_dependent() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let first = create(&db.owner, json!({"title": "first"})).await?;
    let held = take(&db, &agent, first).await?;
    let (mut creator, mut worker) = (db.session().await?, db.session().await?);
    let worker_pid = pid(&mut worker).await?;

    let mut creating = creator.begin().await?;
    let late = create(
        &mut *creating,
        json!({"title": "late", "depends_on": [first]}),
    )
    .await?;
    let completing = tokio::spawn(async move { complete(&mut worker, &held).await });
    waits_for_a_lock(&db, worker_pid).await;
    creating.commit().await?;

    assert_eq!(completing.await??, "DONE");
    assert_eq!(status(&db.owner, late).await?, "TODO");
    Ok(())
}

#[tokio::test]
async fn completion_and_adding_dependencies_do_not_deadlock() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let first = create(&db.owner, json!({"title": "first"})).await?;
    let between = json!({"title": "between", "depends_on": [first]});
    let between = create(&db.owner, between).await?;
    let last = create(&db.owner, json!({"title": "last"})).await?;
    let held = claim_batch(&db.owner, agent.id, 2).await?;
    let mut holder = db.session().await?;
    let mut holding = holder.begin().await?;
    sqlx::query("select from devart.tasks where id = $1 for no key update")
        .bind(last)
        .execute(&mut *holding)
        .await?;
    let waiting = async |count: i64| {
        eventually("they wait for the last task", async || {
            (db.waiting_sessions().await.ok()? == count).then_some(())
        })
        .await;
    };
    let completing = sqlx::query_scalar("select outcome from devart.complete_tasks($1, $2)")
        .bind(held.iter().map(|task| task.task_id).collect::<Vec<_>>())
        .bind(held.iter().map(|task| task.lease_token).collect::<Vec<_>>())
        .fetch_all(&db.owner);
    let creating = async {
        waiting(1).await;
        create(
            &db.owner,
            json!({"title": "next", "depends_on": [between, last]}),
        )
        .await
    };
    let releasing = async {
        waiting(2).await;
        holding.rollback().await
    };
    let (completed, next, released) = tokio::join!(completing, creating, releasing);
    released?;
    let completed: Vec<String> = completed?;
    assert_eq!(completed, ["DONE", "DONE"]);
    assert_eq!(status(&db.owner, next?).await?, "BLOCKED");
    Ok(())
}

#[tokio::test]
async fn dependent_of_a_failed_task_waits_for_its_retry() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let first = create(&db.owner, json!({"title": "first"})).await?;
    let next = create(&db.owner, json!({"title": "next", "depends_on": [first]})).await?;
    fail(&db.owner, &take(&db, &agent, first).await?, false).await?;
    assert_eq!(status(&db.owner, next).await?, "BLOCKED");

    sqlx::query("select devart.retry_task($1)")
        .bind(first)
        .execute(&db.owner)
        .await?;
    complete(&db.owner, &take(&db, &agent, first).await?).await?;
    assert_eq!(status(&db.owner, next).await?, "TODO");
    Ok(())
}

#[tokio::test]
async fn deletion_cancels_dependents_and_a_cancelled_dependency_is_refused() -> Result<()> {
    let db = Database::create().await?;
    for delete in [
        "select devart.delete_task($1)",
        "delete from devart.tasks where id = $1",
    ] {
        let first = create(&db.owner, json!({"title": "first"})).await?;
        let next = create(&db.owner, json!({"title": "next", "depends_on": [first]})).await?;
        let last = create(&db.owner, json!({"title": "last", "depends_on": [next]})).await?;
        sqlx::query(delete).bind(first).execute(&db.owner).await?;
        assert_eq!(status(&db.owner, next).await?, "CANCELLED", "{delete}");
        assert_eq!(status(&db.owner, last).await?, "CANCELLED", "{delete}");
    }

    let first = create(&db.owner, json!({"title": "first"})).await?;
    sqlx::query("select devart.cancel_task($1)")
        .bind(first)
        .execute(&db.owner)
        .await?;
    let hopeless = create(
        &db.owner,
        json!({"title": "hopeless", "depends_on": [first]}),
    )
    .await;
    assert_eq!(sqlstate(&hopeless), "22023");
    Ok(())
}

#[tokio::test]
async fn dependent_outlives_its_completed_dependency() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let first = create(&db.owner, json!({"title": "first"})).await?;
    let second = create(&db.owner, json!({"title": "second"})).await?;
    let next = create(
        &db.owner,
        json!({"title": "next", "depends_on": [first, second]}),
    )
    .await?;
    complete(&db.owner, &take(&db, &agent, first).await?).await?;
    sqlx::query("select devart.delete_task($1)")
        .bind(first)
        .execute(&db.owner)
        .await?;
    assert_eq!(status(&db.owner, next).await?, "BLOCKED");
    complete(&db.owner, &take(&db, &agent, second).await?).await?;
    assert_eq!(status(&db.owner, next).await?, "TODO");
    Ok(())
}

#[tokio::test]
async fn a_task_whose_dependency_is_cancelled_is_retried_only_after_it() -> Result<()> {
    let db = Database::create().await?;
    let first = create(&db.owner, json!({"title": "first"})).await?;
    let next = create(&db.owner, json!({"title": "next", "depends_on": [first]})).await?;
    sqlx::query("select devart.cancel_task($1)")
        .bind(first)
        .execute(&db.owner)
        .await?;
    let retry = "select (devart.retry_task($1)).status::text";
    let early = sqlx::query(retry).bind(next).execute(&db.owner).await;
    assert_eq!(sqlstate(&early), "55000");
    for (id, then) in [(first, "TODO"), (next, "BLOCKED")] {
        let status: String = sqlx::query_scalar(retry)
            .bind(id)
            .fetch_one(&db.owner)
            .await?;
        assert_eq!(status, then);
    }
    Ok(())
}

#[tokio::test]
async fn requeued_task_does_not_wait_for_a_cancelled_dependency() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let task_id = create(&db.owner, json!({"title": "t"})).await?;
    let held = take(&db, &agent, task_id).await?;
    let other = create(&db.owner, json!({"title": "other"})).await?;
    sqlx::query("insert into devart.task_dependencies (task_id, depends_on) values ($1, $2)")
        .bind(task_id)
        .bind(other)
        .execute(&db.owner)
        .await?;
    sqlx::query("select devart.cancel_task($1)")
        .bind(other)
        .execute(&db.owner)
        .await?;
    fail(&db.owner, &held, true).await?;
    assert_eq!(status(&db.owner, task_id).await?, "CANCELLED");
    Ok(())
}

#[tokio::test]
async fn an_agent_depends_only_on_what_it_may_see_and_learns_nothing_of_the_rest() -> Result<()> {
    let db = Database::create().await?;
    let (agent, other) = (db.agent(&[]).await?, db.agent(&[]).await?);
    let parent = create(&db.owner, json!({"title": "parent"})).await?;
    take(&db, &agent, parent).await?;
    let ids = [
        create(
            &db.owner,
            json!({"title": "waiting", "run_at": "2999-01-01T00:00:00Z"}),
        )
        .await?,
        create(&db.owner, json!({"title": "cancelled"})).await?,
        create(&db.owner, json!({"title": "others"})).await?,
        Uuid::now_v7(),
    ];
    sqlx::query("select devart.cancel_task($1)")
        .bind(ids[1])
        .execute(&db.owner)
        .await?;
    take(&db, &other, ids[2]).await?;
    let mut session = db.session_as(agent.caller()).await?;
    for id in ids {
        let made = create(
            &mut session,
            json!({"title": "child", "parent_task_id": parent, "depends_on": [id]}),
        )
        .await;
        assert_eq!(sqlstate(&made), "23503");
        let added = sqlx::query(
            "insert into devart.task_dependencies (task_id, depends_on) values ($1, $2)",
        )
        .bind(parent)
        .bind(id)
        .execute(&mut session)
        .await;
        assert_eq!(sqlstate(&added), "23503");
    }
    let child = create(
        &mut session,
        json!({"title": "child", "parent_task_id": parent}),
    )
    .await?;
    create(
        &mut session,
        json!({"title": "next", "parent_task_id": parent, "depends_on": [child]}),
    )
    .await?;
    Ok(())
}

/// Completes these in one call.
async fn complete_all(session: &mut PgConnection, claims: &[&Claim]) -> sqlx::Result<Vec<String>> {
    let task_ids: Vec<Uuid> = claims.iter().map(|claim| claim.task_id).collect();
    let lease_tokens: Vec<Uuid> = claims.iter().map(|claim| claim.lease_token).collect();
    sqlx::query_scalar("select outcome from devart.complete_tasks($1, $2)")
        .bind(task_ids)
        .bind(lease_tokens)
        .fetch_all(session)
        .await
}

#[tokio::test]
async fn batches_that_unblock_tasks_in_different_orders_do_not_deadlock() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let mut ids = Vec::new();
    for title in ["a", "x", "b", "c", "e"] {
        ids.push(create(&db.owner, json!({"title": title})).await?);
    }
    let mut held = Vec::new();
    for id in &ids {
        held.push(take(&db, &agent, *id).await?);
    }
    let mut dependents = Vec::new();
    // The one batch would meet the second, the third and the first of these, the other one the
    // first and the second.
    for depends_on in [[ids[2], ids[3]], [ids[0], ids[4]], [ids[1], ids[1]]] {
        let arguments = json!({"title": "next", "depends_on": depends_on});
        dependents.push(create(&db.owner, arguments).await?);
    }
    let (mut one, mut other) = (db.session().await?, db.session().await?);
    let pids = (pid(&mut one).await?, pid(&mut other).await?);
    let mut blocker = db.session().await?;
    let mut blocking = blocker.begin().await?;
    sqlx::query("select from devart.tasks where id = $1 for update")
        .bind(dependents[2])
        .execute(&mut *blocking)
        .await?;

    let [a, x, b, c, e]: [Claim; 5] = held.try_into().ok().context("five")?;
    let first = tokio::spawn(async move { complete_all(&mut one, &[&a, &x, &b]).await });
    waits_for_a_lock(&db, pids.0).await;
    let second = tokio::spawn(async move { complete_all(&mut other, &[&c, &e]).await });
    waits_for_a_lock(&db, pids.1).await;
    blocking.commit().await?;

    assert_eq!(first.await??, ["DONE"; 3]);
    assert_eq!(second.await??, ["DONE"; 2]);
    for dependent in dependents {
        assert_eq!(status(&db.owner, dependent).await?, "TODO");
    }
    Ok(())
}

#[tokio::test]
async fn heartbeat_and_batch_in_different_orders_do_not_deadlock() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let mut held = Vec::new();
    for title in ["a", "b"] {
        let id = create(&db.owner, json!({"title": title})).await?;
        held.push(take(&db, &agent, id).await?);
    }
    held.sort_by_key(|claim| claim.task_id);
    let (mut beating, mut completing) = (db.session().await?, db.session().await?);
    let pids = (pid(&mut beating).await?, pid(&mut completing).await?);
    let mut blocker = db.session().await?;
    let mut blocking = blocker.begin().await?;
    sqlx::query("select from devart.tasks where id = $1 for update")
        .bind(held[0].task_id)
        .execute(&mut *blocking)
        .await?;

    let heartbeat = tokio::spawn(async move {
        let heartbeat = sqlx::query("select devart.agent_heartbeat($1)").bind(agent.id);
        heartbeat.execute(&mut beating).await
    });
    waits_for_a_lock(&db, pids.0).await;
    let [a, b]: [Claim; 2] = held.try_into().ok().context("two")?;
    let batch = tokio::spawn(async move { complete_all(&mut completing, &[&b, &a]).await });
    waits_for_a_lock(&db, pids.1).await;
    blocking.commit().await?;

    heartbeat.await??;
    assert_eq!(batch.await??, ["DONE"; 2]);
    Ok(())
}

#[tokio::test]
async fn deactivated_agent_learns_no_dependency_status() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let own = create(&db.owner, json!({"title": "own"})).await?;
    take(&db, &agent, own).await?;
    let waiting = create(&db.owner, json!({"title": "waiting"})).await?;
    let cancelled = create(&db.owner, json!({"title": "cancelled"})).await?;
    sqlx::query("select devart.cancel_task($1), devart.set_agent_activation($2, false)")
        .bind(cancelled)
        .bind(agent.id)
        .execute(&db.owner)
        .await?;
    let mut session = db.session_as(agent.caller()).await?;
    let mut answers = Vec::new();
    for id in [waiting, cancelled, own, Uuid::now_v7()] {
        let added = sqlx::query(
            "insert into devart.task_dependencies (task_id, depends_on) values ($1, $2)",
        )
        .bind(own)
        .bind(id)
        .execute(&mut session)
        .await;
        answers.push((sqlstate(&added), refusal(added)));
    }
    assert_eq!(answers[0].0, "42501");
    answers.dedup();
    assert_eq!(answers.len(), 1, "{answers:?}");
    Ok(())
}

#[tokio::test]
async fn new_task_locks_dependencies_in_the_global_order() -> Result<()> {
    let db = Database::create().await?;
    let mut dependencies = Vec::new();
    for n in 0..8 {
        dependencies.push(create(&db.owner, json!({"title": format!("first {n}")})).await?);
    }
    let (first, others) = dependencies.split_first().expect("eight");
    let mut blocker = db.session().await?;
    let mut blocking = blocker.begin().await?;
    sqlx::query("select from devart.tasks where id = $1 for update")
        .bind(first)
        .execute(&mut *blocking)
        .await?;
    let (owner, reversed) = (
        db.owner.clone(),
        dependencies.iter().rev().collect::<Vec<_>>(),
    );
    let task = json!({"title": "then", "depends_on": reversed});
    let creating = tokio::spawn(async move { create(&owner, task).await });
    db.until_one_waits("it waits for the first").await;
    sqlx::query("select from devart.tasks where id = any ($1) for update nowait")
        .bind(others)
        .execute(&db.owner)
        .await?;
    blocking.commit().await?;
    creating.await??;
    Ok(())
}

#[tokio::test]
async fn blocking_a_task_and_ending_its_dependency_do_not_deadlock() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    for (end, becomes) in [
        ("select devart.complete_task($1, $2)", "TODO"),
        (
            "select devart.cancel_task($1) where $2::uuid is not null",
            "CANCELLED",
        ),
    ] {
        let first = create(&db.owner, json!({"title": "first"})).await?;
        let held = take(&db, &agent, first).await?;
        let arguments = json!({"title": "t", "needs_approval": true, "depends_on": [first]});
        let then = create(&db.owner, arguments).await?;
        let (mut approver, mut worker) = (db.session().await?, db.session().await?);
        let worker_pid = pid(&mut worker).await?;

        let mut approving = approver.begin().await?;
        sqlx::query("select from devart.tasks where id = $1 for no key update")
            .bind(then)
            .execute(&mut *approving)
            .await?;
        let ending = tokio::spawn(async move {
            let query = sqlx::query(end).bind(held.task_id).bind(held.lease_token);
            query.execute(&mut worker).await
        });
        waits_for_a_lock(&db, worker_pid).await;
        sqlx::query(
            "select devart.decide_approval(id, 'approve') from devart.approvals
             where subject_id = $1",
        )
        .bind(then)
        .execute(&mut *approving)
        .await?;
        approving.commit().await?;
        ending.await??;
        assert_eq!(status(&db.owner, then).await?, becomes);
    }
    Ok(())
}

#[tokio::test]
async fn cancelling_a_task_and_ending_a_dependent_do_not_deadlock() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let first = create(&db.owner, json!({"title": "first"})).await?;
    let waiting = json!({"title": "waiting", "depends_on": [first]});
    let waiting = create(&db.owner, waiting).await?;
    let begun = create(&db.owner, json!({"title": "begun"})).await?;
    let held = take(&db, &agent, begun).await?;
    // Somebody works on it already.
    sqlx::query("insert into devart.task_dependencies (task_id, depends_on) values ($1, $2)")
        .bind(begun)
        .bind(waiting)
        .execute(&db.owner)
        .await?;
    let last = json!({"title": "last", "depends_on": [waiting, begun]});
    let last = create(&db.owner, last).await?;
    let (mut person, mut worker) = (db.session().await?, db.session().await?);
    let pids = (pid(&mut person).await?, pid(&mut worker).await?);
    let mut blocker = db.session().await?;
    let mut blocking = blocker.begin().await?;
    sqlx::query("select from devart.tasks where id = $1 for update")
        .bind(last)
        .execute(&mut *blocking)
        .await?;

    let cancelling = tokio::spawn(async move {
        let cancel = sqlx::query("select devart.cancel_task($1)").bind(first);
        cancel.execute(&mut person).await
    });
    waits_for_a_lock(&db, pids.0).await;
    let completing = tokio::spawn(async move { complete(&mut worker, &held).await });
    waits_for_a_lock(&db, pids.1).await;
    blocking.commit().await?;

    cancelling.await??;
    assert_eq!(completing.await??, "DONE");
    assert_eq!(status(&db.owner, last).await?, "CANCELLED");
    Ok(())
}

#[tokio::test]
async fn deleting_a_task_and_its_dependent_do_not_deadlock() -> Result<()> {
    const DELETE: &str = "select devart.delete_task($1)";
    let db = Database::create().await?;
    let first = create(&db.owner, json!({"title": "first"})).await?;
    let behind = json!({"title": "behind", "depends_on": [first]});
    let held_up = create(&db.owner, behind.clone()).await?;
    let second = create(&db.owner, behind).await?;
    let (mut one, mut other) = (db.session().await?, db.session().await?);
    let pid = pid(&mut one).await?;
    let mut blocker = db.session().await?;
    let mut blocking = blocker.begin().await?;
    sqlx::query("select from devart.tasks where id = $1 for update")
        .bind(held_up)
        .execute(&mut *blocking)
        .await?;

    let deleting = tokio::spawn(async move {
        let delete = sqlx::query(DELETE).bind(first);
        delete.execute(&mut one).await
    });
    waits_for_a_lock(&db, pid).await;
    let deleting_behind = tokio::spawn(async move {
        let delete = sqlx::query(DELETE).bind(second);
        delete.execute(&mut other).await
    });
    // If it waits, then for what the first one has deleted, which comes for this task next.
    eventually("the second one waits, or is through", async || {
        let waiting: i64 = sqlx::query_scalar(
            "select count(*) from pg_stat_activity
             where datname = current_database() and wait_event_type = 'Lock'",
        )
        .fetch_one(&db.owner)
        .await
        .ok()?;
        (waiting > 1 || deleting_behind.is_finished()).then_some(())
    })
    .await;
    blocking.commit().await?;

    deleting.await??;
    deleting_behind.await??;
    assert_eq!(status(&db.owner, held_up).await?, "CANCELLED");
    Ok(())
}

/// A task may wait for a younger one. Whoever ends that one locks the older first.
#[tokio::test]
async fn ending_the_dependency_of_an_older_task_does_not_deadlock() -> Result<()> {
    const COMPLETE: &str = "select devart.complete_task($1, $2)";
    const COMPLETE_MANY: &str = "select devart.complete_tasks(array[$1::uuid], array[$2::uuid])";
    const CANCEL: &str = "select devart.cancel_task($1) where $2 is distinct from $1";
    const DELETE: &str = "select devart.delete_task($1), $2";
    const REJECT: &str = "select devart.decide_approval(id, 'reject', 'no'), $2
                          from devart.approvals where subject_id = $1";
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    for ways in [
        [CANCEL, COMPLETE],
        [DELETE, COMPLETE],
        [CANCEL, COMPLETE_MANY],
    ] {
        let older = create(&db.owner, json!({"title": "older"})).await?;
        let task = create(&db.owner, json!({"title": "t"})).await?;
        let lease = take(&db, &agent, task).await?.lease_token;
        end_at_once(&db, older, (task, lease), ways).await?;
    }
    let older = create(&db.owner, json!({"title": "older"})).await?;
    let task = create(&db.owner, json!({"title": "t", "needs_approval": true})).await?;
    end_at_once(&db, older, (task, Uuid::nil()), [CANCEL, REJECT]).await
}

/// Lets an older task wait for this one (its id and lease), which is then ended in two ways at once.
async fn end_at_once(
    db: &Database,
    older: Uuid,
    (task, lease): (Uuid, Uuid),
    ways: [&'static str; 2],
) -> Result<()> {
    sqlx::query("insert into devart.task_dependencies (task_id, depends_on) values ($1, $2)")
        .bind(older)
        .bind(task)
        .execute(&db.owner)
        .await?;
    let mut blocker = db.session().await?;
    let mut blocking = blocker.begin().await?;
    sqlx::query("select from devart.tasks where id = $1 for update")
        .bind(older)
        .execute(&mut *blocking)
        .await?;
    let mut ending = Vec::new();
    for sql in ways {
        let mut session = db.session().await?;
        let pid = pid(&mut session).await?;
        let query = sqlx::query(sql).bind(task).bind(lease);
        ending.push(tokio::spawn(
            async move { query.execute(&mut session).await },
        ));
        waits_for_a_lock(db, pid).await;
    }
    blocking.commit().await?;
    for ended in ending {
        let outcome = sqlstate(&ended.await?);
        let is_an_answer = ["ok", "55000", "55P03"].contains(&outcome.as_str());
        assert!(is_an_answer, "{ways:?}: {outcome}");
    }
    Ok(())
}
