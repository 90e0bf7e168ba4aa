//! Projects through the API and MCP.

use anyhow::Result;
use reqwest::Method;
use serde_json::json;

use crate::support::Database;
use crate::support::api::Api;
use crate::support::http::{Http, send};
use crate::support::mcp;
use crate::support::projects::{Project, email_of};
use crate::support::wait::eventually;

#[tokio::test]
async fn a_removed_member_is_refused_as_if_the_project_did_not_exist() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let admin = api.client(db.person("admin").await?);
    let user = db.person("supervisor").await?;
    let (at_home, member) = (api.client(user), api.client(user).in_project("support"));
    let create = async |client: &Http| {
        let request = client.request(Method::POST, "/api/tasks");
        send(
            request
                .header("idempotency-key", "k")
                .json(&json!({"title": "t"})),
        )
        .await
    };
    let unknown = create(&member).await?.expect(403);
    assert_eq!(unknown["field"], "project");

    Project::create(&db, "support").await?;
    let path = format!(
        "/api/projects/support/members/{}",
        email_of(&db, user).await?
    );
    admin
        .put(&path, json!({"role": "admin"}))
        .await?
        .expect(200);
    let me = member.get("/api/me").await?.expect(200);
    assert_eq!(
        [&me["project"], &me["role"], &me["installation_role"]],
        ["support", "admin", "supervisor"]
    );
    let task = create(&member).await?.expect(201);
    assert_eq!(create(&member).await?.expect(201)["id"], task["id"]);
    assert_ne!(create(&at_home).await?.expect(201)["id"], task["id"]);
    mcp::result(&member, "get_task", json!({"task_id": task["id"]})).await?;

    admin.delete(&path).await?.expect(204);
    assert_eq!(create(&member).await?.expect(403), unknown);
    Ok(())
}

#[tokio::test]
async fn only_an_admin_of_the_installation_invites_a_pending_member() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let project = Project::create(&db, "support").await?;
    let admin = api.client(db.person("admin").await?);
    let lead = api.client(project.member(&db, "admin").await?);
    let earlier = json!({"email": "new@example.org", "role": "viewer"});
    admin.post("/api/users", earlier).await?.expect(201);
    for (client, invites) in [(&lead, false), (&admin, true)] {
        let path = "/api/projects/support/members/New@example.org";
        let added = client
            .put(path, json!({"role": "admin"}))
            .await?
            .expect(200);
        assert_eq!(added["is_pending"], true);
        assert_eq!(added["invited_until"].is_string(), invites, "{added}");
    }
    let role = "select role::text from devart.users() where invited_until is not null";
    let role: String = sqlx::query_scalar(role).fetch_one(&db.owner).await?;
    assert_eq!(role, "viewer", "the earlier invitation keeps its role");
    Ok(())
}

#[tokio::test]
async fn an_invalid_budget_leaves_no_project_behind() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let admin = api.client(db.person("admin").await?);
    let project = json!({"name": "support", "budget_usd": -1});
    admin.post("/api/projects", project).await?.problem(422);
    admin.get("/api/projects/support").await?.problem(404);
    Ok(())
}

/// In a shared group, each wake-up would end with one of the other project's claims.
#[tokio::test]
async fn a_waiting_claim_does_not_queue_behind_those_of_another_project() -> Result<()> {
    const OTHERS: u32 = 40;
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let project = Project::create(&db, "support").await?;
    let own = api.agent(&project.agent(&db, "own", &[]).await?);
    let lead = api.client(project.member(&db, "supervisor").await?);
    let wait = |client: Http, seconds: u32| {
        tokio::spawn(async move {
            client
                .post("/api/tasks/claim", json!({"wait_seconds": seconds}))
                .await
        })
    };
    let until_waiting = async |claims: u32| {
        eventually("the claims wait", async || {
            let waiting = api.metric("devart_waiting_claims").await.ok()?;
            (waiting >= f64::from(claims)).then_some(())
        })
        .await;
    };
    let mut others = Vec::new();
    for _ in 0..OTHERS {
        others.push(api.agent(&db.agent(&[]).await?));
    }
    let _others: Vec<_> = others.into_iter().map(|it| wait(it, 30)).collect();
    until_waiting(OTHERS).await;
    let claim = wait(own, 20);
    until_waiting(OTHERS + 1).await;
    lead.post("/api/tasks", json!({"title": "t"}))
        .await?
        .expect(201);
    claim.await??.expect(200);
    Ok(())
}
