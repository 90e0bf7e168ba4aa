//! Accounts of scripts: what they change is what their scopes say, they give out no more than they
//! have, and what they do is written down under their name. (Who may what, line by line:
//! `privileges/table.rs` and `api_permissions/table.rs`.)

use std::process::Command;

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::api::Api;
use crate::support::queue::create;
use crate::support::{Account, Caller, Database, program, run_sql, sqlstate};

/// The outcome of a statement in a session of its own.
async fn outcome(db: &Database, caller: Caller, sql: &str) -> Result<String> {
    let mut session = db.session_as(caller).await?;
    Ok(sqlstate(&run_sql(&mut session, sql.to_owned()).await))
}

#[tokio::test]
async fn issuing_an_agent_key_requires_all_its_scopes() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let agent = db.agent(&[]).await?;
    let rotate = format!("select devart.rotate_agent_key('{}')", agent.id);
    for scopes in [
        &["agents"][..],
        &["agents", "tasks"],
        &["agents", "money"],
        &["tasks", "money", "settings", "stops"],
    ] {
        let account = db.account("admin", scopes).await?;
        for sql in ["select devart.register_agent('mine')", rotate.as_str()] {
            let refused = outcome(&db, account.caller(), sql).await?;
            assert_eq!(refused, "42501", "{scopes:?}: {sql}");
        }
        let registering = json!({"name": "mine"});
        api.account(&account)
            .post("/api/agents/register", registering)
            .await?
            .problem(403);
    }
    let account = db
        .account("supervisor", &["agents", "tasks", "money"])
        .await?;
    let registered = api
        .account(&account)
        .post("/api/agents/register", json!({"name": "mine"}))
        .await?
        .expect(201);
    assert_eq!(registered["created_by"], json!(account.id));
    // Agents may be taken out of service by whoever manages them.
    let account = db.account("supervisor", &["agents"]).await?;
    let deactivate = format!("select devart.set_agent_activation('{}', false)", agent.id);
    assert_eq!(outcome(&db, account.caller(), &deactivate).await?, "ok");
    Ok(())
}

#[tokio::test]
async fn service_account_key_is_not_an_agent_key_and_gets_no_token() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let (account, agent) = (db.account("admin", &["tasks"]).await?, db.agent(&[]).await?);
    assert!(account.key.starts_with("dvs_"), "{}", account.key_id);
    api.anonymous
        .with_key(&account.key)
        .get("/api/tasks")
        .await?
        .problem(401);
    api.anonymous
        .with_service_key(&agent.key)
        .get("/api/tasks")
        .await?
        .problem(401);
    api.account(&account)
        .post("/api/agents/token", json!({}))
        .await?
        .problem(403);
    for client in [
        api.account(&account),
        api.anonymous.with_token(&account.key),
    ] {
        let me = client.get("/api/me").await?.expect(200);
        assert_eq!(
            (&me["id"], &me["role"]),
            (&json!(account.id), &json!("admin"))
        );
    }
    Ok(())
}

#[tokio::test]
async fn key_revocation_is_immediate_on_every_interface() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let create_task = "select devart.create_task('t')";
    for end in [
        "select devart.revoke_service_key('{id}', '{key_id}')",
        "update devart_private.service_account_keys set expires_at = now() - interval '1 second'",
        "select devart.delete_service_account('{id}')",
    ] {
        let account = db.account("supervisor", &["tasks"]).await?;
        let mut session = db.session_as(account.caller()).await?;
        run_sql(&mut session, create_task.to_owned()).await?;
        let client = api.account(&account);
        client.get("/api/tasks").await?.expect(200);
        let end = end
            .replace("{id}", &account.id.to_string())
            .replace("{key_id}", &account.key_id);
        run_sql(&mut db.session().await?, end.clone()).await?;
        let refused = run_sql(&mut session, create_task.to_owned()).await;
        assert_eq!(sqlstate(&refused), "42501", "{end}");
        let seen: i64 = sqlx::query_scalar("select count(*) from devart.tasks")
            .fetch_one(&mut session)
            .await?;
        assert_eq!(seen, 0, "{end}");
        client.get("/api/tasks").await?.problem(401);
    }
    Ok(())
}

