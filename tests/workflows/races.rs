//! Many workers at once: each successor is made once, and nobody waits in a circle.

use std::time::Duration;

use anyhow::{Result, ensure};
use devart_tests::in_two_sizes;
use futures::future::{try_join, try_join_all};
use serde_json::{Value, json};
use sqlx::Connection;
use uuid::Uuid;

use super::{World, template};
use crate::support::functions::replace_in;
use crate::support::queue::{claim, claim_batch, complete, create, end_runs, fail};
use crate::support::wait::eventually;
use crate::support::{Database, sqlstate};

const WORKERS: usize = 32;
/// In so many rows the open tasks of a large fan-out are counted (devart_private.run_slots).
const SLOTS: usize = 32;

fn fan_in() -> Value {
    json!([
        template(
            "each",
            json!({"for_each": "variables.items", "max_items": 10_000})
        ),
        template("end", json!({"depends_on": ["each"]})),
    ])
}

/// Claims and completes until nothing is to be had; in batches or one by one.
async fn work(url: String, agent: Uuid, in_batches: bool) -> Result<usize> {
    let mut session = sqlx::PgConnection::connect(&url).await?;
    let mut done = 0;
    loop {
        let claims = claim_batch(&mut session, agent, 10).await?;
        if claims.is_empty() {
            return Ok(done);
        }
        done += claims.len();
        if in_batches {
            let ids: Vec<Uuid> = claims.iter().map(|claim| claim.task_id).collect();
            let tokens: Vec<Uuid> = claims.iter().map(|claim| claim.lease_token).collect();
            sqlx::query("select count(*) from devart.complete_tasks($1, $2)")
                .bind(ids)
                .bind(tokens)
                .execute(&mut session)
                .await?;
        } else {
            for claim in &claims {
                complete(&mut session, claim).await?;
            }
        }
    }
}

in_two_sizes!(
    many_workers_finish_siblings_and_their_successor_is_made_once,
    1_500,
    10_000
);
async fn many_workers_finish_siblings_and_their_successor_is_made_once(
    siblings: usize,
) -> Result<()> {
    many_siblings(Database::create().await?, siblings).await
}

/// Half of the workers complete in batches, the others one by one.
pub async fn many_siblings(db: Database, siblings: usize) -> Result<()> {
    let world = World::of(db).await?;
    let workflow_id = world.workflow(fan_in()).await?;
    let items: Vec<usize> = (0..siblings).collect();
    let run_id = world.trigger(workflow_id, json!({"items": items})).await?;
    world.db.set("max_tasks_in_hand", json!(100_000)).await?;
    let workers = (0..WORKERS).map(|n| work(world.db.url(), world.agent.id, n % 2 == 0));
    let mut done: usize = try_join_all(workers).await?.into_iter().sum();
    // The last one may have been made when the others had gone.
    done += world.finish_all().await?.len();
    ensure!(
        done == siblings + 1,
        "{done} tasks of {siblings} siblings and their successor"
    );
    end_runs(&world.db.owner).await?;
    let (status, _) = world.status(run_id).await?;
    ensure!(status == "COMPLETED", "the run is {status}");
    Ok(())
}

#[tokio::test]
async fn two_concurrent_last_completions_create_one_successor() -> Result<()> {
    for siblings in [0, 2, 65] {
        last_two(Database::create().await?, siblings).await?;
    }
    Ok(())
}

/// Of two templates, or of so many siblings.
pub async fn last_two(db: Database, siblings: usize) -> Result<()> {
    let world = World::of(db).await?;
    let items: Vec<usize> = (0..siblings).collect();
    let mut templates = match siblings {
        0 => vec![template("left", json!({})), template("right", json!({}))],
        _ => vec![template("each", json!({"for_each": format!("{items:?}")}))],
    };
    let keys: Vec<Value> = templates.iter().map(|it| it["key"].clone()).collect();
    templates.push(template("end", json!({"depends_on": keys})));
    let run_id = world.run(json!(templates)).await?;
    let mut others = claim_batch(&world.db.owner, world.agent.id, 100).await?;
    // Of many siblings two that are counted in the same row.
    let right = others.remove(SLOTS.min(others.len() - 1));
    let left = others.remove(0);
    for held in &others {
        complete(&world.db.owner, held).await?;
    }
    let (mut one, mut other) = (world.db.session().await?, world.db.session().await?);
    let mut first = one.begin().await?;
    complete(&mut *first, &left).await?;
    let second = tokio::spawn(async move { complete(&mut other, &right).await });
    world.db.commit_beside(first, second).await??;
    let made = world.finish_all().await?;
    ensure!(made == ["end"], "after the last two came {made:?}");
    let (status, _) = world.status(run_id).await?;
    ensure!(status == "COMPLETED", "the run is {status}");
    Ok(())
}

