//! Work from outside: what begins there stays marked, whatever is made of it, and only people trust
//! it (docs/operations/access.md, "Untrusted input").

use anyhow::{Context, Result};
use serde_json::{Value, json};
use sqlx::{PgConnection, PgExecutor};
use tokio::task::JoinHandle;
use uuid::Uuid;

use crate::support::api::{Api, WEBHOOK_SECRET};
use crate::support::github::{PAYLOAD, deliver, sign};
use crate::support::queue::{claim, complete, create, start};
use crate::support::wait::eventually;
use crate::support::{Agent, Caller, Database, run_sql, sqlstate};

/// A task that came from this repository.
async fn outside(db: &Database, repository: &str) -> sqlx::Result<Uuid> {
    sqlx::query_scalar(
        "insert into devart.tasks (title, trust, repository) values ('from outside', 'external', $1)
         returning id",
    )
    .bind(repository)
    .fetch_one(&db.owner)
    .await
}

/// Trust and repository of a task.
async fn trust(executor: impl PgExecutor<'_>, id: Uuid) -> sqlx::Result<(String, Option<String>)> {
    sqlx::query_as("select trust::text, repository from devart.tasks where id = $1")
        .bind(id)
        .fetch_one(executor)
        .await
}

fn external(repository: Option<&str>) -> (String, Option<String>) {
    ("external".to_owned(), repository.map(str::to_owned))
}

fn internal() -> (String, Option<String>) {
    ("internal".to_owned(), None)
}

async fn child_of(session: &mut PgConnection, parent: Uuid) -> sqlx::Result<Uuid> {
    create(session, json!({"title": "child", "parent_task_id": parent})).await
}

async fn acts(session: &mut PgConnection, task: Uuid) -> sqlx::Result<Vec<String>> {
    sqlx::query_scalar("select devart.acts_to_approve($1)::text[]")
        .bind(task)
        .fetch_one(session)
        .await
}

#[tokio::test]
async fn delivery_creates_a_task_that_is_visibly_untrusted() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    db.set("outbox_topics", json!(["rabbitmq.task"])).await?;
    let signature = sign(WEBHOOK_SECRET, PAYLOAD)?;
    let delivered = deliver(&api, "d", PAYLOAD, Some(signature))
        .await?
        .expect(202);
    let id = delivered["task_id"].as_str().context("a task")?;
    create(&db.owner, json!({"title": "one's own"})).await?;

    let person = api.client(db.person("viewer").await?);
    let shown = person.get(&format!("/api/tasks/{id}")).await?.expect(200);
    assert_eq!(
        (&shown["trust"], &shown["repository"]),
        (&json!("external"), &json!("Codertocat/Hello-World"))
    );
    for (filter, title) in [("external", "Code Review"), ("internal", "one's own")] {
        let listed = person.get(&format!("/api/tasks?trust={filter}")).await?;
        let listed = listed.expect(200);
        let items = listed["items"].as_array().context("items")?;
        assert_eq!(items.len(), 1, "{filter}");
        let found = items[0]["title"].as_str().context("a title")?;
        assert!(found.starts_with(title), "{filter}: {found}");
    }
    let told: Vec<Value> = sqlx::query_scalar(
        "select payload -> 'trust' from devart_private.outbox where topic = 'rabbitmq.task' order by id",
    )
    .fetch_all(&db.owner)
    .await?;
    assert_eq!(told, [json!("external"), json!("internal")]);
    let agent = db.generalist(&["code-review"]).await?;
    let worker = api.agent(&agent);
    let both = json!({"max_tasks": 2});
    let claimed = worker.post("/api/tasks/claim", both).await?.expect(200);
    let told = ["external", "internal"].map(|trust| json!(trust));
    assert_eq!(
        [&claimed["items"][0]["trust"], &claimed["items"][1]["trust"]],
        [&told[0], &told[1]]
    );
    Ok(())
}