#[tokio::test]
async fn a_key_is_rotated_while_the_other_still_works() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let person = api.client(db.person("supervisor").await?);
    let account = json!({"name": "ci", "role": "supervisor", "scopes": ["tasks"]});
    let made = person.post("/api/service-accounts", account.clone());
    let made = made.await?.expect(201);
    let path = format!(
        "/api/service-accounts/{}",
        made["id"].as_str().context("id")?
    );
    let keys = format!("{path}/keys");
    let second = person.post(&keys, json!({})).await?.expect(201);
    person.post(&keys, json!({})).await?.problem(409);
    for key in [&made, &second] {
        let key = key["api_key"].as_str().context("a key")?;
        let client = api.anonymous.with_service_key(key);
        client.get("/api/tasks").await?.expect(200);
    }
    let first = made["key_id"].as_str().context("its id")?;
    let revoked = person.delete(&format!("{keys}/{first}")).await?;
    assert_eq!(revoked.status, 204, "{}", revoked.text);
    let listed = person.get("/api/service-accounts").await?.expect(200);
    assert_eq!(listed["items"][0]["scopes"], json!(["tasks"]));
    let left = listed["items"][0]["keys"].as_array().context("keys")?;
    assert_eq!(left.len(), 1);
    assert_eq!(left[0]["key_id"], second["key_id"]);
    assert!(!listed.to_string().contains("sha256"), "{listed}");
    let taken = person.post("/api/service-accounts", account.clone());
    taken.await?.problem(409);
    assert_eq!(person.delete(&path).await?.status, 204);
    person
        .post("/api/service-accounts", account)
        .await?
        .expect(201);
    Ok(())
}

#[tokio::test]
async fn invalid_account_input_is_refused_by_name() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let person = api.client(db.person("admin").await?);
    for (account, field) in [
        (json!({"role": "viewer"}), "name"),
        (json!({"name": "", "role": "viewer"}), "name"),
        (json!({"name": "a"}), "role"),
        (json!({"name": "a", "role": "owner"}), "role"),
        (
            json!({"name": "a", "role": "viewer", "scopes": ["tasks"]}),
            "scopes",
        ),
        (
            json!({"name": "a", "role": "admin", "scopes": ["people"]}),
            "scopes[0]",
        ),
        (
            json!({"name": "a", "role": "admin", "expires_at": "3000-01-01T00:00:00Z"}),
            "expires_at",
        ),
    ] {
        let refused = person
            .post("/api/service-accounts", account.clone())
            .await?;
        refused.problem(422);
        assert_eq!(refused.body["field"], field, "{account}");
    }
    // Past the API, the database says the same.
    for sql in [
        "select devart.create_service_account('a', 'admin', '{people}')",
        "select devart.create_service_account('a', 'viewer', '{tasks}')",
        "select devart.create_service_account(null, 'viewer')",
        "select devart.create_service_account('a', null)",
        "select devart.create_service_account('a', 'viewer', '{}', 'infinity')",
    ] {
        let refused = run_sql(&mut db.session().await?, sql.to_owned()).await;
        assert_eq!(sqlstate(&refused), "22023", "{sql}");
    }
    let accounts: i64 = sqlx::query_scalar("select count(*) from devart.service_accounts")
        .fetch_one(&db.owner)
        .await?;
    assert_eq!(accounts, 0);
    Ok(())
}