#[tokio::test]
async fn ending_tasks_does_not_wait_for_the_run_lock() -> Result<()> {
    ended_beside_a_locked_run(Database::create().await?).await
}

#[tokio::test]
async fn losing_the_last_task_does_not_wait_for_the_run_lock() -> Result<()> {
    lost_beside_a_locked_run(Database::create().await?).await
}

/// One that the run can do without.
pub async fn lost_beside_a_locked_run(db: Database) -> Result<()> {
    let world = World::of(db).await?;
    let only = template("only", json!({"when_exhausted": "skip"}));
    let run_id = world.run(json!([only])).await?;
    let (mut person, mut agent) = (world.db.session().await?, world.db.session().await?);
    let mut locking = person.begin().await?;
    sqlx::query("select from devart.workflow_runs for update")
        .execute(&mut *locking)
        .await?;
    sqlx::raw_sql("set lock_timeout = '2s'")
        .execute(&mut agent)
        .await?;
    fail(&mut agent, &world.take().await?, false).await?;
    locking.commit().await?;
    world.db.maintain().await?;
    let (status, _) = world.status(run_id).await?;
    ensure!(status == "COMPLETED", "the run is {status}");
    Ok(())
}

/// Neither those that others follow, of each kind, nor the last one.
pub async fn ended_beside_a_locked_run(db: Database) -> Result<()> {
    let world = World::of(db).await?;
    let many = json!({"depends_on": ["first"], "for_each": format!("{:?}", [0; 65])});
    let in_turns = json!({"depends_on": ["many"], "for_each": "[1, 2]", "max_parallel": 1});
    let run_id = world
        .run(json!([
            template("first", json!({})),
            template("many", many),
            template("in_turns", in_turns),
        ]))
        .await?;
    let (mut person, mut agent) = (world.db.session().await?, world.db.session().await?);
    let mut locking = person.begin().await?;
    sqlx::query("select from devart.workflow_runs where id = $1 for update")
        .bind(run_id)
        .execute(&mut *locking)
        .await?;
    sqlx::raw_sql("set lock_timeout = '2s'")
        .execute(&mut agent)
        .await?;
    let mut ended = 0;
    while let Some(held) = claim(&mut agent, world.agent.id).await? {
        complete(&mut agent, &held).await?;
        ended += 1;
    }
    ensure!(ended == 68, "{ended} tasks have ended");
    locking.commit().await?;
    world.db.maintain().await?;
    let (status, _) = world.status(run_id).await?;
    ensure!(status == "COMPLETED", "the run is {status}");
    Ok(())
}

#[tokio::test]
async fn task_created_during_run_cancellation_is_cancelled_afterwards() -> Result<()> {
    cancelled_while_going_on(Database::create().await?).await
}

/// What is made in a transaction that ends long after the run.
pub async fn cancelled_while_going_on(db: Database) -> Result<()> {
    let world = World::of(db).await?;
    let run_id = world
        .run(json!([
            template("a", json!({})),
            template("b", json!({"depends_on": ["a"]}))
        ]))
        .await?;
    let held = world.take().await?;
    let mut session = world.db.session().await?;
    let mut completing = session.begin().await?;
    complete(&mut *completing, &held).await?;
    sqlx::query("select devart.cancel_run($1)")
        .bind(run_id)
        .execute(&world.db.owner)
        .await?;
    for _ in 0..2 {
        look_after_ended(&world).await?;
    }
    completing.commit().await?;
    let had = world.finish_all().await?;
    ensure!(had.is_empty(), "{had:?} could be had after the end");
    eventually("nothing is left to be looked at", async || {
        (look_after_ended(&world).await.ok()? == 0).then_some(())
    })
    .await;
    let made = "select status::text from devart.tasks where workflow_run_id = $1 and title = 'b'";
    let made: String = world.value(made, run_id).await?;
    ensure!(made == "CANCELLED", "what was made is {made}");
    Ok(())
}

