//! Tasks by when they were created, finished or charged.

use anyhow::Result;
use serde_json::json;

use super::{charge, each};
use crate::support::Database;
use crate::support::api::Api;
use crate::support::budget::service;
use crate::support::queue::{claim, create};

#[tokio::test]
async fn tasks_are_listed_by_time_range() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let agent = db.agent(&[]).await?;
    let paid = service(&db.owner, "paid", "10").await?;
    create(&db.owner, json!({"title": "charged"})).await?;
    let claimed = claim(&db.owner, agent.id).await?.expect("a task");
    charge(&db, &agent, paid, "1", &claimed).await?;
    let cancelled = create(&db.owner, json!({"title": "finished"})).await?;
    sqlx::query("select devart.cancel_task($1)")
        .bind(cancelled)
        .execute(&db.owner)
        .await?;
    let client = api.client(db.person("viewer").await?);
    let past = "2020-01-01T00:00:00Z";
    for (query, titles) in [
        (format!("since={past}"), &["finished", "charged"][..]),
        (format!("since={past}&event=finished"), &["finished"]),
        (format!("since={past}&event=charged"), &["charged"]),
        (format!("since={past}&event=charged&q=fin"), &[]),
        (format!("since={past}&status=CANCELLED"), &["finished"]),
        (format!("until={past}"), &[]),
        (format!("until={past}&event=charged"), &[]),
    ] {
        let page = client.get(&format!("/api/tasks?{query}")).await?;
        let page = page.expect(200);
        assert_eq!(
            json!(each(&page["items"], "title")),
            json!(titles),
            "{query}"
        );
    }
    let refused = client.get("/api/tasks?event=begun").await?;
    assert_eq!(refused.problem(422), "invalid_argument");
    Ok(())
}
