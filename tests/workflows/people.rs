//! What people do with runs: approve, pause, cancel, retry, fork.

use anyhow::{Context, Result, ensure};
use serde_json::json;
use sqlx::Connection;
use uuid::Uuid;

use super::{World, template};
use crate::support::maintenance::maintain;
use crate::support::queue::{claim, complete, create};
use crate::support::{Caller, Database, run_sql, sqlstate};

fn chain() -> serde_json::Value {
    json!([
        template("a", json!({})),
        template(
            "b",
            json!({"depends_on": ["a"], "title_template": "b {{ variables.n }}"})
        ),
        template(
            "c",
            json!({"depends_on": ["b"], "title_template": "c {{ tasks.a.result }}"})
        ),
    ])
}

async fn call(world: &World, sql: &'static str, id: Uuid) -> sqlx::Result<()> {
    sqlx::query(sql)
        .bind(id)
        .execute(&world.db.owner)
        .await
        .map(drop)
}

#[tokio::test]
async fn a_paused_run_begins_nothing_until_it_is_resumed() -> Result<()> {
    let world = World::create().await?;
    let workflow_id = world.workflow(chain()).await?;
    let run_id = world.trigger(workflow_id, json!({"n": 1})).await?;
    let held = world.take().await?;
    call(&world, "select devart.pause('run', $1, 'why')", run_id).await?;
    assert_eq!(world.status(run_id).await?.0, "PAUSED");
    world.complete(&held, json!(null)).await?;
    assert!(claim(&world.db.owner, world.agent.id).await?.is_none());
    call(&world, "select devart.resume('run', $1)", run_id).await?;
    assert_eq!(world.status(run_id).await?.0, "RUNNING");
    assert_eq!(world.finish_all().await?.len(), 2);
    assert_eq!(world.status(run_id).await?.0, "COMPLETED");
    Ok(())
}

/// By their agent, or by their no to it.
#[tokio::test]
async fn user_who_ended_the_previous_task_may_approve_the_next() -> Result<()> {
    let world = World::create().await?;
    let mut person = world
        .db
        .session_as(world.db.person("supervisor").await?)
        .await?;
    let agent = "select (devart.register_agent('theirs') ->> 'id')::uuid";
    let agent: Uuid = sqlx::query_scalar(agent).fetch_one(&mut person).await?;
    let after =
        |key: &str| json!({"depends_on": [key], "needs_approval": true, "when_exhausted": "skip"});
    let run_id = world
        .run(json!([
            template("a", json!({})),
            template("b", after("a")),
            template("c", after("b")),
            template("d", after("c")),
        ]))
        .await?;
    let held = claim(&world.db.owner, agent).await?.context("a task")?;
    let mut theirs = world.db.session_as(Caller::Agent(agent)).await?;
    complete(&mut theirs, &held).await?;
    for (key, decision, done) in [
        ("b", "approve", Some("b")),
        ("c", "reject", None),
        ("d", "approve", Some("d")),
    ] {
        sqlx::query(
            "select devart.decide_approval(a.id, $2, 'because')
             from devart.approvals a join devart.tasks t on t.id = a.subject_id
             where t.title = $1",
        )
        .bind(key)
        .bind(decision)
        .execute(&mut person)
        .await?;
        assert_eq!(world.finish_all().await?, Vec::from_iter(done), "{key}");
    }
    assert_eq!(world.status(run_id).await?.0, "COMPLETED");
    Ok(())
}

#[tokio::test]
async fn a_cancelled_run_stops_what_runs_and_can_be_retried() -> Result<()> {
    let world = World::create().await?;
    let workflow_id = world.workflow(chain()).await?;
    let run_id = world.trigger(workflow_id, json!({"n": 1})).await?;
    world.finish("a", json!("result")).await?;
    let held = world.take().await?;
    call(&world, "select devart.cancel_run($1, 'enough')", run_id).await?;
    assert_eq!(
        world.status(run_id).await?,
        ("CANCELLED".to_owned(), Some("enough".to_owned()))
    );
    let late = crate::support::queue::complete(&world.db.owner, &held).await;
    assert_eq!(sqlstate(&late), "55P03", "its lease is gone");
    let again = call(&world, "select devart.cancel_run($1)", run_id).await;
    assert_eq!(sqlstate(&again), "55000");

    call(&world, "select devart.retry_run($1)", run_id).await?;
    assert_eq!(world.finish_all().await?, ["b 1", "c result"]);
    assert_eq!(world.status(run_id).await?.0, "COMPLETED");
    Ok(())
}