/// Looks at what is left of ended runs, as if it were time to; gives how many are to be looked at
/// again.
async fn look_after_ended(world: &World) -> Result<i64> {
    sqlx::query("update devart_private.ended_work set look_at = now()")
        .execute(&world.db.owner)
        .await?;
    world.db.maintain().await?;
    let left = sqlx::query_scalar("select count(*) from devart_private.ended_work");
    Ok(left.fetch_one(&world.db.owner).await?)
}

/// Changes a task, which was locked before `other` began, once that waits for it or is through.
/// Gives what became of `other`: the two must not wait for each other.
async fn change_beside<T: Send + 'static>(
    db: &Database,
    (task_id, change): (Uuid, &'static str),
    other: impl Future<Output = sqlx::Result<T>> + Send + 'static,
) -> Result<T> {
    let mut session = db.session().await?;
    let mut changing = session.begin().await?;
    sqlx::query("select from devart.tasks where id = $1 for no key update")
        .bind(task_id)
        .execute(&mut *changing)
        .await?;
    let other = tokio::spawn(other);
    db.until_waits_or_ends(&other).await;
    sqlx::query(change)
        .bind(task_id)
        .execute(&mut *changing)
        .await?;
    changing.commit().await?;
    Ok(other.await??)
}

#[tokio::test]
async fn ending_a_task_and_changing_the_next_in_line_do_not_deadlock() -> Result<()> {
    next_in_turn_is_changed(Database::create().await?).await
}

/// The last of a fan-out, one at a time, is changed while the one before it ends.
pub async fn next_in_turn_is_changed(db: Database) -> Result<()> {
    let world = World::of(db).await?;
    let each = json!({"for_each": "[1, 2]", "max_parallel": 1, "min_success": 1,
                      "when_exhausted": "skip"});
    for (change, left) in [
        ("select devart.cancel_task($1)", &[][..]),
        (
            "select devart.update_task($1, '{\"description\": \"d\"}')",
            &["each"][..],
        ),
    ] {
        let run_id = world.run(json!([template("each", each.clone())])).await?;
        let held = world.take().await?;
        let next = "select id from devart.tasks where workflow_run_id = $1 and status = 'BLOCKED'";
        let next: Uuid = world.value(next, run_id).await?;
        let owner = world.db.owner.clone();
        let ending = async move { complete(&owner, &held).await };
        change_beside(&world.db, (next, change), ending).await?;
        // Its turn came while somebody had it locked.
        world.db.maintain().await?;
        let done = world.finish_all().await?;
        ensure!(done == left, "after {change} there was {done:?}");
        let (status, _) = world.status(run_id).await?;
        ensure!(status == "COMPLETED", "after {change} the run is {status}");
    }
    Ok(())
}

#[tokio::test]
async fn run_retry_and_deleting_a_replanned_task_do_not_deadlock() -> Result<()> {
    retried_while_deleted(Database::create().await?).await
}

pub async fn retried_while_deleted(db: Database) -> Result<()> {
    let world = World::of(db).await?;
    let each = template("each", json!({"for_each": "variables.items"}));
    let workflow_id = world.workflow(json!([each])).await?;
    let run_id = world.trigger(workflow_id, json!({"items": "none"})).await?;
    let note = "select id from devart.tasks where workflow_run_id = $1 and status = 'FAILED'";
    let note: Uuid = world.value(note, run_id).await?;
    let owner = world.db.owner.clone();
    let retrying = async move {
        let retry = sqlx::query("select devart.retry_run($1)").bind(run_id);
        retry.execute(&owner).await
    };
    change_beside(&world.db, (note, "select devart.delete_task($1)"), retrying).await?;
    let notes = "select count(*) from devart.tasks where workflow_run_id = $1";
    let notes: i64 = world.value(notes, run_id).await?;
    ensure!(notes == 1, "the run has {notes} notes");
    Ok(())
}

#[tokio::test]
async fn run_cancellation_does_not_wait_for_a_task_being_ended() -> Result<()> {
    cancelled_while_a_task_ends(Database::create().await?).await
}

/// The task that ends depends on what is cancelled.
pub async fn cancelled_while_a_task_ends(db: Database) -> Result<()> {
    let world = World::of(db).await?;
    let owner = &world.db.owner;
    let run_id = world
        .run(json!([template("a", json!({})), template("b", json!({}))]))
        .await?;
    let held = claim_batch(owner, world.agent.id, 2).await?;
    let between = json!({"title": "between", "depends_on": [held[0].task_id]});
    let between = create(owner, between).await?;
    // Somebody works on it already.
    sqlx::query("insert into devart.task_dependencies (task_id, depends_on) values ($1, $2)")
        .bind(held[1].task_id)
        .bind(between)
        .execute(owner)
        .await?;
    let cancelling = {
        let owner = owner.clone();
        async move {
            let cancel = sqlx::query("select devart.cancel_run($1)").bind(run_id);
            cancel.execute(&owner).await
        }
    };
    let change = (held[1].task_id, "select devart.cancel_task($1)");
    change_beside(&world.db, change, cancelling).await?;
    let (status, _) = world.status(run_id).await?;
    ensure!(status == "CANCELLED", "the run is {status}");
    Ok(())
}