#[tokio::test]
async fn approver_is_told_that_a_task_is_untrusted() -> Result<()> {
    let db = Database::create().await?;
    let strangers = outside(&db, "a/b").await?;
    let asking = json!({"title": "deploy", "parent_task_id": strangers, "needs_approval": true});
    let asking = create(&db.owner, asking).await?;
    let own = json!({"title": "one's own", "needs_approval": true});
    create(&db.owner, own).await?;

    let api = Api::start(&db).await?;
    let person = api.client(db.person("supervisor").await?);
    let inbox = person.get("/api/inbox").await?.expect(200);
    for (place, trust) in ["external", "internal"].into_iter().enumerate() {
        let item = &inbox["items"][place];
        assert_eq!(
            (&item["trust"], &item["approval"]["trust"]),
            (&json!(trust), &json!(trust))
        );
        let approval = format!(
            "/api/approvals/{}/decision",
            item["id"].as_str().context("an id")?
        );
        let decided = person
            .post(&approval, json!({"decision": "approve"}))
            .await?;
        assert_eq!(decided.expect(200)["trust"], trust);
    }
    let listed = person.get("/api/approvals").await?.expect(200);
    let trust = [0, 1].map(|place: usize| listed["items"][place]["trust"].clone());
    assert_eq!(trust, ["internal", "external"], "the newest first");
    let why = person.get(&format!("/api/tasks/{asking}/why")).await?;
    assert_eq!(why.expect(200)["trust"], "external");
    Ok(())
}

#[tokio::test]
async fn descendants_are_untrusted_at_any_depth_and_for_any_creator() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let mut worker = db.session_as(agent.caller()).await?;
    let mut person = db.session_as(db.person("supervisor").await?).await?;
    let mut parent = outside(&db, "a/b").await?;
    for _ in 0..4 {
        let by_person = child_of(&mut person, parent).await?;
        assert_eq!(trust(&db.owner, by_person).await?, external(Some("a/b")));
        let taken = start(&db.owner, parent, agent.id)
            .await?
            .context("the task")?;
        let by_agent = child_of(&mut worker, parent).await?;
        complete(&db.owner, &taken).await?;
        assert_eq!(trust(&db.owner, by_agent).await?, external(Some("a/b")));
        parent = by_agent;
    }
    // Another life, another text: the same task.
    for change in [
        "select devart.cancel_task('{id}')",
        "select devart.retry_task('{id}')",
        "select devart.update_task('{id}', '{\"title\": \"edited\", \"payload\": {}}')",
    ] {
        run_sql(&mut person, change.replace("{id}", &parent.to_string())).await?;
        assert_eq!(
            trust(&db.owner, parent).await?,
            external(Some("a/b")),
            "{change}"
        );
    }
    Ok(())
}

/// An agent with a task from outside and one of one's own in hand; the latter, and its lease.
async fn both_in_hand(db: &Database) -> Result<(Agent, Uuid, Uuid)> {
    let agent = db.agent(&[]).await?;
    let own = create(&db.owner, json!({"title": "one's own"})).await?;
    let strangers = outside(db, "a/b").await?;
    start(&db.owner, strangers, agent.id).await?.context("it")?;
    let taken = start(&db.owner, own, agent.id).await?.context("it")?;
    Ok((agent, own, taken.lease_token))
}

#[tokio::test]
async fn agent_running_an_untrusted_task_creates_only_untrusted_tasks() -> Result<()> {
    let db = Database::create().await?;
    let (agent, own, lease) = both_in_hand(&db).await?;
    let mut worker = db.session_as(agent.caller()).await?;
    let child = child_of(&mut worker, own).await?;
    assert_eq!(trust(&db.owner, child).await?, external(Some("a/b")));
    for sql in [
        format!("insert into devart.tasks (title, parent_task_id) values ('c', '{own}')"),
        format!(
            "select devart.create_tasks('[{{\"title\": \"c\", \"parent_task_id\": \"{own}\"}}]')"
        ),
    ] {
        run_sql(&mut worker, sql).await?;
    }
    let laundered: i64 = sqlx::query_scalar(
        "select count(*) from devart.tasks where parent_task_id = $1 and trust = 'internal'",
    )
    .bind(own)
    .fetch_one(&db.owner)
    .await?;
    assert_eq!(laundered, 0);
    // Whoever has only the one task in hand writes nothing of the other into it.
    let on_own = Caller::OnTask {
        agent: agent.id,
        task: own,
        lease,
    };
    let mut on_own = db.session_as(on_own).await?;
    let child = child_of(&mut on_own, own).await?;
    assert_eq!(trust(&db.owner, child).await?, internal());
    Ok(())
}

/// What an agent may write into a task when it ends an attempt at it. `{own}`, `{lease}`: the task.
const WRITING: [&str; 3] = [
    "select devart.complete_task('{own}', '{lease}', '{\"said\": \"by strangers\"}')",
    "select devart.complete_tasks(array['{own}']::uuid[], array['{lease}']::uuid[], '[1]')",
    "select devart.report_task_failure('{own}', '{lease}', 'said by strangers')",
];