#[tokio::test]
async fn a_retry_keeps_what_has_succeeded() -> Result<()> {
    let world = World::create().await?;
    let each = json!({"for_each": "variables.files", "title_template": "{{ item }}",
                      "max_parallel": 2});
    let workflow_id = world
        .workflow(json!([
            template("read", each),
            template("end", json!({"depends_on": ["read"]})),
        ]))
        .await?;
    let files = json!({"files": ["a", "b", "c", "d"]});
    let run_id = world.trigger(workflow_id, files).await?;
    world.finish("a", json!(null)).await?;
    world.lose("b").await?;
    assert_eq!(world.status(run_id).await?.0, "FAILED");
    let alone = "select devart.retry_task(id) from devart.tasks
                 where workflow_run_id = $1 and title = 'b'";
    assert_eq!(sqlstate(&call(&world, alone, run_id).await), "55000");
    call(&world, "select devart.retry_run($1)", run_id).await?;
    assert_eq!(world.finish_all().await?, ["b", "c", "d", "end"]);
    assert_eq!(world.status(run_id).await?.0, "COMPLETED");
    Ok(())
}

#[tokio::test]
async fn retry_replans_a_template_that_failed_planning() -> Result<()> {
    let world = World::create().await?;
    let reads = json!({"depends_on": ["a"], "title_template": "{{ tasks.a.result.n }}"});
    let run_id = world
        .run(json!([template("a", json!({})), template("b", reads)]))
        .await?;
    world.finish("a", json!({})).await?;
    assert_eq!(world.status(run_id).await?.0, "FAILED");
    let mend =
        "update devart.tasks set result = '{\"n\": 5}' where workflow_run_id = $1 and title = 'a'";
    call(&world, mend, run_id).await?;
    call(&world, "select devart.retry_run($1)", run_id).await?;
    assert_eq!(world.finish_all().await?, ["5"]);
    assert_eq!(world.status(run_id).await?.0, "COMPLETED");
    Ok(())
}

#[tokio::test]
async fn a_fork_reuses_the_results_before_it() -> Result<()> {
    let world = World::create().await?;
    let workflow_id = world.workflow(chain()).await?;
    let run_id = world.trigger(workflow_id, json!({"n": 1, "m": 2})).await?;
    world.finish("a", json!("kept")).await?;
    world.finish_all().await?;
    let fork = || {
        sqlx::query_scalar::<_, Uuid>("select devart.fork_run($1, 'b', '{\"n\": 7}', 'key')")
            .bind(run_id)
    };
    let forked = fork().fetch_one(&world.db.owner).await?;
    assert_eq!(
        fork().fetch_one(&world.db.owner).await?,
        forked,
        "asked again"
    );
    assert_eq!(world.finish_all().await?, ["b 7", "c kept"]);
    assert_eq!(world.status(forked).await?.0, "COMPLETED");
    let open = world.trigger(workflow_id, json!({"n": 1})).await?;
    let refused = call(&world, "select devart.fork_run($1, 'c')", open).await;
    assert_eq!(sqlstate(&refused), "55000");
    Ok(())
}

#[tokio::test]
async fn fork_omits_removed_variables() -> Result<()> {
    let world = World::create().await?;
    let workflow_id = world.workflow(chain()).await?;
    let run_id = world.trigger(workflow_id, json!({"n": 1, "m": 2})).await?;
    world.finish("a", json!("kept")).await?;
    let fork = "select devart.fork_run($1, 'b', '{\"n\": 7}', without => '{m, unknown, null}')";
    let forked = world.value(fork, run_id).await?;
    let variables = "select variables from devart.workflow_runs where id = $1";
    let variables: serde_json::Value = world.value(variables, forked).await?;
    assert_eq!(variables, json!({"n": 7}));
    Ok(())
}

