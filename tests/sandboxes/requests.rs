//! Who may have a sandbox, of what, and how many.

use anyhow::Result;
use serde_json::{Value, json};
use sqlx::PgConnection;
use tokio::process::Command;

use super::World;
use crate::support::sandboxes::{Runner, request, sandbox};
use crate::support::{Caller, Database, program, refusal, sqlstate};

/// A client of an agent's and its database, with a runner at work.
async fn agents_session() -> Result<(Database, PgConnection)> {
    let db = Database::create().await?;
    Runner::start(&db).await?;
    let agent = db.agent(&[]).await?;
    let session = db.session_as(agent.caller()).await?;
    Ok((db, session))
}

#[tokio::test]
async fn omitted_fields_get_defaults_that_the_row_stores() -> Result<()> {
    let (db, mut session) = agents_session().await?;
    let id = request(&mut session, json!({})).await?;
    let row = sandbox(&mut session, id).await?;
    assert_eq!(row["status"], "REQUESTED");
    let usual = json!({"cpu": 1, "memory_mib": 1024, "disk_mib": 4096});
    assert_eq!(row["resources"], usual);
    assert_eq!(
        (&row["egress"], &row["runner"]),
        (&json!([]), &json!("kubernetes"))
    );
    assert_eq!(row["enforced"], "by words");
    assert_eq!(row["cost_usd"].as_f64(), Some(0.0));

    db.set("sandbox_max_cpu", json!(0.5)).await?;
    let wanted = json!({"resources": {"memory_mib": 64}, "runtime_class": "gvisor"});
    let id = request(&mut session, wanted).await?;
    let row = sandbox(&mut session, id).await?;
    let less = json!({"cpu": 0.5, "memory_mib": 64, "disk_mib": 4096});
    assert_eq!(
        (&row["resources"], &row["runtime_class"]),
        (&less, &json!("gvisor"))
    );
    Ok(())
}

#[tokio::test]
async fn invalid_request_is_refused_by_field_name() -> Result<()> {
    let (db, mut session) = agents_session().await?;
    db.set(
        "sandbox_images",
        json!(["python:*", "registry.example.org/*"]),
    )
    .await?;
    for (field, arguments) in [
        ("image", json!({"image": "node:24"})),
        ("image", json!({"image": "-v /:/host"})),
        ("image", json!({"image": ""})),
        ("resources.cpu", json!({"resources": {"cpu": 0}})),
        ("resources.cpu", json!({"resources": {"cpu": 1e300}})),
        ("resources.cpu", json!({"resources": {"cpu": "1"}})),
        (
            "resources.memory_mib",
            json!({"resources": {"memory_mib": -1}}),
        ),
        ("resources", json!({"resources": {"gpu": 1}})),
        ("resources", json!({"resources": [1]})),
        ("ttl_seconds", json!({"ttl_seconds": 0})),
        ("ttl_seconds", json!({"ttl_seconds": 100_000_000})),
        ("runtime_class", json!({"runtime_class": "--privileged"})),
    ] {
        let refused = request(&mut session, arguments.clone()).await;
        assert_eq!(sqlstate(&refused), "22023", "{arguments}");
        let said = refusal(refused);
        assert!(
            said.starts_with(&format!("{field} ")),
            "{arguments}: {said}"
        );
    }
    request(&mut session, json!({"image": "registry.example.org/a_b"})).await?;
    Ok(())
}

#[tokio::test]
async fn setting_can_require_image_digests() -> Result<()> {
    let (db, mut session) = agents_session().await?;
    db.set("sandbox_digests", json!(true)).await?;
    let by_tag = request(&mut session, json!({"image": "python:3.14"})).await;
    assert_eq!(sqlstate(&by_tag), "22023");
    let digest = format!("python@sha256:{}", "0".repeat(64));
    request(&mut session, json!({"image": digest})).await?;
    request(&mut session, json!({"image": "host"})).await?;
    Ok(())
}

#[tokio::test]
async fn per_agent_and_total_quotas_are_enforced() -> Result<()> {
    let (db, mut session) = agents_session().await?;
    db.set("max_sandboxes_per_agent", json!(1)).await?;
    let first = request(&mut session, json!({})).await?;
    let second = request(&mut session, json!({})).await;
    assert_eq!(sqlstate(&second), "53400");
    let other = db.agent(&[]).await?;
    let mut others = db.session_as(other.caller()).await?;
    db.set("max_sandboxes", json!(1)).await?;
    assert_eq!(sqlstate(&request(&mut others, json!({})).await), "53400");
    sqlx::query("update devart.agent_sandboxes set status = 'TERMINATED' where id = $1")
        .bind(first)
        .execute(&db.owner)
        .await?;
    request(&mut others, json!({})).await?;
    Ok(())
}

#[tokio::test]
async fn request_without_a_runner_is_refused_with_the_reason() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let mut session = db.session_as(agent.caller()).await?;
    let nobody = request(&mut session, json!({})).await;
    assert_eq!(sqlstate(&nobody), "55000");
    assert!(refusal(nobody).contains("no sandbox runner is online"));

    let mut local = Runner::named(&db, "local").await?;
    local
        .lead(Some("user namespaces are forbidden here"))
        .await?;
    let troubled = refusal(request(&mut session, json!({})).await);
    assert!(
        troubled.contains("user namespaces are forbidden here"),
        "{troubled}"
    );
    local.lead(None).await?;
    let id = request(&mut session, json!({"image": null})).await?;
    let row = sandbox(&mut session, id).await?;
    assert_eq!(
        (&row["runner"], &row["image"]),
        (&json!("local"), &json!("host"))
    );
    // A cluster isolates more.
    Runner::start(&db).await?;
    let unknown = request(&mut session, json!({"image": null})).await;
    assert_eq!(sqlstate(&unknown), "22023");
    db.set("sandbox_image", json!("debian:13")).await?;
    let id = request(&mut session, json!({"image": null})).await?;
    let row = sandbox(&mut session, id).await?;
    assert_eq!(
        (&row["runner"], &row["image"]),
        (&json!("kubernetes"), &json!("debian:13"))
    );
    Ok(())
}

