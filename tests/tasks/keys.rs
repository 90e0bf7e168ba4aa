//! Idempotency keys of tasks: they last as long as the rows they name, and name one request.

use anyhow::{Context, Result};
use reqwest::Method;
use serde_json::{Value, json};
use sqlx::PgConnection;
use uuid::Uuid;

use crate::support::api::Api;
use crate::support::budget::service;
use crate::support::http::{Answer, Http, send};
use crate::support::queue::{create, start};
use crate::support::wait::eventually;
use crate::support::{Database, refusal, run_sql, sqlstate};

async fn create_all(session: &mut PgConnection, tasks: Value) -> sqlx::Result<Vec<Uuid>> {
    sqlx::query_scalar("select devart.create_tasks($1)")
        .bind(tasks)
        .fetch_all(session)
        .await
}

#[tokio::test]
async fn key_reused_for_a_different_request_is_refused() -> Result<()> {
    let db = Database::create().await?;
    let mut session = db.session_as(db.person("supervisor").await?).await?;
    let other_service = service(&db.owner, "model", "10").await?;
    let request = json!({
        "title": "t", "priority": "HIGH", "payload": {"a": 1}, "required_capabilities": ["x", "y"],
        "run_at": "2999-01-01T00:00:00Z", "max_retries": 2, "timeout_seconds": 60,
        "estimated_cost_usd": "1.5",
        "idempotency_key": "k",
    });
    let id = create(&mut session, request.clone()).await?;
    let same = json!({
        "required_capabilities": ["y", "x"], "run_at": "2999-01-01T01:00:00+01:00",
        "estimated_cost_usd": "1.500",
        "traceparent": "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01",
    });
    // What became of the task meanwhile says nothing about the request.
    sqlx::query("select devart.update_task($1, '{\"title\": \"edited\", \"run_at\": null}')")
        .bind(id)
        .execute(&mut session)
        .await?;
    for (changes, expected) in [
        (json!({}), "ok"),
        (same, "ok"),
        (json!({"title": "u"}), "23505"),
        (json!({"priority": "LOW"}), "23505"),
        (json!({"priority": null}), "23505"),
        (json!({"payload": {"a": 2}}), "23505"),
        (json!({"required_capabilities": ["x"]}), "23505"),
        (json!({"run_at": "2999-01-01T00:00:01Z"}), "23505"),
        (json!({"max_retries": 3}), "23505"),
        (json!({"estimated_cost_usd": "1.6"}), "23505"),
        (json!({"estimated_cost_usd": null}), "23505"),
        (json!({"service_id": other_service}), "23505"),
        (json!({"timeout_seconds": 61}), "23505"),
        (json!({"timeout_seconds": null}), "23505"),
        (json!({"needs_approval": true}), "23505"),
        (json!({"depends_on": [Uuid::now_v7()]}), "23505"),
    ] {
        let mut again = request.clone();
        for (name, value) in changes.as_object().expect("an object") {
            again[name] = value.clone();
        }
        let outcome = create(&mut session, again).await;
        assert_eq!(sqlstate(&outcome), expected, "{changes}");
        if let Ok(found) = outcome {
            assert_eq!(found, id, "{changes}");
        }
    }
    Ok(())
}

#[tokio::test]
async fn a_batch_with_known_keys_gives_for_each_what_create_task_would() -> Result<()> {
    let db = Database::create().await?;
    let mut session = db.session_as(db.person("supervisor").await?).await?;
    let known = create(
        &mut session,
        json!({"title": "known", "idempotency_key": "1"}),
    )
    .await?;
    let batch = json!([
        {"title": "a"},
        {"title": "known", "idempotency_key": "1"},
        {"title": "b", "idempotency_key": "2"},
        {"title": "b", "idempotency_key": "2"},
    ]);
    let first = create_all(&mut session, batch.clone()).await?;
    assert_eq!((first.len(), first[1], first[2]), (4, known, first[3]));
    let second = create_all(&mut session, batch).await?;
    assert_eq!(second[1..], first[1..]);
    assert_ne!(second[0], first[0], "without a key each is another");
    let other = create_all(
        &mut session,
        json!([{"title": "c", "idempotency_key": "2"}]),
    )
    .await;
    assert_eq!(sqlstate(&other), "23505");
    Ok(())
}