const RELEASE: &str = "select devart.release_task('{own}', '{lease}')";

fn fill(sql: &str, own: Uuid, lease: Uuid) -> String {
    sql.replace("{own}", &own.to_string())
        .replace("{lease}", &lease.to_string())
}

#[tokio::test]
async fn output_of_an_agent_running_an_untrusted_task_is_untrusted() -> Result<()> {
    let db = Database::create().await?;
    for sql in WRITING {
        let (agent, own, lease) = both_in_hand(&db).await?;
        let reader = json!({"title": "reads it", "depends_on": [own]});
        let reader = create(&db.owner, reader).await?;
        let mut worker = db.session_as(agent.caller()).await?;
        assert_eq!(acts(&mut worker, own).await?.len(), 3, "in its name");
        run_sql(&mut worker, fill(sql, own, lease)).await?;
        let later = json!({"title": "later", "parent_task_id": own});
        let later = create(&db.owner, later).await?;
        for id in [own, reader, later] {
            assert_eq!(trust(&db.owner, id).await?, external(Some("a/b")), "{sql}");
        }
        // Whoever has only the one task in hand says nothing of the other.
        let (agent, own, lease) = both_in_hand(&db).await?;
        let on_own = Caller::OnTask {
            agent: agent.id,
            task: own,
            lease,
        };
        run_sql(&mut db.session_as(on_own).await?, fill(sql, own, lease)).await?;
        assert_eq!(trust(&db.owner, own).await?, internal(), "{sql}");
    }
    Ok(())
}

#[tokio::test]
async fn ended_untrusted_task_still_taints_tasks_claimed_beside_it() -> Result<()> {
    let db = Database::create().await?;
    let cancelled = "select devart.cancel_task('{own}')";
    for (end, by) in [
        (WRITING[0], "agent"),
        (WRITING[2], "agent"),
        (RELEASE, "agent"),
        (WRITING[0], "token"),
        (WRITING[2], "token"),
        (RELEASE, "token"),
        (cancelled, "operator"),
    ] {
        let agent = db.agent(&[]).await?;
        let mut worker = db.session_as(agent.caller()).await?;
        let take = async |id: Uuid| -> Result<Uuid> {
            let taken = start(&db.owner, id, agent.id).await?.context("the task")?;
            Ok(taken.lease_token)
        };
        let own = create(&db.owner, json!({"title": "one's own"})).await?;
        let strangers = outside(&db, "a/b").await?;
        let (lease, others_lease) = (take(own).await?, take(strangers).await?);
        let mut ending = match by {
            "agent" => db.session_as(agent.caller()).await?,
            "token" => {
                let on_strangers = Caller::OnTask {
                    agent: agent.id,
                    task: strangers,
                    lease: others_lease,
                };
                db.session_as(on_strangers).await?
            }
            _ => db.session().await?,
        };
        run_sql(&mut ending, fill(end, strangers, others_lease)).await?;
        let end = format!("{end} by {by}");
        db.maintain().await?;
        let child = child_of(&mut worker, own).await?;
        assert_eq!(
            trust(&db.owner, child).await?,
            external(Some("a/b")),
            "{end}"
        );
        // What it takes from now on has nothing to do with it.
        let next = create(&db.owner, json!({"title": "next"})).await?;
        let next_lease = take(next).await?;
        let child = child_of(&mut worker, next).await?;
        assert_eq!(trust(&db.owner, child).await?, internal(), "{end}");
        run_sql(&mut worker, fill(WRITING[0], next, next_lease)).await?;
        assert_eq!(trust(&db.owner, next).await?, internal(), "{end}");
        run_sql(&mut worker, fill(WRITING[0], own, lease)).await?;
        assert_eq!(trust(&db.owner, own).await?, external(Some("a/b")), "{end}");
    }
    db.maintain().await?;
    let kept: i64 = sqlx::query_scalar("select count(*) from devart_private.past_outside_work")
        .fetch_one(&db.owner)
        .await?;
    assert_eq!(kept, 0);
    Ok(())
}

