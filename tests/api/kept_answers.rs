//! A kept answer is given only to who may still ask the question.

use anyhow::Result;
use reqwest::Method;
use serde_json::{Value, json};

use crate::support::api::Api;
use crate::support::budget::{
    audit, hold_of, reserve_undispatched, reserve_with, service, service_with, standing, usd,
};
use crate::support::http::{Answer, Http, send};
use crate::support::queue::{claim, create, expire_lease};
use crate::support::{Caller, Database, sqlstate};

async fn keyed(client: &Http, path: &str, body: Value) -> Result<Answer> {
    keyed_as(client, "k", path, &body).await
}

async fn keyed_as(client: &Http, key: &str, path: &str, body: &Value) -> Result<Answer> {
    let request = client.request(Method::POST, path).json(body);
    send(request.header("idempotency-key", key.as_bytes())).await
}

async fn set_role(db: &Database, person: Caller, role: Option<&str>) -> Result<()> {
    let Caller::Person(id) = person else {
        unreachable!()
    };
    let sql = match role {
        Some(_) => "update devart.user_roles set role = $2::devart.app_role where user_id = $1",
        None => "delete from devart.user_roles where user_id = $1 and $2::text is null",
    };
    sqlx::query(sql)
        .bind(id)
        .bind(role)
        .execute(&db.owner)
        .await?;
    Ok(())
}

#[tokio::test]
async fn demoted_user_gets_no_stored_response() -> Result<()> {
    let db = Database::create().await?;
    let person = db.person("supervisor").await?;
    let api = Api::start(&db).await?;
    let client = api.client(person);
    let ask = async || keyed(&client, "/api/tasks", json!({"title": "t"})).await;
    let first = ask().await?.expect(201);
    for (role, answered) in [
        (Some("supervisor"), true),
        (Some("admin"), true),
        (Some("viewer"), false),
        (None, false),
    ] {
        set_role(&db, person, role).await?;
        let again = ask().await?;
        match answered {
            true => assert_eq!(again.expect(201)["id"], first["id"], "{role:?}"),
            false => assert_eq!(again.problem(403), "forbidden", "{role:?}"),
        }
    }
    Ok(())
}

#[tokio::test]
async fn service_account_of_a_demoted_issuer_gets_no_stored_response() -> Result<()> {
    let db = Database::create().await?;
    let issuer = db.person("supervisor").await?;
    let api = Api::start(&db).await?;
    let client = api.account(&db.account_of(issuer, "supervisor", &["tasks"]).await?);
    let ask = async || keyed(&client, "/api/tasks", json!({"title": "t"})).await;
    let first = ask().await?.expect(201);
    assert_eq!(ask().await?.expect(201), first);
    for role in [Some("viewer"), None] {
        set_role(&db, issuer, role).await?;
        assert_eq!(ask().await?.problem(403), "forbidden", "{role:?}");
    }
    Ok(())
}

#[tokio::test]
async fn stored_response_that_starts_work_needs_a_live_lease() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let agent = db.agent(&[]).await?;
    let id = service(&db.owner, "model", "100").await?;
    let (work, people) = (api.agent(&agent), api.client(db.person("admin").await?));
    create(&db.owner, json!({"title": "t"})).await?;
    let task = claim(&db.owner, agent.id).await?.expect("the task");
    let (task_id, lease) = (task.task_id, task.lease_token);
    let call =
        json!({"service_id": id, "estimate_usd": 1, "task_id": task_id, "lease_token": lease});
    let step = json!({"lease_token": lease, "effect": "once"});
    let hold = format!(
        "/api/charges/{}",
        hold_of(
            &work
                .post("/api/tasks/dispatch", call.clone())
                .await?
                .expect(200)
        )
    );
    let begun = [
        ("/api/tasks/dispatch".to_owned(), call),
        (format!("{hold}/dispatched"), json!({})),
        (format!("{hold}/extend"), json!({"more_usd": 1})),
        (format!("/api/tasks/{task_id}/steps/mail/begin"), step),
    ];
    for (path, body) in &begun {
        keyed_as(&work, path, path, body).await?.expect(200);
    }
    // This names no lease, and so may be asked whenever the agent has the task.
    let charges = format!("/api/services/{id}/charges");
    let cost = json!({"amount_usd": 1, "task_id": task_id, "spent": false});
    let charge = async || keyed(&work, &charges, cost.clone()).await;
    charge().await?.expect(200);
    // At last the same agent has the task again.
    for (change, status) in [("cancel", 409), ("retry", 200)] {
        let path = format!("/api/tasks/{task_id}/{change}");
        people.post(&path, json!({})).await?.expect(200);
        claim(&db.owner, agent.id).await?;
        charge().await?.expect(status);
        for (path, body) in &begun {
            let again = keyed_as(&work, path, path, body).await?;
            assert_eq!(again.problem(409), "lease_lost", "{path} after {change}");
        }
    }
    // One charge of 1, and holds of 3 that maintenance may have presumed spent by now.
    let money = standing(&db.owner, id).await?;
    assert!(money.spent_usd >= usd("1"));
    assert_eq!(money.spent_usd + money.held_usd, usd("4"));
    Ok(())
}

