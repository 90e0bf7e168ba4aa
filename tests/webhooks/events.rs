//! Which events are sent, and what they contain.

use std::path::Path;
use std::process::Command;

use anyhow::Result;
use serde_json::{Value, json};

use super::receiver::Receiver;
use super::{add, cancel_tasks, sql, text};
use crate::support::api::Api;
use crate::support::cli::{Folder, run};
use crate::support::notify::{self, CONSOLE};
use crate::support::projects::Project;
use crate::support::queue::{claim_batch, complete, complete_batch, create_many, fail};
use crate::support::{Database, run_sql};

async fn written(db: &Database) -> Result<Vec<String>> {
    let sql = "select type from devart_private.webhook_messages order by type";
    Ok(sqlx::query_scalar(sql).fetch_all(&db.owner).await?)
}

#[tokio::test]
async fn events_have_a_sentence_and_the_official_library_verifies_them() -> Result<()> {
    let (db, receiver) = (Database::create().await?, Receiver::start().await?);
    let (api, admin) = (Api::start(&db).await?, db.person("admin").await?);
    let http = api.client(admin);
    let endpoint = add(&db, &receiver.url(200), "*").await?;
    let path = format!("/api/webhook-endpoints/{}", text(&endpoint["id"]));
    let rotated = http
        .call("POST", &format!("{path}/rotate"), None)
        .await?
        .expect(200);
    assert_ne!(rotated["secret"], endpoint["secret"]);
    http.call("POST", &format!("{path}/test"), None)
        .await?
        .expect(202);
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("webhooks");
    sql(&db, &std::fs::read_to_string(folder.join("events.sql"))?).await?;
    let approve = "select devart.decide_approval(id, 'approve') from devart.approvals";
    run_sql(&mut db.session_as(admin).await?, approve.to_owned()).await?;
    let claims = claim_batch(&db.owner, db.agent(&[]).await?.id, 1).await?;
    let denial = format!(
        r#"select devart.set_policy('p', '{{"tools": ["wire"], "require": false, "else": "deny"}}');
           select devart.begin_tool_call('{}', '{}', 'wire')"#,
        claims[0].task_id, claims[0].lease_token
    );
    sql(&db, &denial).await?;
    complete(&db.owner, &claims[0]).await?;

    let _notify = notify::start(&db.bridge_url("notify"), &[]).await?;
    let requests = receiver.wait_for(written(&db).await?.len()).await;
    let task = format!("/tasks/{}", claims[0].task_id);
    for (kind, words, page) in [
        ("task.done", "Task \"Deploy «ü»\" is done.", task.as_str()),
        ("run.cancelled", "\"greet\" was cancelled.", "/runs/"),
        (
            "approval.requested",
            "«ü»\" needs approval.",
            "/inbox?item=",
        ),
        ("approval.approved", "«ü»\" was approved.", task.as_str()),
        ("tool.denied", "denied a call of wire.", task.as_str()),
        ("budget.threshold", "search", "/services/"),
        ("alert.budget_threshold", "search", "/services/"),
        ("alert.approval_requested", "Deploy «ü»", "/inbox"),
        ("webhook.test", "a test", "/webhooks/"),
    ] {
        let request = requests.iter().find(|it| it["event"]["type"] == kind);
        let data = &request.expect(kind)["event"]["data"];
        assert!(text(&data["message"]).contains(words), "{data}");
        assert!(
            text(&data["url"]).starts_with(&format!("{CONSOLE}{page}")),
            "{data}"
        );
    }
    let document = http.get("/api/openapi.json").await?.expect(200);
    let given = json!({
        "secrets": [endpoint["secret"], rotated["secret"]],
        "requests": requests,
        "webhooks": document["webhooks"],
    });
    let scratch = Folder::new()?;
    let mut verify = Command::new(folder.join("../../.devart/venv/bin/python"));
    verify.arg(folder.join("verify.py"));
    run(verify.arg(scratch.write("given.json", given.to_string())?))?.ok();
    Ok(())
}