#[tokio::test]
async fn batch_drops_no_item_silently() -> Result<()> {
    let db = Database::create().await?;
    let mut session = db.session().await?;
    let open = create(&mut session, json!({"title": "open"})).await?;
    for (member, value, outcome) in [
        ("needs_approval", json!("true"), "22023"),
        ("needs_approval", json!(1), "22023"),
        ("needsApproval", json!(true), "22023"),
        ("status", json!("AWAITING_APPROVAL"), "22023"),
        ("depends_on", json!(open), "22023"),
        ("depends_on", json!([null, open]), "22023"),
        ("needs_approval", json!(false), "ok"),
        ("needs_approval", Value::Null, "ok"),
        ("depends_on", json!([]), "ok"),
        ("depends_on", Value::Null, "ok"),
    ] {
        let batch = json!([{"title": "plain"}, {"title": "t", member: value}]);
        let made = create_all(&mut session, batch).await;
        assert_eq!(sqlstate(&made), outcome, "{member}: {value}");
    }
    Ok(())
}

#[tokio::test]
async fn batches_with_the_same_keys_in_opposite_orders_both_get_the_tasks() -> Result<()> {
    let db = Database::create().await?;
    // Each has made its first task before either goes on.
    let gate = "
        create function public.gate() returns trigger language plpgsql as $$
            begin perform pg_advisory_xact_lock_shared(1); return null; end $$;
        create trigger gate after insert on devart.tasks execute function public.gate();
        select pg_advisory_lock(1)";
    let mut keeper = db.session().await?;
    run_sql(&mut keeper, gate.to_owned()).await?;
    let make = async |keys: [&str; 3]| {
        let batch = keys.map(|key| json!({"title": "t", "idempotency_key": key}));
        create_all(&mut db.session().await?, json!(batch)).await
    };
    let open = async {
        let both_wait = async || (db.waiting_sessions().await.ok()? == 2).then_some(());
        eventually("both are at the gate", both_wait).await;
        run_sql(&mut keeper, "select pg_advisory_unlock(1)".to_owned()).await
    };
    let (forth, mut back, ()) =
        tokio::try_join!(make(["a", "b", "c"]), make(["c", "b", "a"]), open)?;
    back.reverse();
    assert_eq!(forth, back);
    Ok(())
}

async fn post_keyed(http: &Http, body: Value) -> Result<Answer> {
    let request = http.request(Method::POST, "/api/tasks");
    send(request.header("idempotency-key", "k").json(&body)).await
}

/// Lets two days pass, after which no answer is kept any more.
async fn forget_answers(db: &Database) -> Result<()> {
    sqlx::query("update devart_private.idempotency set created_at = now() - interval '2 days'")
        .execute(&db.owner)
        .await?;
    db.maintain().await?;
    let kept: i64 = sqlx::query_scalar("select count(*) from devart_private.idempotency")
        .fetch_one(&db.owner)
        .await?;
    assert_eq!(kept, 0);
    Ok(())
}

#[tokio::test]
async fn over_http_a_key_lasts_as_long_as_its_task() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let http = api.client(db.person("supervisor").await?);
    let mut ids = Vec::new();
    for _ in 0..2 {
        let answer = post_keyed(&http, json!({"title": "t"})).await?.expect(201);
        ids.push(answer["id"].clone());
        forget_answers(&db).await?;
    }
    assert_eq!(ids[0], ids[1]);
    let other = post_keyed(&http, json!({"title": "u"})).await?;
    assert_eq!(other.problem(409), "duplicate");
    Ok(())
}

#[tokio::test]
async fn the_key_of_a_replay_lasts_as_long_as_the_task_that_it_made() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let http = api.client(db.person("supervisor").await?);
    let task = json!({"title": "t"});
    let (one, other) = (
        create(&db.owner, task.clone()).await?,
        create(&db.owner, task).await?,
    );
    let replay = async |id: Uuid, body: Value| -> Result<Answer> {
        forget_answers(&db).await?;
        let request = http.request(Method::POST, &format!("/api/tasks/{id}/replay"));
        send(request.header("idempotency-key", "k").json(&body)).await
    };
    let first = replay(one, json!({})).await?.expect(201);
    assert_eq!(replay(one, json!({})).await?.expect(201)["id"], first["id"]);
    for (id, body) in [(other, json!({})), (one, json!({"payload": {"a": 1}}))] {
        assert_eq!(replay(id, body).await?.problem(409), "duplicate");
    }
    Ok(())
}