#[tokio::test]
async fn tasks_that_an_open_fork_reads_are_not_deleted() -> Result<()> {
    let world = World::create().await?;
    let workflow_id = world.workflow(chain()).await?;
    let run_id = world.trigger(workflow_id, json!({"n": 1})).await?;
    world.finish("a", json!("kept")).await?;
    world.finish_all().await?;
    let fork = async |from: Uuid, key: &str| {
        sqlx::query_scalar::<_, Uuid>("select devart.fork_run($1, $2)")
            .bind(from)
            .bind(key)
            .fetch_one(&world.db.owner)
            .await
    };
    // A fork of a fork, which has the result from the first run.
    let between = fork(run_id, "b").await?;
    world.finish("b 1", json!(null)).await?;
    call(&world, "select devart.cancel_run($1)", between).await?;
    fork(between, "c").await?;
    let delete = "select devart.delete_task(id) from devart.tasks
                  where workflow_run_id = $1 and title = 'a'";
    assert_eq!(sqlstate(&call(&world, delete, run_id).await), "55000");
    let unread = "select devart.delete_task(id) from devart.tasks
                  where workflow_run_id = $1 and title = 'b 1'";
    call(&world, unread, run_id).await?;
    assert_eq!(world.finish_all().await?, ["c kept"]);
    call(&world, delete, run_id).await?;
    Ok(())
}

#[tokio::test]
async fn tasks_that_a_run_reads_are_not_deleted_during_fork_or_retry() -> Result<()> {
    deleted_while_read(Database::create().await?).await
}

/// In an isolation that sees the others' changes, and in one that sees the past.
pub async fn deleted_while_read(db: Database) -> Result<()> {
    let world = World::of(db).await?;
    let workflow_id = world.workflow(chain()).await?;
    let levels = [("read committed", "55000"), ("repeatable read", "40001")];
    for change in [
        "select devart.fork_run($1, 'b')",
        "select devart.retry_run($1)",
    ] {
        for (level, refusal) in levels {
            let first = world.trigger(workflow_id, json!({"n": 1})).await?;
            world.finish("a", json!("kept")).await?;
            call(&world, "select devart.cancel_run($1)", first).await?;
            let fork = "select devart.fork_run($1, 'b')";
            let fork: Uuid = world.value(fork, first).await?;
            call(&world, "select devart.cancel_run($1)", fork).await?;

            let (mut person, mut other) = (world.db.session().await?, world.db.session().await?);
            let mut changing = person.begin().await?;
            sqlx::query(change)
                .bind(fork)
                .execute(&mut *changing)
                .await?;
            let set = format!("set default_transaction_isolation = '{level}'");
            run_sql(&mut other, set).await?;
            let deleting = tokio::spawn(async move {
                let delete = "select devart.delete_task(id) from devart.tasks
                              where workflow_run_id = $1 and title = 'a'";
                sqlx::query(delete).bind(first).execute(&mut other).await
            });
            let deleted = world.db.commit_beside(changing, deleting).await?;
            let deleted = sqlstate(&deleted);
            ensure!(deleted == refusal, "{change}, {level}: {deleted}");
            let done = world.finish_all().await?;
            ensure!(done == ["b 1", "c kept"], "{change}, {level}: {done:?}");
        }
    }
    Ok(())
}

#[tokio::test]
async fn a_retry_that_would_read_what_was_deleted_fails_and_says_so() -> Result<()> {
    let world = World::create().await?;
    let workflow_id = world.workflow(chain()).await?;
    let run_id = world.trigger(workflow_id, json!({"n": 1})).await?;
    world.finish("a", json!("gone")).await?;
    call(&world, "select devart.cancel_run($1)", run_id).await?;
    let delete = "select devart.delete_task(id) from devart.tasks
                  where workflow_run_id = $1 and title = 'a'";
    call(&world, delete, run_id).await?;
    call(&world, "select devart.retry_run($1)", run_id).await?;
    assert_eq!(world.finish_all().await?, ["b 1"]);
    let reason = "c failed: a task whose result it reads was deleted".to_owned();
    assert_eq!(
        world.status(run_id).await?,
        ("FAILED".to_owned(), Some(reason))
    );
    Ok(())
}