/// A task of one's own with a child that another agent ended with the words of strangers; who works
/// on it, and its lease.
async fn strangers_below(db: &Database) -> Result<(Agent, Uuid, Uuid)> {
    let (agent, other) = (db.agent(&[]).await?, db.agent(&[]).await?);
    let parent = create(&db.owner, json!({"title": "parent"})).await?;
    let taken = start(&db.owner, parent, agent.id).await?.context("it")?;
    let child = child_of(&mut db.session_as(agent.caller()).await?, parent).await?;
    let strangers = outside(db, "a/b").await?;
    start(&db.owner, strangers, other.id).await?.context("it")?;
    let others = start(&db.owner, child, other.id).await?.context("it")?;
    assert_eq!(trust(&db.owner, child).await?, internal());
    let said = fill(WRITING[0], child, others.lease_token);
    run_sql(&mut db.session_as(other.caller()).await?, said).await?;
    assert_eq!(trust(&db.owner, child).await?, external(Some("a/b")));
    assert_eq!(trust(&db.owner, parent).await?, internal());
    Ok((agent, parent, taken.lease_token))
}

#[tokio::test]
async fn output_after_reading_an_untrusted_childs_result_is_untrusted() -> Result<()> {
    let db = Database::create().await?;
    for by in ["its agent", "a token for it", "the next agent"] {
        let (agent, parent, lease) = strangers_below(&db).await?;
        let reader = json!({"title": "reads it", "depends_on": [parent]});
        let reader = create(&db.owner, reader).await?;
        let (writer, lease) = match by {
            "its agent" => (agent.caller(), lease),
            "a token for it" => {
                let on_parent = Caller::OnTask {
                    agent: agent.id,
                    task: parent,
                    lease,
                };
                (on_parent, lease)
            }
            _ => {
                run_sql(&mut db.session().await?, fill(RELEASE, parent, lease)).await?;
                let next = db.agent(&[]).await?;
                let taken = start(&db.owner, parent, next.id).await?.context("it")?;
                (next.caller(), taken.lease_token)
            }
        };
        let mut writer = db.session_as(writer).await?;
        assert_eq!(acts(&mut writer, parent).await?.len(), 3, "{by}");
        let child = child_of(&mut writer, parent).await?;
        run_sql(&mut writer, fill(WRITING[0], parent, lease)).await?;
        for id in [child, parent, reader] {
            assert_eq!(trust(&db.owner, id).await?, external(Some("a/b")), "{by}");
        }
    }
    Ok(())
}

#[tokio::test]
async fn untrusted_child_result_taints_all_claimed_tasks_of_its_reader() -> Result<()> {
    let db = Database::create().await?;
    for ends_first in [false, true] {
        let (_, parent, lease) = strangers_below(&db).await?;
        run_sql(&mut db.session().await?, fill(RELEASE, parent, lease)).await?;
        let agent = db.agent(&[]).await?;
        let mut worker = db.session_as(agent.caller()).await?;
        let beside = create(&db.owner, json!({"title": "beside it"})).await?;
        let besides = start(&db.owner, beside, agent.id).await?.context("it")?;
        let taken = start(&db.owner, parent, agent.id).await?.context("it")?;
        if ends_first {
            run_sql(&mut worker, fill(RELEASE, parent, taken.lease_token)).await?;
            let next = create(&db.owner, json!({"title": "next"})).await?;
            let nexts = start(&db.owner, next, agent.id).await?.context("it")?;
            run_sql(&mut worker, fill(WRITING[0], next, nexts.lease_token)).await?;
            assert_eq!(trust(&db.owner, next).await?, internal());
        }
        run_sql(&mut worker, fill(WRITING[0], beside, besides.lease_token)).await?;
        assert_eq!(trust(&db.owner, beside).await?, external(Some("a/b")));
    }
    Ok(())
}

#[tokio::test]
async fn taint_spreads_to_existing_descendants_and_dependents() -> Result<()> {
    let db = Database::create().await?;
    let parent = create(&db.owner, json!({"title": "parent"})).await?;
    let mut session = db.session().await?;
    let child = child_of(&mut session, parent).await?;
    let grandchild = child_of(&mut session, child).await?;
    let reader = json!({"title": "reads it", "depends_on": [grandchild]});
    let reader = create(&db.owner, reader).await?;
    depend(&mut session, parent, outside(&db, "a/b").await?).await?;
    let later = child_of(&mut session, grandchild).await?;
    for id in [parent, child, grandchild, reader, later] {
        assert_eq!(trust(&db.owner, id).await?, external(Some("a/b")));
    }
    Ok(())
}

async fn depend(session: &mut PgConnection, task: Uuid, on: Uuid) -> sqlx::Result<()> {
    sqlx::query("insert into devart.task_dependencies (task_id, depends_on) values ($1, $2)")
        .bind(task)
        .bind(on)
        .execute(session)
        .await
        .map(drop)
}