const NODES: &str = "select from devart.run_nodes where run_id = $1 for no key update";

/// Begins `first` and then `second`, while somebody has what `lock` locks of this run; gives what
/// became of both when they let go.
async fn behind<A: Send + 'static, B: Send + 'static>(
    db: &Database,
    (run_id, lock): (Uuid, &'static str),
    first: impl Future<Output = A> + Send + 'static,
    second: impl Future<Output = B> + Send + 'static,
) -> Result<(A, B)> {
    let mut session = db.session().await?;
    let mut holding = session.begin().await?;
    sqlx::query(lock)
        .bind(run_id)
        .execute(&mut *holding)
        .await?;
    let waiting = async |count: i64| {
        eventually("they wait", async || {
            (db.waiting_sessions().await.ok()? == count).then_some(())
        })
        .await;
    };
    let first = tokio::spawn(first);
    waiting(1).await;
    let second = tokio::spawn(second);
    waiting(2).await;
    holding.commit().await?;
    Ok((first.await?, second.await?))
}

#[tokio::test]
async fn bulk_cancellation_and_ending_one_task_do_not_deadlock() -> Result<()> {
    many_cancelled_while_one_ends(Database::create().await?).await
}

pub async fn many_cancelled_while_one_ends(db: Database) -> Result<()> {
    let world = World::of(db).await?;
    let each = json!({"for_each": "[1, 2, 3]", "min_success": 1, "when_exhausted": "skip"});
    let run_id = world.run(json!([template("each", each)])).await?;
    let mut held = claim_batch(&world.db.owner, world.agent.id, 2).await?;
    held.sort_by_key(|claim| claim.task_id);
    let ids: Vec<Uuid> = held.iter().map(|claim| claim.task_id).collect();
    let last = held.remove(1);
    let (one, other) = (world.db.owner.clone(), world.db.owner.clone());
    let cancelling = async move {
        let cancel = "select status::text from devart.change_tasks($1, 'cancel')";
        let cancel = sqlx::query_scalar::<_, String>(cancel).bind(ids);
        cancel.fetch_all(&one).await
    };
    let ending = async move { complete(&other, &last).await };
    let (cancelled, ended) = behind(&world.db, (run_id, NODES), cancelling, ending).await?;
    let cancelled = cancelled?;
    ensure!(cancelled == ["CANCELLED"; 2], "they are {cancelled:?}");
    let is_refused = sqlstate(&ended) == "55P03";
    ensure!(
        is_refused,
        "it was cancelled before, and ended so: {ended:?}"
    );
    Ok(())
}

#[tokio::test]
async fn approval_expiry_and_a_batch_in_the_same_runs_do_not_deadlock() -> Result<()> {
    expired_beside_a_batch(Database::create().await?).await
}

pub async fn expired_beside_a_batch(db: Database) -> Result<()> {
    let world = World::of(db).await?;
    let asked = json!({"needs_approval": true, "when_exhausted": "skip"});
    let templates = json!([template("a", json!({})), template("asked", asked)]);
    let workflow_id = world.workflow(templates).await?;
    let mut runs = Vec::new();
    for _ in 0..2 {
        runs.push(world.trigger(workflow_id, json!({})).await?);
    }
    // The run that a batch locks last is the first of which time is over.
    for (seconds, run_id) in runs.iter().enumerate() {
        sqlx::query(
            "update devart.approvals set expires_at = now() - make_interval(secs => $1)
             where subject_id in (select id from devart.tasks where workflow_run_id = $2)",
        )
        .bind(seconds as f64)
        .bind(run_id)
        .execute(&world.db.owner)
        .await?;
    }
    let held = claim_batch(&world.db.owner, world.agent.id, 2).await?;
    let (one, other) = (world.db.owner.clone(), world.db.owner.clone());
    let expiring = async move {
        let expire = sqlx::query_scalar::<_, i32>("select devart_private.expire_approvals()");
        expire.fetch_one(&one).await
    };
    let ending = async move {
        let ids: Vec<Uuid> = held.iter().map(|claim| claim.task_id).collect();
        let tokens: Vec<Uuid> = held.iter().map(|claim| claim.lease_token).collect();
        let end = "select outcome from devart.complete_tasks($1, $2)";
        let end = sqlx::query_scalar::<_, String>(end).bind(ids).bind(tokens);
        end.fetch_all(&other).await
    };
    let (expired, ended) = behind(&world.db, (runs[1], NODES), expiring, ending).await?;
    let (expired, ended) = (expired?, ended?);
    ensure!(expired == 2, "{expired} approvals expired");
    ensure!(ended == ["DONE"; 2], "the batch ended so: {ended:?}");
    end_runs(&world.db.owner).await?;
    for run_id in runs {
        let (status, _) = world.status(run_id).await?;
        ensure!(status == "COMPLETED", "a run is {status}");
    }
    Ok(())
}

#[tokio::test]
async fn run_failure_and_starting_compensation_do_not_deadlock() -> Result<()> {
    failed_while_compensating(Database::create().await?).await
}

pub async fn failed_while_compensating(db: Database) -> Result<()> {
    let world = World::of(db).await?;
    let owner = &world.db.owner;
    let undone = json!({"when_exhausted": "compensate", "compensate_with": "undo"});
    let wrong = json!({"depends_on": ["then", "last"], "for_each": "variables.items"});
    let run_id = world
        .run(json!([
            template("pay", undone),
            template("undo", json!({})),
            template("left", json!({})),
            template("begun", json!({})),
            // Who completes it would leave the run's failure to periodic work.
            template("last", json!({"when_exhausted": "skip"})),
            template(
                "skipped",
                json!({"depends_on": ["left"], "condition": "1 == 2", "when_unmet": "skip"})
            ),
            template("then", json!({"depends_on": ["begun"]})),
            template("next", json!({"depends_on": ["skipped", "last"]})),
            template("wrong", wrong),
        ]))
        .await?;
    let mut held = claim_batch(owner, world.agent.id, 4).await?;
    let mut take = |title: &str| {
        let place = held.iter().position(|claim| claim.title == title);
        held.remove(place.expect("it is to be had"))
    };
    complete(owner, &take("begun")).await?;
    world.finish("then", json!(null)).await?;
    // What follows from these two is left to periodic work.
    let (in_time, too_late) = ("statement_timestamp() + ", "statement_timestamp() - ");
    let function = "devart_private.leaves_off_at";
    replace_in(owner, function, in_time, too_late).await?;
    complete(owner, &take("left")).await?;
    fail(owner, &take("pay"), false).await?;
    replace_in(owner, function, too_late, in_time).await?;
    let last = take("last");
    let (one, other) = (owner.clone(), owner.clone());
    let failing = async move { fail(&one, &last, false).await };
    let going_on = async move {
        let go_on = sqlx::query("select devart_private.go_on_with_runs(100)");
        go_on.execute(&other).await
    };
    let next = "select from devart.run_nodes n join devart.task_templates t on t.id = n.template_id
                where n.run_id = $1 and t.key = 'next' for no key update of n";
    let (ended, went_on) = behind(&world.db, (run_id, next), failing, going_on).await?;
    let (ended, _) = ended?;
    ensure!(ended == "FAILED", "the last task is {ended}");
    went_on?;
    let done = world.finish_all().await?;
    ensure!(done == ["undo"], "afterwards there was {done:?}");
    let (status, _) = world.status(run_id).await?;
    ensure!(status == "FAILED", "the run is {status}");
    Ok(())
}

#[tokio::test]
async fn task_deletion_and_run_fork_do_not_deadlock() -> Result<()> {
    forked_while_deleted(Database::create().await?).await
}

pub async fn forked_while_deleted(db: Database) -> Result<()> {
    let world = World::of(db).await?;
    let run_id = world
        .run(json!([
            template("a", json!({})),
            template("b", json!({"depends_on": ["a"]})),
            template("c", json!({"depends_on": ["b"]})),
        ]))
        .await?;
    world.finish("a", json!(1)).await?;
    // Its task is older than the last one of the run that it reads of.
    let fork: Uuid = world
        .value("select devart.fork_run($1, 'b')", run_id)
        .await?;
    assert_eq!(world.finish_all().await?, ["b", "b", "c", "c"]);
    let of = "select array[
                  (select min(id::text) from devart.tasks where workflow_run_id <> $1),
                  (select max(id::text) from devart.tasks where workflow_run_id = $1)]::uuid[]";
    let tasks: Vec<Uuid> = world.value(of, run_id).await?;
    assert!(run_id < fork && tasks[0] < tasks[1]);
    let (one, other) = (world.db.owner.clone(), world.db.owner.clone());
    let forking = async move {
        let again = sqlx::query("select devart.fork_run($1, 'b')").bind(fork);
        again.execute(&one).await
    };
    let deleting = async move {
        let delete = "select problem from devart.change_tasks($1, 'delete')";
        let delete = sqlx::query_scalar::<_, Option<String>>(delete).bind(tasks);
        delete.fetch_all(&other).await
    };
    let run = "select from devart.workflow_runs where id = $1 for no key update";
    let (forked, deleted) = behind(&world.db, (run_id, run), forking, deleting).await?;
    forked?;
    let deleted = deleted?;
    ensure!(deleted.len() == 2, "what was deleted ended so: {deleted:?}");
    Ok(())
}