#[tokio::test]
async fn actions_are_attributed_to_the_service_account() -> Result<()> {
    let db = Database::create().await?;
    let account = db.account("admin", &["tasks", "money", "settings"]).await?;
    let name = format!("service:{}", account.id);
    let mut session = db.session_as(account.caller()).await?;
    let task = create(&mut session, json!({"title": "by a script"})).await?;
    let changes = "select devart.set_setting('max_rescues', '5');
        insert into devart.service_registry (name) values ('model')";
    run_sql(&mut session, changes.to_owned()).await?;
    let (actor, creator): (String, Option<Uuid>) = sqlx::query_as(
        "select e.actor, t.created_by from devart.task_events e join devart.tasks t on t.id = e.task_id
         where t.id = $1",
    )
    .bind(task)
    .fetch_one(&db.owner)
    .await?;
    assert_eq!((&actor, creator), (&name, Some(account.id)));
    let audited: Vec<String> = sqlx::query_scalar(
        "select table_name from devart.audit_log where actor = $1 order by table_name",
    )
    .bind(&name)
    .fetch_all(&db.owner)
    .await?;
    assert_eq!(audited, ["service_registry", "system_settings"]);
    Ok(())
}

#[tokio::test]
async fn key_issue_and_revocation_are_audited_without_hashes() -> Result<()> {
    let db = Database::create().await?;
    let admin = db.person("admin").await?;
    let mut session = db.session_as(admin).await?;
    let agent = "select devart.register_agent('a')";
    let account = "select devart.create_service_account('s', 'viewer')";
    for (make, table) in [(agent, "agent_api_keys"), (account, "service_account_keys")] {
        let made: Value = sqlx::query_scalar(make).fetch_one(&mut session).await?;
        let (actor, row): (String, Value) = sqlx::query_as(
            "select actor, after from devart.audit_log where table_name = $1 and row_id = $2",
        )
        .bind(table)
        .bind(made["key_id"].as_str())
        .fetch_one(&db.owner)
        .await?;
        assert!(actor.starts_with("user:"), "{actor}");
        assert!(row.get("key_sha256").is_none(), "{row}");
    }
    Ok(())
}

#[tokio::test]
async fn service_account_cannot_vote_or_create_accounts() -> Result<()> {
    let db = Database::create().await?;
    let task = create(&db.owner, json!({"title": "risky", "needs_approval": true})).await?;
    let scopes = ["tasks", "agents", "money", "settings", "stops"];
    let account = db.account("admin", &scopes).await?;
    let vote = format!(
        "select devart.decide_approval(id, 'approve') from devart.approvals where subject_id = '{task}'"
    );
    for sql in [
        vote.as_str(),
        "select devart.create_service_account('another', 'admin')",
    ] {
        assert_eq!(outcome(&db, account.caller(), sql).await?, "42501", "{sql}");
    }
    Ok(())
}

/// Every setting, and whether a script with the scope for settings changes it. What decides who may
/// come, how people are asked and what they are told is theirs.
const SETTINGS: &[(&str, bool)] = &[
    ("agent_offline_seconds", true),
    ("approval_expiry_seconds", false),
    ("approval_quorum", false),
    ("approval_reminder_seconds", false),
    ("lease_seconds", true),
    ("marketplace_approval", false),
    ("max_agent_defer_seconds", true),
    ("max_defer_seconds", true),
    ("max_held_percent", true),
    ("max_held_usd_per_agent", true),
    ("max_hold_seconds", true),
    ("max_lanes", true),
    ("max_lanes_per_caller", true),
    ("max_rescues", true),
    ("max_sandboxes", false),
    ("max_sandboxes_per_agent", false),
    ("max_tasks_in_hand", true),
    ("max_tasks_waiting_per_agent", true),
    ("new_user_domains", false),
    ("new_user_role", false),
    ("outbox_topics", false),
    ("outlier_detection_stddev", true),
    ("outlier_method", true),
    ("outside_without_approval", false),
    ("password_sign_in", false),
    ("priority_aging_seconds", true),
    ("record_model_bodies", false),
    ("replay_matching", false),
    ("retention_days_charges", false),
    ("retention_days_model_bodies", false),
    ("retention_days_tasks", false),
    ("retention_days_vectors", false),
    ("retry_base_seconds", true),
    ("retry_max_seconds", true),
    ("sandbox_digests", false),
    ("sandbox_idle_seconds", false),
    ("sandbox_image", false),
    ("sandbox_images", false),
    ("sandbox_max_cpu", false),
    ("sandbox_max_disk_mib", false),
    ("sandbox_max_memory_mib", false),
    ("sandbox_max_seconds", false),
    ("sandbox_service", false),
    ("self_approval", false),
    ("session_idle_seconds", false),
    ("session_max_hours", false),
    ("shared_provider_objects", false),
    ("sign_up_open", false),
];

