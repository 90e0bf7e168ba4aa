//! `devart webhook`, through the API.

use anyhow::Result;
use serde_json::{Value, json};

use super::receiver::Receiver;
use super::{add, after_deliveries, cancel_tasks, text};
use crate::support::api::Api;
use crate::support::cli::{Folder, Ran, run, without_database};
use crate::support::projects::Project;
use crate::support::{Database, notify};

#[tokio::test(flavor = "multi_thread")]
async fn an_endpoint_is_added_tested_repaired_and_removed() -> Result<()> {
    let (db, receiver) = (Database::create().await?, Receiver::start().await?);
    let api = Api::start(&db).await?;
    let _notify = notify::start(&db.bridge_url("notify"), &[]).await?;
    let (home, admin) = (Folder::new()?, db.person("admin").await?);
    let webhook = |line: &str| -> Result<Ran> {
        run(without_database(&home, &["webhook"])?
            .args(line.split(' '))
            .env("DEVART_API_URL", &api.anonymous.base)
            .env("DEVART_TOKEN", admin.token().expect("a token")))
    };
    for url in [
        "ftp://a.invalid",
        "http://u:p/q@a.invalid",
        "http://u:p@q@a.invalid",
        "http://…@a.invalid",
        "http://a.invalid:99999",
    ] {
        webhook(&format!("add {url}"))?.refused("url must be");
    }
    let add = format!("add {} --event approval.*", receiver.url(404));
    webhook(&format!("{add} --event task.finished"))?.refused("task.done");
    let secret = webhook(&add)?.ok().stdout;
    assert!(secret.starts_with("whsec_"), "{secret}");
    let listed: Value = serde_json::from_str(&webhook("list --json")?.ok().stdout)?;
    let endpoint = &listed[0];
    assert_eq!(endpoint["secret"], Value::Null);
    let id = &text(&endpoint["id"])[28..];

    webhook(&format!("test {id}"))?.refused("404 noted");
    let message = after_deliveries(&db, endpoint, 1).await;
    let message = text(&message["id"]);
    let undelivered = format!("deliveries {id} --undelivered");
    assert!(webhook(&undelivered)?.ok().stdout.contains(message));
    webhook(&format!("disable {id}"))?.ok();
    webhook(&format!("resend {message}"))?.refused("Enable it first");
    webhook(&format!("set {id} --url {}", receiver.url(200)))?.ok();
    webhook(&format!("enable {id}"))?.ok();
    webhook(&format!("resend {message}"))?.ok();
    assert_eq!(
        after_deliveries(&db, endpoint, 2).await["status"],
        "delivered"
    );
    assert!(!webhook(&undelivered)?.ok().stdout.contains(message));
    assert!(
        webhook(&format!("test {id}"))?
            .ok()
            .stdout
            .contains("200 noted")
    );

    let other = Project::create(&db, "other").await?;
    let stranger = api.client(other.member(&db, "admin").await?);
    let path = format!("/api/webhook-endpoints/{}", text(&endpoint["id"]));
    for (method, path) in [
        ("GET", format!("{path}/messages")),
        ("POST", format!("{path}/rotate")),
        ("POST", format!("/api/webhook-messages/{message}/resend")),
        ("DELETE", path.clone()),
    ] {
        stranger.call(method, &path, None).await?.expect(404);
    }
    let theirs = stranger.get("/api/webhook-endpoints").await?.expect(200);
    assert_eq!(theirs["items"], json!([]));

    webhook(&format!("remove {id}"))?.ok();
    webhook(&format!("test {id}"))?.refused("webhook endpoint matches");
    let audit = "select string_agg(a::text, '') from devart.audit_log a
                 where table_name = 'webhook_endpoints'";
    let audit: String = sqlx::query_scalar(audit).fetch_one(&db.owner).await?;
    assert!(
        audit.contains("delete") && !audit.contains("secret"),
        "{audit}"
    );
    Ok(())
}

#[tokio::test]
async fn credentials_in_a_url_are_sent_as_basic_authentication_and_never_shown() -> Result<()> {
    let (db, receiver) = (Database::create().await?, Receiver::start().await?);
    let _notify = notify::start(&db.bridge_url("notify"), &[]).await?;
    // This status disables the endpoint, with an alert that names it.
    let url = |user: &str| receiver.url(410).replace("//", &format!("//{user}@")) + "?to=a@b";
    let endpoint = add(&db, &url("ada:hunter%402"), "task.*").await?;
    assert_eq!(endpoint["url"], url("…"));
    cancel_tasks(&db, 1).await?;
    after_deliveries(&db, &endpoint, 1).await;
    assert_eq!(
        receiver.requests()[0]["headers"]["authorization"],
        "Basic YWRhOmh1bnRlckAy"
    );
    let rows = format!("{:?}", crate::support::snapshot::rows(&db.owner).await?);
    assert_eq!(
        rows.matches("hunter").count(),
        1,
        "only in the endpoint's own row"
    );
    Ok(())
}