#[tokio::test]
async fn the_key_of_an_insert_names_one_request_too() -> Result<()> {
    let db = Database::create().await?;
    let mut session = db.session_as(db.person("supervisor").await?).await?;
    let id: Uuid = sqlx::query_scalar(
        "insert into devart.tasks (title, payload, priority, estimated_cost_usd, idempotency_key)
         values ('t', '[1]', 'LOW', 0.0000001, 'k') returning id",
    )
    .fetch_one(&mut session)
    .await?;
    let request = json!({
        "title": "t", "payload": [1], "priority": "LOW", "estimated_cost_usd": "0.0000001",
        "idempotency_key": "k",
    });
    assert_eq!(create(&mut session, request.clone()).await?, id);
    for (name, value) in [
        ("payload", json!([2])),
        ("priority", json!("HIGH")),
        ("estimated_cost_usd", json!("1")),
        ("run_at", json!("2999-01-01T00:00:00Z")),
        ("needs_approval", json!(true)),
    ] {
        let mut other = request.clone();
        other[name] = value;
        assert_eq!(sqlstate(&create(&mut session, other).await), "23505");
    }
    Ok(())
}

/// What the agent of an attempt at the parent asks for; the answer's status and id.
async fn child(agent: &Http, parent: Uuid, key: &str, body: Value) -> Result<(u16, Value)> {
    let mut child = json!({"title": "child", "parent_task_id": parent, "timeout_seconds": 60});
    for (name, value) in body.as_object().expect("an object") {
        child[name] = value.clone();
    }
    let request = agent.request(Method::POST, "/api/tasks");
    let answer = send(request.header("idempotency-key", key).json(&child)).await?;
    Ok((answer.status, answer.body["id"].clone()))
}

#[tokio::test]
async fn child_is_created_once_across_all_attempts_of_its_parent() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let (first, second) = (db.agent(&[]).await?, db.agent(&[]).await?);
    let parent = create(&db.owner, json!({"title": "parent"})).await?;
    let mut ids = Vec::new();
    for agent in [&first, &first, &second] {
        let held = start(&db.owner, parent, agent.id).await?.context("it")?;
        let http = api.agent(agent);
        for _ in 0..2 {
            let (status, id) = child(&http, parent, "k", json!({})).await?;
            assert_eq!(status, 201);
            ids.push(id);
        }
        for other in [
            json!({"title": "other"}),
            json!({"timeout_seconds": 61}),
            json!({"payload": {"n": 1}}),
        ] {
            assert_eq!(child(&http, parent, "k", other).await?.0, 409);
        }
        // Whoever works on the parent sees its child, and may let another one wait for it.
        let path = format!("/api/tasks/{}", ids[0].as_str().context("an id")?);
        assert_eq!(http.get(&path).await?.expect(200)["id"], ids[0]);
        let waiting = json!({"title": "next", "depends_on": [ids[0]]});
        assert_eq!(child(&http, parent, "next", waiting).await?.0, 201);
        sqlx::query("select devart.release_task($1, $2)")
            .bind(parent)
            .bind(held.lease_token)
            .execute(&db.owner)
            .await?;
        assert_eq!(child(&http, parent, "late", json!({})).await?.0, 403);
        forget_answers(&db).await?;
    }
    assert!(ids.iter().all(|id| *id == ids[0]), "{ids:?}");
    let path = format!("/api/tasks/{}", ids[0].as_str().context("an id")?);
    api.agent(&second).get(&path).await?.problem(404);
    let tasks: i64 = sqlx::query_scalar("select count(*) from devart.tasks")
        .fetch_one(&db.owner)
        .await?;
    assert_eq!(tasks, 3);
    Ok(())
}

#[tokio::test]
async fn users_and_agents_have_separate_child_keys() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let parent = create(&db.owner, json!({"title": "parent"})).await?;
    let request = json!({"title": "child", "parent_task_id": parent, "idempotency_key": "k"});
    let mut person = db.session_as(db.person("supervisor").await?).await?;
    let of_person = create(&mut person, request.clone()).await?;
    start(&db.owner, parent, agent.id).await?.context("it")?;
    let mut session = db.session_as(agent.caller()).await?;
    let of_agent = create(&mut session, request.clone()).await?;
    assert_ne!(of_agent, of_person);
    assert_eq!(create(&mut session, request.clone()).await?, of_agent);
    assert_eq!(create(&mut person, request).await?, of_person);
    Ok(())
}

#[tokio::test]
async fn a_payload_that_would_become_a_gigabyte_is_refused_before_its_key_is_looked_up()
-> Result<()> {
    let db = Database::create().await?;
    // 45 kB, which are 650 MB of text.
    let refused = sqlx::query(
        "select devart.create_task(
             't', payload => ('[' || repeat('1e131071,', 5000) || '1]')::jsonb,
             idempotency_key => 'k')",
    )
    .execute(&db.owner)
    .await;
    assert_eq!(sqlstate(&refused), "22023");
    assert!(refusal(refused).starts_with("payload"));
    create(&db.owner, json!({"title": "t", "idempotency_key": "k"})).await?;
    Ok(())
}