#[tokio::test]
async fn subscribed_events_are_written_in_the_transaction_batches_included() -> Result<()> {
    let db = Database::create().await?;
    create_many(&db.owner, 4).await?;
    let claims = claim_batch(&db.owner, db.agent(&[]).await?.id, 4).await?;
    add(&db, "http://hook.invalid", "task.done,task.failed").await?;
    let mut transaction = db.owner.begin().await?;
    complete_batch(&mut *transaction, &claims).await?;
    transaction.rollback().await?;
    complete_batch(&db.owner, &claims[..2]).await?;
    fail(&db.owner, &claims[2], false).await?;
    fail(&db.owner, &claims[3], true).await?;
    cancel_tasks(&db, 1).await?;
    assert_eq!(
        written(&db).await?,
        ["task.done", "task.done", "task.failed"]
    );

    let age = "update devart_private.webhook_messages
               set id = devart_private.first_id_at(now() - interval '15 days')
               where type = 'task.failed';
               select devart_private.do_step('alerts_forgotten')";
    sql(&db, age).await?;
    assert_eq!(written(&db).await?, ["task.done", "task.done"]);
    Ok(())
}

#[tokio::test]
async fn without_an_endpoint_a_finished_task_calls_nothing() -> Result<()> {
    let db = Database::create().await?;
    add(&db, "http://hook.invalid", "*").await?;
    sql(&db, "drop function devart_private.tasks_finished").await?;
    assert!(cancel_tasks(&db, 1).await.is_err());
    let delete = "select devart.delete_webhook_endpoint(id) from devart_private.webhook_endpoints";
    sql(&db, delete).await?;
    cancel_tasks(&db, 1).await
}

#[tokio::test]
async fn an_endpoint_gets_only_the_events_of_its_project() -> Result<()> {
    let (db, receiver) = (Database::create().await?, Receiver::start().await?);
    let project = Project::create(&db, "support").await?;
    let mut admin = db.session_as(project.member(&db, "admin").await?).await?;
    let own = format!(
        "select devart.create_webhook_endpoint('{}');
         select devart.cancel_task((devart.create_task('ours')).id)",
        receiver.url(200)
    );
    run_sql(&mut admin, own).await?;
    sql(&db, include_str!("events.sql")).await?;
    cancel_tasks(&db, 1).await?;
    assert_eq!(written(&db).await?, ["task.cancelled"]);
    let _notify = notify::start(&db.bridge_url("notify"), &[]).await?;
    let requests = receiver.wait_for(1).await;
    let data = &requests[0]["event"]["data"];
    assert_eq!(data["project"], "support");
    assert!(text(&data["url"]).contains("/p/support/tasks/"), "{data}");
    Ok(())
}

#[tokio::test]
async fn a_slack_endpoint_gets_alerts_as_inert_text_and_its_url_is_hidden() -> Result<()> {
    let (db, receiver) = (Database::create().await?, Receiver::start().await?);
    let endpoint: Value =
        sqlx::query_scalar("select devart.create_webhook_endpoint($1, null, 'slack')")
            .bind(receiver.url(200))
            .fetch_one(&db.owner)
            .await?;
    assert!(text(&endpoint["url"]).ends_with("/…"), "{endpoint}");
    cancel_tasks(&db, 1).await?;
    sql(
        &db,
        "select devart.emergency_stop('<!channel> overspending')",
    )
    .await?;
    assert_eq!(written(&db).await?.len(), 1);
    let _notify = notify::start(&db.bridge_url("notify"), &[]).await?;
    let requests = receiver.wait_for(1).await;
    let body = &requests[0]["event"];
    assert!(body.to_string().contains("overspending"), "{body}");
    let link = format!("<{CONSOLE}/|Open console>");
    assert!(body["blocks"].to_string().contains(&link), "{body}");
    assert!(!text(&body["text"]).contains("<!channel>"), "{body}");
    Ok(())
}