/// Works until nothing has been to be had for a while; fails each ninth task. Whoever lost a task to
/// somebody who cancelled it goes on.
async fn work_beside_people(url: String, agent: Uuid) -> Result<()> {
    let mut session = sqlx::PgConnection::connect(&url).await?;
    let (mut idle, mut taken) = (0, 0);
    while idle < 40 {
        let Some(held) = claim(&mut session, agent).await? else {
            idle += 1;
            tokio::time::sleep(Duration::from_millis(25)).await;
            continue;
        };
        (idle, taken) = (0, taken + 1);
        let ended = match taken % 9 {
            0 => fail(&mut session, &held, false).await.map(drop),
            _ => complete(&mut session, &held).await.map(drop),
        };
        let is_known = ["ok", "55P03"].contains(&sqlstate(&ended).as_str());
        ensure!(is_known, "a task ended so: {ended:?}");
    }
    Ok(())
}

/// Sixty times, for some run.
async fn cancel_and_retry(world: &World) -> Result<()> {
    for turn in 0..60 {
        let sql = match turn % 3 {
            0 => {
                "select devart.cancel_run(id) from (select id from devart.workflow_runs
                 where status = 'RUNNING' order by random() limit 1) r"
            }
            _ => {
                "select devart.retry_run(id) from (select id from devart.workflow_runs
                 where status in ('FAILED', 'CANCELLED') order by random() limit 1) r"
            }
        };
        let changed = sqlx::query(sql).execute(&world.db.owner).await;
        // 55000: it has ended meanwhile; 40001: its tasks were just changing.
        let is_known = ["ok", "55000", "40001"].contains(&sqlstate(&changed).as_str());
        ensure!(is_known, "a run was changed so: {changed:?}");
        world.db.maintain().await?;
    }
    Ok(())
}