#[tokio::test]
async fn the_same_key_gives_the_same_run() -> Result<()> {
    let world = World::create().await?;
    let workflow_id = world.workflow(chain()).await?;
    let start = async |n: i32| {
        sqlx::query_scalar::<_, Uuid>("select devart.trigger_workflow($1, $2, 'key')")
            .bind(workflow_id)
            .bind(json!({"n": n}))
            .fetch_one(&world.db.owner)
            .await
    };
    assert_eq!(start(1).await?, start(1).await?);
    assert_eq!(sqlstate(&start(2).await), "23505");
    assert_eq!(world.finish_all().await?.len(), 3);
    Ok(())
}

#[tokio::test]
async fn user_who_starts_a_run_cannot_approve_its_tasks() -> Result<()> {
    let world = World::create().await?;
    let workflow_id = world
        .workflow(json!([
            template("a", json!({})),
            template("b", json!({"depends_on": ["a"], "needs_approval": true})),
        ]))
        .await?;
    let (starter, other) = (
        world.db.person("admin").await?,
        world.db.person("supervisor").await?,
    );
    let mut session = world.db.session_as(starter).await?;
    sqlx::query("select devart.trigger_workflow($1)")
        .bind(workflow_id)
        .execute(&mut session)
        .await?;
    world.finish("a", json!(null)).await?;
    assert!(claim(&world.db.owner, world.agent.id).await?.is_none());
    let approve = "select devart.decide_approval(id, 'approve') from devart.approvals";
    let refused = sqlx::query(approve).execute(&mut session).await;
    assert_eq!(sqlstate(&refused), "42501");
    let mut session = world.db.session_as(other).await?;
    sqlx::query(approve).execute(&mut session).await?;
    assert_eq!(world.finish_all().await?, ["b"]);
    Ok(())
}

#[tokio::test]
async fn approval_wait_does_not_count_toward_the_timeout() -> Result<()> {
    let world = World::create().await?;
    let start = async |name: &str, needs_approval: bool| -> Result<Uuid> {
        let a = template("a", json!({"needs_approval": needs_approval}));
        let workflow_id = world
            .apply(json!({"name": name, "timeout_seconds": 60, "templates": [a]}))
            .await?;
        Ok(world.trigger(workflow_id, json!({})).await?)
    };
    let (working, asking) = (start("working", false).await?, start("asking", true).await?);
    let by_agent = start("by its agent", false).await?;
    sqlx::query(
        "select devart.request_approval(c.task_id, c.lease_token, 'ls')
         from devart.tasks t, devart.start_task(t.id, $2) c where t.workflow_run_id = $1",
    )
    .bind(by_agent)
    .bind(world.agent.id)
    .execute(&world.db.owner)
    .await?;
    let below = start("below it", false).await?;
    let parent: Uuid = world
        .value(
            "select id from devart.tasks where workflow_run_id = $1",
            below,
        )
        .await?;
    let child = json!({"title": "child", "parent_task_id": parent, "needs_approval": true});
    create(&world.db.owner, child).await?;
    sqlx::raw_sql(
        "update devart.workflow_runs set began_at = now() - interval '5 minutes',
             timeout_at = now() - interval '4 minutes';
         update devart.approvals set created_at = now() - interval '5 minutes'",
    )
    .execute(&world.db.owner)
    .await?;
    world.db.maintain().await?;
    assert_eq!(world.status(working).await?.0, "FAILED");
    for asked in [asking, by_agent, below] {
        assert_eq!(world.status(asked).await?.0, "RUNNING");
    }
    Ok(())
}