#[tokio::test]
async fn service_accounts_change_only_settings_that_grant_no_rights() -> Result<()> {
    let db = Database::create().await?;
    let keys = "select key from devart_private.setting_defaults order by key collate \"C\"";
    let keys: Vec<String> = sqlx::query_scalar(keys).fetch_all(&db.owner).await?;
    let listed: Vec<&str> = SETTINGS.iter().map(|(key, _)| *key).collect();
    assert_eq!(keys, listed);
    let account = db.account("admin", &["settings"]).await?;
    for (key, may_change) in SETTINGS {
        let set = format!(
            "select devart.set_setting(key, value) from devart.system_settings where key = '{key}'"
        );
        let expected = if *may_change { "ok" } else { "42501" };
        assert_eq!(
            outcome(&db, account.caller(), &set).await?,
            expected,
            "{key}"
        );
    }
    Ok(())
}

/// `devart service-account` on this database.
fn command(db: &Database, arguments: &[&str]) -> Result<(bool, String)> {
    let output = Command::new(program::path("devart")?)
        .arg("service-account")
        .args(arguments)
        .envs(db.clone_variables()?)
        .output()?;
    let said = if output.status.success() {
        output.stdout
    } else {
        output.stderr
    };
    Ok((output.status.success(), String::from_utf8(said)?))
}

#[tokio::test]
async fn the_command_manages_accounts_from_the_server() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let run = |arguments: &[&str]| -> Result<String> {
        let (succeeded, said) = command(&db, arguments)?;
        ensure!(succeeded, "{arguments:?}: {said}");
        Ok(said.trim().to_owned())
    };
    let add = [
        "add",
        "ci",
        "--role",
        "supervisor",
        "--scope",
        "tasks",
        "--days",
        "30",
    ];
    let first = run(&add)?;
    let second = run(&["rotate", "ci"])?;
    for key in [&first, &second] {
        let client = api.anonymous.with_service_key(key);
        client
            .post("/api/tasks", json!({"title": "t"}))
            .await?
            .expect(201);
    }
    let key_id = first.split('_').nth(1).context("its id")?;
    let listed = run(&["list"])?;
    assert!(listed.contains("ci") && listed.contains(key_id), "{listed}");
    assert!(!listed.contains(&first), "{listed}");
    run(&["revoke", "ci", key_id])?;
    let client = api.anonymous.with_service_key(&first);
    client.get("/api/tasks").await?.problem(401);
    run(&["remove", "ci"])?;
    let (succeeded, said) = command(&db, &["rotate", "ci"])?;
    assert!(
        !succeeded && said.contains("there is no service account ci"),
        "{said}"
    );
    Ok(())
}

#[tokio::test]
async fn stored_response_is_private_to_its_service_account() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let accounts: [Account; 2] = [
        db.account("supervisor", &["tasks"]).await?,
        db.account("supervisor", &["tasks"]).await?,
    ];
    let mut made = Vec::new();
    for account in [&accounts[0], &accounts[0], &accounts[1]] {
        let request = api
            .account(account)
            .request(reqwest::Method::POST, "/api/tasks")
            .header("idempotency-key", "once")
            .json(&json!({"title": "t"}));
        made.push(crate::support::http::send(request).await?.expect(201)["id"].clone());
    }
    assert_eq!(made[0], made[1]);
    assert_ne!(made[0], made[2]);
    Ok(())
}