#[tokio::test]
async fn runs_cancelled_and_retried_under_load_still_end() -> Result<()> {
    many_work_beside_people(Database::create().await?).await
}

/// Ends as soon as somebody meets what nobody may.
pub async fn many_work_beside_people(db: Database) -> Result<()> {
    let world = World::of(db).await?;
    let each = |more: Value| {
        let mut each = json!({"for_each": "variables.items", "when_exhausted": "skip"});
        let members = each.as_object_mut().expect("an object");
        members.extend(more.as_object().expect("an object").clone());
        each
    };
    let workflow_id = world
        .workflow(json!([
            template("many", each(json!({"min_success": 68}))),
            template("few", each(json!({"max_parallel": 3, "min_success": 60}))),
            template("end", json!({"depends_on": ["many", "few"]})),
        ]))
        .await?;
    let items: Vec<usize> = (0..70).collect();
    for _ in 0..10 {
        world.trigger(workflow_id, json!({"items": items})).await?;
    }
    let workers = (0..8).map(|_| work_beside_people(world.db.url(), world.agent.id));
    try_join(cancel_and_retry(&world), try_join_all(workers)).await?;
    let has_caught_up = "select not exists (select from devart_private.due_runs)";
    world.maintain_until(has_caught_up).await;
    world.finish_all().await?;
    let open: i64 = sqlx::query_scalar(
        "select count(*) from devart.workflow_runs where status in ('RUNNING', 'PAUSED')",
    )
    .fetch_one(&world.db.owner)
    .await?;
    ensure!(open == 0, "{open} runs have not ended");
    Ok(())
}