#[tokio::test]
async fn neither_a_pause_nor_the_time_before_a_retry_counts_for_a_timeout() -> Result<()> {
    let world = World::create().await?;
    let a = template("a", json!({}));
    let workflow_id = world
        .apply(json!({"name": "w", "timeout_seconds": 600, "templates": [a]}))
        .await?;
    let run_id = world.trigger(workflow_id, json!({})).await?;
    // Asked for an hour, of which it was paused for half.
    sqlx::raw_sql(
        "update devart.workflow_runs set began_at = now() - interval '65 minutes';
         insert into devart.approvals
             (subject, subject_id, digest, created_at, decided_at, status)
         select 'task', id, '', now() - interval '61 minutes', now() - interval '1 minute', 'APPROVED'
         from devart.tasks",
    )
    .execute(&world.db.owner)
    .await?;
    call(&world, "select devart.pause('run', $1)", run_id).await?;
    sqlx::raw_sql("update devart.stops set stopped_at = now() - interval '30 minutes'")
        .execute(&world.db.owner)
        .await?;
    call(&world, "select devart.resume('run', $1)", run_id).await?;
    let off = "select extract(epoch from devart_private.time_off(r))::int / 60
               from devart.workflow_runs r where id = $1";
    assert_eq!(world.value::<i32>(off, run_id).await?, 61);

    call(&world, "select devart.cancel_run($1)", run_id).await?;
    call(&world, "select devart.retry_run($1)", run_id).await?;
    assert_eq!(world.value::<i32>(off, run_id).await?, 0);
    let overdue = "update devart.workflow_runs
                   set timeout_at = now(), started_at = now() - interval '1 day' where id = $1";
    call(&world, overdue, run_id).await?;
    world.db.maintain().await?;
    assert_eq!(world.status(run_id).await?.0, "RUNNING");
    Ok(())
}

#[tokio::test]
async fn retry_keeps_edits_to_a_task_that_was_sent_back() -> Result<()> {
    let world = World::create().await?;
    let run_id = world
        .run(json!([template("a", json!({"needs_approval": true}))]))
        .await?;
    for sql in [
        "select devart.decide_approval(a.id, 'revise', 'say where')
         from devart.tasks t join devart.approvals a on a.subject_id = t.id
         where t.workflow_run_id = $1",
        "select devart.update_task(t.id, '{\"title\": \"a, here\"}')
         from devart.tasks t where t.workflow_run_id = $1",
        "select devart.retry_run($1)",
    ] {
        call(&world, sql, run_id).await?;
    }
    let task = "select t.title || ': ' || t.status from devart.tasks t where workflow_run_id = $1";
    let task: String = world.value(task, run_id).await?;
    assert_eq!(task, "a, here: AWAITING_APPROVAL");
    Ok(())
}

#[tokio::test]
async fn repeated_trigger_creates_no_task_in_an_ended_run() -> Result<()> {
    let world = World::create().await?;
    let never = json!({"condition": "false", "when_unmet": "fail"});
    let workflow_id = world
        .workflow(json!([template("a", never), template("b", json!({}))]))
        .await?;
    for _ in 0..2 {
        let sql = "select devart.trigger_workflow($1, idempotency_key => 'key')";
        call(&world, sql, workflow_id).await?;
        assert!(claim(&world.db.owner, world.agent.id).await?.is_none());
    }
    let tasks: i64 = sqlx::query_scalar("select count(*) from devart.tasks")
        .fetch_one(&world.db.owner)
        .await?;
    assert_eq!(tasks, 1);
    Ok(())
}

#[tokio::test]
async fn maintenance_skips_runs_being_retried() -> Result<()> {
    maintained_while_retried(Database::create().await?).await
}

pub async fn maintained_while_retried(db: Database) -> Result<()> {
    let world = World::of(db).await?;
    let workflow_id = world.workflow(chain()).await?;
    let mut runs = Vec::new();
    for _ in 0..2 {
        let run_id = world.trigger(workflow_id, json!({"n": 1})).await?;
        call(&world, "select devart.cancel_run($1)", run_id).await?;
        runs.push(run_id);
    }
    let mut person = world.db.session().await?;
    let mut retrying = person.begin().await?;
    for run_id in &runs {
        sqlx::query("select devart.retry_run($1)")
            .bind(run_id)
            .execute(&mut *retrying)
            .await?;
    }
    let mut maintainer = world.db.session().await?;
    sqlx::raw_sql("set lock_timeout = '2s'")
        .execute(&mut maintainer)
        .await?;
    let done = maintain(&mut maintainer).await?;
    let failed = &done["failed"];
    ensure!(failed.is_null(), "it waited for somebody: {failed}");
    retrying.commit().await?;
    world.db.maintain().await?;
    let done = world.finish_all().await?;
    ensure!(done.len() == 6, "afterwards there was {done:?}");
    Ok(())
}