#[tokio::test]
async fn agent_that_may_not_act_gets_no_stored_response() -> Result<()> {
    let db = Database::create().await?;
    let (agent, id) = (
        db.agent(&[]).await?,
        service(&db.owner, "model", "10").await?,
    );
    let api = Api::start(&db).await?;
    let exchanged = api
        .agent(&agent)
        .post("/api/agents/token", json!({}))
        .await?;
    let token = exchanged.expect(200)["access_token"]
        .as_str()
        .expect("a token")
        .to_owned();
    let client = api.anonymous.with_token(&token);
    let dispatch = json!({"service_id": id, "estimate_usd": 1});
    let ask = async || keyed(&client, "/api/tasks/dispatch", dispatch.clone()).await;
    let first = ask().await?.expect(200);
    assert_eq!(ask().await?.expect(200), first);
    sqlx::query("update devart_private.agent_api_keys set revoked_at = now()")
        .execute(&db.owner)
        .await?;
    assert_eq!(ask().await?.problem(403), "forbidden");
    Ok(())
}

#[tokio::test]
async fn agent_that_lost_its_task_gets_no_stored_response() -> Result<()> {
    let db = Database::create().await?;
    let (agent, id) = (
        db.agent(&[]).await?,
        service(&db.owner, "model", "10").await?,
    );
    create(&db.owner, json!({"title": "t"})).await?;
    let task = claim(&db.owner, agent.id).await?.expect("the task");
    let mut session = db.session_as(agent.caller()).await?;
    for sql in [
        "select devart.charge_service($1, 1, $2, 'charge', false)",
        "select devart.reserve_charge($1, 1, null, $2, idempotency_key => 'reserve')",
        "select devart.dispatch_task($1, 1, null, $2, idempotency_key => 'dispatch')",
    ] {
        let mut ask = async || -> sqlx::Result<Value> {
            let query = sqlx::query_scalar(sql).bind(id).bind(task.task_id);
            query.fetch_one(&mut session).await
        };
        let first = ask().await?;
        assert_eq!(ask().await?, first, "{sql}");
    }
    expire_lease(&db.owner, task.task_id).await?;
    db.maintain().await?;
    for sql in [
        "select devart.charge_service($1, 1, $2, 'charge', false)",
        "select devart.reserve_charge($1, 1, null, $2, idempotency_key => 'reserve')",
        "select devart.dispatch_task($1, 1, null, $2, idempotency_key => 'dispatch')",
    ] {
        let again = sqlx::query(sql)
            .bind(id)
            .bind(task.task_id)
            .execute(&mut session)
            .await;
        assert_eq!(sqlstate(&again), "42501", "{sql}");
    }
    Ok(())
}

#[tokio::test]
async fn charge_idempotency_keys_expire_once_no_hold_can_be_open() -> Result<()> {
    let db = Database::create().await?;
    let id = service(&db.owner, "model", "10").await?;
    let mut holds = Vec::new();
    for key in ["old", "young"] {
        let request = json!({"estimate_usd": 1, "idempotency_key": key});
        holds.push(hold_of(&reserve_with(&db.owner, id, request).await?));
    }
    sqlx::query(
        "update devart_private.charge_keys set created_at = now() - case key
            when 'old' then interval '31 days 1 second' else interval '30 days 23 hours' end",
    )
    .execute(&db.owner)
    .await?;
    db.maintain().await?;
    let kept: Vec<String> = sqlx::query_scalar("select key from devart_private.charge_keys")
        .fetch_all(&db.owner)
        .await?;
    assert_eq!(kept, ["young"]);
    let young = json!({"estimate_usd": 1, "idempotency_key": "young"});
    assert_eq!(
        hold_of(&reserve_with(&db.owner, id, young).await?),
        holds[1]
    );
    Ok(())
}