#[tokio::test]
async fn cli_shows_the_reason_for_a_refusal() -> Result<()> {
    let db = Database::create().await?;
    sqlx::query("select devart.register_agent('tester')")
        .execute(&db.owner)
        .await?;
    let output = Command::new(program::path("devart")?)
        .args(["sandbox", "request", "tester"])
        .envs(db.clone_variables()?)
        .output()
        .await?;
    let said = String::from_utf8_lossy(&output.stderr);
    let words = "requesting a sandbox: image cannot be run: no sandbox runner is online";
    assert!(!output.status.success() && said.contains(words), "{said}");
    Ok(())
}

#[tokio::test]
async fn agents_request_for_themselves_and_agent_managers_for_any_agent() -> Result<()> {
    let world = World::create().await?;
    let (db, agent, held) = (&world.db, &world.agent, &world.held);
    let other = db.agent(&[]).await?;
    let on_task = Caller::OnTask {
        agent: agent.id,
        task: held.task_id,
        lease: held.lease_token,
    };
    let for_agent = json!({"agent_id": agent.id});
    for (caller, expected) in [
        (db.person("viewer").await?, "42501"),
        (db.person("supervisor").await?, "ok"),
        (
            db.account("supervisor", &["tasks"]).await?.caller(),
            "42501",
        ),
        (db.account("supervisor", &["agents"]).await?.caller(), "ok"),
        (agent.caller(), "ok"),
        (other.caller(), "42501"),
        // Code in a sandbox would give itself another one.
        (on_task, "42501"),
        (Caller::Anon, "42501"),
    ] {
        let mut session = db.session_as(caller).await?;
        let outcome = request(&mut session, for_agent.clone()).await;
        assert_eq!(sqlstate(&outcome), expected, "{caller:?}");
    }
    Ok(())
}

#[tokio::test]
async fn sandbox_task_must_be_claimed_by_its_agent() -> Result<()> {
    let world = World::create().await?;
    let (db, held) = (&world.db, &world.held);
    let other = db.agent(&[]).await?;
    let mut others = db.session_as(other.caller()).await?;
    let mut own = db.session_as(world.agent.caller()).await?;
    let wanted = json!({"task_id": held.task_id, "lease_token": held.lease_token});
    assert_eq!(
        sqlstate(&request(&mut others, wanted.clone()).await),
        "55P03"
    );
    let old = json!({"task_id": held.task_id, "lease_token": other.id});
    assert_eq!(sqlstate(&request(&mut own, old).await), "55P03");
    let nowhere = json!({"task_id": other.id});
    assert_eq!(sqlstate(&request(&mut own, nowhere).await), "P0002");
    let id = request(&mut own, wanted).await?;
    assert_eq!(sandbox(&mut own, id).await?["task_id"], json!(held.task_id));
    Ok(())
}

#[tokio::test]
async fn sandbox_list_respects_visibility_and_filters() -> Result<()> {
    let mut world = World::create().await?;
    let of_task = world.running().await?;
    let other = world.running_for_no_task().await?;
    let db = &world.db;
    let terminate = "select (devart.terminate_sandbox($1)).id";
    sqlx::query(terminate)
        .bind(other)
        .execute(&db.owner)
        .await?;
    world.runner.sees(other, "TERMINATED").await?;
    let stranger = db.agent(&[]).await?;
    for (caller, sees) in [
        (db.person("viewer").await?, 2),
        (world.agent.caller(), 2),
        (stranger.caller(), 0),
        (db.newcomer().await?, 0),
    ] {
        let mut session = db.session_as(caller).await?;
        for list in [
            "select count(*) from devart.agent_sandboxes",
            "select count(*) from devart.find_sandboxes()",
        ] {
            let seen: i64 = sqlx::query_scalar(list).fetch_one(&mut session).await?;
            assert_eq!(seen, sees, "{caller:?}: {list}");
        }
    }
    let mut viewer = db.session_as(db.person("viewer").await?).await?;
    for (filter, found) in [
        ("is_live => true", vec![of_task]),
        ("is_live => false", vec![other]),
        ("status => 'RUNNING'", vec![of_task]),
        ("max_rows => 1", vec![other]),
    ] {
        let list = format!("select * from devart.find_sandboxes({filter})");
        let list = sqlx::query_scalar(sqlx::AssertSqlSafe(list));
        let ids: Vec<uuid::Uuid> = list.fetch_all(&mut viewer).await?;
        assert_eq!(ids, found, "{filter}");
    }
    let told: Vec<Value> = sqlx::query_scalar(
        "select to_jsonb(l) from devart.audit_log l where l.table_name = 'agent_sandboxes'",
    )
    .fetch_all(&db.owner)
    .await?;
    // What the agent did itself is its own matter.
    assert_eq!(told.len(), 1, "{told:?}");
    assert_eq!(told[0]["action"], "terminate");
    Ok(())
}