#[tokio::test]
async fn fork_reuses_finished_parallel_branches() -> Result<()> {
    let world = World::create().await?;
    let run_id = world
        .run(json!([
            template("dear", json!({})),
            template("x", json!({})),
            template("y", json!({"depends_on": ["x"]})),
            template("z", json!({"depends_on": ["dear", "y"]})),
        ]))
        .await?;
    for title in ["dear", "x", "y"] {
        world.finish(title, json!(null)).await?;
    }
    call(&world, "select devart.cancel_run($1)", run_id).await?;
    call(&world, "select devart.fork_run($1, 'y')", run_id).await?;
    assert_eq!(world.finish_all().await?, ["y", "z"]);
    Ok(())
}

#[tokio::test]
async fn a_run_ends_whatever_it_costs_and_what_is_charged_later_counts() -> Result<()> {
    let world = World::create().await?;
    let owner = &world.db.owner;
    sqlx::raw_sql("insert into devart.service_registry (name) values ('model')")
        .execute(owner)
        .await?;
    let workflow_id = world.workflow(chain()).await?;
    let run_id = world.trigger(workflow_id, json!({"n": 1})).await?;
    let held = world.take().await?;
    let charge = "select devart.charge_service(s.id, 999999999, $1)
                  from devart.service_registry s, generate_series(1, 1010)";
    call(&world, charge, held.task_id).await?;
    let reserve = "select devart.reserve_charge(s.id, 5, task_id => $1, lease_token => $2,
                       dispatched => true) ->> 'hold_id' from devart.service_registry s";
    let hold_id: String = sqlx::query_scalar(reserve)
        .bind(held.task_id)
        .bind(held.lease_token)
        .fetch_one(owner)
        .await?;
    call(&world, "select devart.cancel_run($1)", run_id).await?;
    world.db.maintain().await?;
    call(
        &world,
        "select devart.settle_charge($1, 4)",
        hold_id.parse()?,
    )
    .await?;
    sqlx::raw_sql("update devart_private.ended_work set look_at = now()")
        .execute(owner)
        .await?;
    world.db.maintain().await?;
    let cost = "select cost_usd::text from devart.workflow_runs where id = $1";
    let cost: String = world.value(cost, run_id).await?;
    assert_eq!(cost, "1009999998994.000000");
    Ok(())
}

#[tokio::test]
async fn stop_longer_than_the_run_timeout_fails_no_run_even_if_its_reason_changes() -> Result<()> {
    for (stop, resume) in [
        ("emergency_stop(REASON)", "resume_work()"),
        ("pause('run', id, REASON)", "resume('run', id)"),
    ] {
        let world = World::create().await?;
        let a = template("a", json!({}));
        let definition = json!({"name": "w", "timeout_seconds": 600, "templates": [a]});
        let workflow_id = world.apply(definition).await?;
        let run_id = world.trigger(workflow_id, json!({})).await?;
        let of_run = |call: &str| format!("select devart.{call} from devart.workflow_runs");
        let earlier = |by: &str| {
            format!(
                "update devart.workflow_runs
                 set began_at = began_at - interval '{by}', timeout_at = now()"
            )
        };
        let mut session = world.db.session().await?;
        for sql in [
            of_run(&stop.replace("REASON", "'one'")),
            "update devart.stops set stopped_at = now() - interval '1 hour'".to_owned(),
            earlier("65 minutes"),
            of_run(&stop.replace("REASON", "'two'")),
            of_run(resume),
        ] {
            run_sql(&mut session, sql).await?;
            world.db.maintain().await?;
        }
        assert_eq!(world.status(run_id).await?.0, "RUNNING", "{stop}");
        run_sql(&mut session, earlier("6 minutes")).await?;
        world.db.maintain().await?;
        assert_eq!(world.status(run_id).await?.0, "FAILED", "{stop}");
    }
    Ok(())
}