#[tokio::test]
async fn stored_response_that_starts_work_is_withheld_during_a_stop() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let (agent, id) = (
        db.agent(&[]).await?,
        service(&db.owner, "model", "100").await?,
    );
    let (work, people) = (
        api.agent(&agent),
        api.client(db.person("supervisor").await?),
    );
    create(&db.owner, json!({"title": "t"})).await?;
    let task = claim(&db.owner, agent.id).await?.expect("the task");
    let mut session = db.session_as(agent.caller()).await?;
    let unsent = hold_of(&reserve_undispatched(&mut session, id, "1").await?);
    let sent = hold_of(&reserve_with(&mut session, id, json!({"estimate_usd": 1})).await?);
    let done = hold_of(&reserve_with(&mut session, id, json!({"estimate_usd": 1})).await?);
    let step = format!("/api/tasks/{}/steps/mail/begin", task.task_id);
    let begun = [
        (
            "/api/tasks/dispatch".to_owned(),
            json!({"service_id": id, "estimate_usd": 1}),
        ),
        (
            format!("/api/charges/{sent}/extend"),
            json!({"more_usd": 1}),
        ),
        (format!("/api/charges/{unsent}/dispatched"), json!({})),
        (
            step,
            json!({"lease_token": task.lease_token, "effect": "once"}),
        ),
    ];
    let settle = (
        format!("/api/charges/{done}/settle"),
        json!({"amount_usd": 1}),
    );
    let mut first = Vec::new();
    for (path, body) in begun.iter().chain([&settle]) {
        first.push(keyed_as(&work, path, path, body).await?.expect(200));
    }
    for (stop, resume, code) in [
        (
            "/api/stop".to_owned(),
            "/api/stop/release".to_owned(),
            "stopped",
        ),
        (
            format!("/api/agents/{}/pause", agent.id),
            format!("/api/agents/{}/resume", agent.id),
            "paused",
        ),
    ] {
        people
            .post(&stop, json!({"reason": "why"}))
            .await?
            .expect(200);
        for (path, body) in &begun {
            let again = keyed_as(&work, path, path, body).await?;
            assert_eq!(again.problem(402), code, "{path}");
        }
        let settled = keyed_as(&work, &settle.0, &settle.0, &settle.1).await?;
        assert_eq!(Some(&settled.expect(200)), first.last(), "it has ended");
        people.post(&resume, json!({})).await?.expect(200);
        for ((path, body), first) in begun.iter().zip(&first) {
            let again = keyed_as(&work, path, path, body).await?;
            assert_eq!(&again.expect(200), first, "{path}");
        }
    }
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn refusal_during_a_stop_is_not_stored() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let (agent, id) = (
        db.agent(&[]).await?,
        service(&db.owner, "model", "10").await?,
    );
    let (work, people) = (
        api.agent(&agent),
        api.client(db.person("supervisor").await?),
    );
    let dispatch = json!({"service_id": id, "estimate_usd": 1});
    let ask = async || keyed(&work, "/api/tasks/dispatch", dispatch.clone()).await;
    people
        .post("/api/stop", json!({"reason": "why"}))
        .await?
        .expect(200);
    assert_eq!(ask().await?.problem(402), "stopped");
    people
        .post("/api/stop/release", json!({}))
        .await?
        .expect(200);
    ask().await?.expect(200);
    Ok(())
}

#[tokio::test]
async fn repeated_reservation_is_refused_while_its_fallback_is_paused() -> Result<()> {
    let db = Database::create().await?;
    let substitute = service(&db.owner, "substitute", "100").await?;
    let columns = json!({"name": "first", "budget_usd": 1, "substitute_service_id": substitute});
    let first = service_with(&db.owner, columns).await?;
    let request = json!({"estimate_usd": 5, "idempotency_key": "k"});
    let ask = async || reserve_with(&db.owner, first, request.clone()).await;
    let held = ask().await?;
    assert_eq!(held["service_id"], json!(substitute));
    sqlx::query("select devart.pause('service', $1)")
        .bind(substitute)
        .execute(&db.owner)
        .await?;
    let refused = ask().await?;
    assert_eq!(
        (&refused["admitted"], &refused["code"]),
        (&json!(false), &json!("paused"))
    );
    sqlx::query("select devart.resume('service', $1)")
        .bind(substitute)
        .execute(&db.owner)
        .await?;
    assert_eq!(ask().await?, held);
    audit(&db.owner).await;
    Ok(())
}