/// Until somebody waits for a lock, or this has ended.
async fn until_it_waits<T>(db: &Database, it: &JoinHandle<T>) {
    eventually("it waits for a lock, or has ended", async || {
        let waiting = db.waiting_sessions().await.ok()?;
        (waiting > 0 || it.is_finished()).then_some(())
    })
    .await;
}

#[tokio::test]
async fn taint_reaches_concurrently_created_tasks() -> Result<()> {
    let db = Database::create().await?;
    let strangers = outside(&db, "a/b").await?;
    let above = async || -> Result<(Uuid, Uuid)> {
        let first = create(&db.owner, json!({"title": "first"})).await?;
        let second = json!({"title": "second", "depends_on": [first]});
        Ok((first, create(&db.owner, second).await?))
    };
    for below in ["depends_on", "parent_task_id"] {
        let new = |second: Uuid| match below {
            "depends_on" => json!({"title": "new", "depends_on": [second]}),
            _ => json!({"title": "new", "parent_task_id": second}),
        };
        // It is made, and not committed, when what is above it becomes external.
        let (first, second) = above().await?;
        let mut maker = db.owner.begin().await?;
        let made = create(&mut *maker, new(second)).await?;
        let mut other = db.session().await?;
        let marking = tokio::spawn(async move { depend(&mut other, first, strangers).await });
        until_it_waits(&db, &marking).await;
        maker.commit().await?;
        marking.await??;
        assert_eq!(
            trust(&db.owner, made).await?,
            external(Some("a/b")),
            "{below}"
        );
        // And the other way round.
        let (first, second) = above().await?;
        let mut marker = db.owner.begin().await?;
        depend(&mut marker, first, strangers).await?;
        let (mut other, new) = (db.session().await?, new(second));
        let making = tokio::spawn(async move { create(&mut other, new).await });
        until_it_waits(&db, &making).await;
        marker.commit().await?;
        let made = making.await??;
        assert_eq!(
            trust(&db.owner, made).await?,
            external(Some("a/b")),
            "{below}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn task_tainted_by_two_repositories_has_no_repository() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let (one, other) = (outside(&db, "a/b").await?, outside(&db, "c/d").await?);
    for id in [one, other] {
        start(&db.owner, id, agent.id).await?.context("the task")?;
    }
    let mut worker = db.session_as(agent.caller()).await?;
    let child = child_of(&mut worker, one).await?;
    assert_eq!(trust(&db.owner, child).await?, external(None));
    let reads_both = json!({"title": "reads both", "depends_on": [one, other]});
    let reads_both = create(&db.owner, reads_both).await?;
    assert_eq!(trust(&db.owner, reads_both).await?, external(None));
    Ok(())
}

#[tokio::test]
async fn dependent_of_an_untrusted_task_is_untrusted() -> Result<()> {
    let db = Database::create().await?;
    let first = create(&db.owner, json!({"title": "first"})).await?;
    let second = create(&db.owner, json!({"title": "second", "depends_on": [first]})).await?;
    let third = create(&db.owner, json!({"title": "third", "depends_on": [second]})).await?;
    let apart = create(&db.owner, json!({"title": "apart"})).await?;
    assert_eq!(trust(&db.owner, third).await?, internal());
    let strangers = outside(&db, "a/b").await?;
    let new = create(
        &db.owner,
        json!({"title": "new", "depends_on": [strangers]}),
    )
    .await?;
    assert_eq!(trust(&db.owner, new).await?, external(Some("a/b")));
    // A dependency that comes later tells on whatever waits already.
    sqlx::query("insert into devart.task_dependencies (task_id, depends_on) values ($1, $2)")
        .bind(first)
        .bind(strangers)
        .execute(&db.owner)
        .await?;
    for id in [first, second, third] {
        assert_eq!(trust(&db.owner, id).await?, external(Some("a/b")));
    }
    assert_eq!(trust(&db.owner, apart).await?, internal());
    Ok(())
}

#[tokio::test]
async fn only_users_can_mark_a_task_trusted_and_it_is_audited() -> Result<()> {
    let db = Database::create().await?;
    let id = outside(&db, "a/b").await?;
    let update = format!("update devart.tasks set trust = 'internal' where id = '{id}'");
    let moved = format!("update devart.tasks set repository = 'c/d' where id = '{id}'");
    let function = format!("select devart.trust_task('{id}', 'I have read it')");
    let scopes = ["tasks", "agents", "money", "settings", "stops"];
    let agent = db.agent(&[]).await?;
    start(&db.owner, id, agent.id).await?.context("the task")?;
    for caller in [
        db.person("viewer").await?,
        agent.caller(),
        db.account("admin", &scopes).await?.caller(),
    ] {
        let mut session = db.session_as(caller).await?;
        for sql in [&update, &moved, &function] {
            let refused = run_sql(&mut session, sql.clone()).await;
            assert_eq!(sqlstate(&refused), "42501", "{caller:?}: {sql}");
        }
    }
    for role in ["service_role", "devart_operator", "postgres"] {
        let mut operator = db.session().await?;
        if role != "postgres" {
            run_sql(&mut operator, format!("set role {role}")).await?;
        }
        for sql in [&update, &moved] {
            let refused = run_sql(&mut operator, sql.clone()).await;
            assert_eq!(sqlstate(&refused), "42501", "{role}: {sql}");
        }
    }
    let person = db.person("supervisor").await?;
    let api = Api::start(&db).await?;
    let path = format!("/api/tasks/{id}/trust");
    let client = api.client(person);
    client.post(&path, json!({})).await?.problem(422);
    client
        .post(&path, json!({"reason": ""}))
        .await?
        .problem(422);
    for _ in 0..2 {
        let reason = json!({"reason": "I have read it"});
        let trusted = client.post(&path, reason).await?.expect(200);
        assert_eq!(trusted["trust"], "internal");
    }
    let audited: Vec<(String, Value, Value)> = sqlx::query_as(
        "select actor, before, after from devart.audit_log where action = 'trust' and row_id = $1",
    )
    .bind(id.to_string())
    .fetch_all(&db.owner)
    .await?;
    let Caller::Person(supervisor) = person else {
        unreachable!("a person");
    };
    assert_eq!(
        audited,
        [(
            format!("user:{supervisor}"),
            json!({"trust": "external", "repository": "a/b"}),
            json!({"trust": "internal", "reason": "I have read it"}),
        )]
    );
    Ok(())
}

#[tokio::test]
async fn once_effects_and_egress_need_approval_or_a_repository_rule() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let mut worker = db.session_as(agent.caller()).await?;
    let own = create(&db.owner, json!({"title": "one's own"})).await?;
    let taken = start(&db.owner, own, agent.id).await?.context("it")?;
    assert!(acts(&mut worker, own).await?.is_empty());
    complete(&db.owner, &taken).await?;

    let strangers = outside(&db, "Acme/Shop").await?;
    start(&db.owner, strangers, agent.id).await?.context("it")?;
    assert_eq!(
        acts(&mut worker, strangers).await?,
        ["once", "publish", "egress"]
    );
    let rule = json!(["acme/shop:publish", "acme/other:once"]);
    db.set("outside_without_approval", rule).await?;
    assert_eq!(acts(&mut worker, strangers).await?, ["once", "egress"]);

    // People approve exactly what the child says.
    let asking = json!({"title": "deploy", "parent_task_id": strangers, "needs_approval": true});
    let asking = create(&mut worker, asking).await?;
    assert_eq!(acts(&mut worker, asking).await?, ["once", "egress"]);
    let mut person = db.session_as(db.person("supervisor").await?).await?;
    let approve = "select devart.decide_approval(id, 'approve') from devart.approvals
                   where status = 'PENDING'";
    run_sql(&mut person, approve.to_owned()).await?;
    assert!(acts(&mut worker, asking).await?.is_empty());
    let claimed = claim(&db.owner, agent.id).await?.context("it may go")?;
    assert_eq!(claimed.task_id, asking);
    let edited = format!("update devart.tasks set description = 'more' where id = '{asking}'");
    run_sql(&mut db.session().await?, edited).await?;
    assert_eq!(acts(&mut worker, asking).await?, ["once", "egress"]);
    let stranger = db.agent(&[]).await?.caller();
    let refused = acts(&mut db.session_as(stranger).await?, asking).await;
    assert_eq!(sqlstate(&refused), "42501");
    Ok(())
}

#[tokio::test]
async fn malformed_repository_rule_is_refused() -> Result<()> {
    let db = Database::create().await?;
    for rule in [
        json!("a/b:publish"),
        json!(["a/b"]),
        json!(["a/b:everything"]),
        json!(["*:publish"]),
        json!(["a/b:publish\n"]),
    ] {
        let refused = db.set("outside_without_approval", rule.clone()).await;
        assert_eq!(sqlstate(&refused), "22023", "{rule}");
    }
    Ok(())
}
