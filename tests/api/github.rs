//! Pull requests at the API: deliveries in both of GitHub's content types, what is said on them, the
//! rules for what becomes of them, and deliveries that are asked for again.

use anyhow::{Context, Result};
use reqwest::{Method, Url};
use serde_json::{Value, json};

use crate::support::Database;
use crate::support::api::{Api, WEBHOOK_SECRET};
use crate::support::github::{PAYLOAD, deliver, sign, topics};
use crate::support::http::send;
use crate::support::queue::{claim, create};

const REPOSITORY: &str = "Codertocat/Hello-World";

/// With a database that writes messages to GitHub.
async fn connected() -> Result<(Database, Api)> {
    let db = Database::create().await?;
    db.set("outbox_topics", json!(topics())).await?;
    let api = Api::start(&db).await?;
    Ok((db, api))
}

/// Delivers the pull request; gives the task that it becomes.
async fn open(api: &Api, id: &str) -> Result<String> {
    let signature = sign(WEBHOOK_SECRET, PAYLOAD)?;
    let taken = deliver(api, id, PAYLOAD, Some(signature)).await?;
    let task = taken.expect(202)["task_id"].as_str().map(str::to_owned);
    task.context("a task")
}

/// The messages of a topic that are on their way.
async fn messages(db: &Database, topic: &str) -> Result<Vec<Value>> {
    let payloads = "select payload from devart_private.outbox where topic = $1 order by id";
    let payloads = sqlx::query_scalar(payloads).bind(topic);
    Ok(payloads.fetch_all(&db.owner).await?)
}

#[tokio::test]
async fn a_delivery_may_come_as_a_form_and_is_listed_with_what_it_is_about() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let form = Url::parse_with_params("http://github", [("payload", PAYLOAD)])?;
    let form = form.query().context("a form")?;
    let deliver_form = async |signature: String| {
        let content_type = "application/x-www-form-urlencoded";
        let request = api
            .anonymous
            .request(Method::POST, "/api/webhooks/github")
            .header("content-type", content_type)
            .header("x-github-event", "pull_request")
            .header("x-github-delivery", "form")
            .header("x-hub-signature-256", signature);
        send(request.body(form.to_owned())).await
    };
    // What is signed is the form, and not what is in it.
    let forged = deliver_form(sign(WEBHOOK_SECRET, PAYLOAD)?).await?;
    assert_eq!(forged.problem(401), "unauthenticated");
    let taken = deliver_form(sign(WEBHOOK_SECRET, form)?).await?.expect(202);
    assert_eq!(taken["status"], "accepted");
    assert_eq!(
        open(&api, "json").await?,
        taken["task_id"],
        "it is the same"
    );

    let viewer = api.client(db.person("viewer").await?);
    let listed = viewer.get("/api/webhooks/deliveries").await?.expect(200);
    let deliveries = listed["items"].as_array().context("items")?;
    let as_form = deliveries.iter().find(|it| it["delivery_id"] == "form");
    let as_form = as_form.context("it is listed")?;
    for (name, value) in [
        ("repository", json!(REPOSITORY)),
        ("pull_number", json!(2)),
        ("action", json!("opened")),
        ("status", json!("accepted")),
        ("reason", json!(null)),
    ] {
        assert_eq!(as_form[name], value, "{name}");
    }
    Ok(())
}

#[tokio::test]
async fn agent_posts_only_on_its_tasks_pull_request() -> Result<()> {
    let (db, api) = connected().await?;
    open(&api, "d").await?;
    let agent = db.agent(&["code-review"]).await?;
    let lease = claim(&db.owner, agent.id).await?.context("the review")?;
    let path = "/api/integrations/github/pr-feedback";
    let feedback = json!({
        "task_id": lease.task_id, "lease_token": lease.lease_token,
        "review": {
            "body": "Why\u{0}?", "event": "REQUEST_CHANGES",
            "comments": [{"path": "README.md", "line": 1, "body": "This is wrong."}],
        },
    });
    // Who comes again after an answer that was lost says it once.
    for count in [1, 0] {
        let said = api.agent(&agent).post(path, feedback.clone()).await?;
        assert_eq!(said.expect(202), json!({"messages": count}));
    }
    let reviews = messages(&db, "github.review").await?;
    assert_eq!(reviews.len(), 1);
    assert_eq!(reviews[0]["repository"], REPOSITORY);
    assert_eq!(reviews[0]["body"], "Why\u{2400}?");
    assert_eq!(reviews[0]["comments"][0]["line"], 1);

    let mut asked = feedback.clone();
    asked["review"]["body"] = json!("Other words");
    asked["approved"] = json!(true);
    let refused = api.agent(&agent).post(path, asked).await?;
    assert_eq!(refused.problem(409), "wrong_state");
    let action = refused.body["action"].as_str().context("what to ask for")?;
    assert!(action.contains("Other words"), "{action}");

    for (name, other) in [
        ("repository", json!("Codertocat/Other")),
        ("pull_number", json!(3)),
    ] {
        let mut feedback = feedback.clone();
        feedback["review"]["body"] = json!("Elsewhere");
        feedback[name] = other;
        let refused = api.agent(&agent).post(path, feedback).await?;
        assert_eq!(refused.problem(403), "forbidden");
    }
    let other = api.agent(&db.agent(&["code-review"]).await?);
    let refused = other.post(path, feedback).await?;
    assert_eq!(refused.problem(403), "forbidden");
    assert_eq!(messages(&db, "github.review").await?.len(), 1);
    Ok(())
}

#[tokio::test]
async fn task_managers_post_on_known_pull_requests() -> Result<()> {
    let (db, api) = connected().await?;
    open(&api, "d").await?;
    let path = "/api/integrations/github/pr-feedback";
    let on = |repository: &str| json!({"repository": repository, "pull_number": 2, "comment": {"body": "Thank you."}});
    let supervisor = api.client(db.person("supervisor").await?);
    let script = api.account(&db.account("supervisor", &["tasks"]).await?);
    for caller in [&supervisor, &script] {
        let said = caller.post(path, on(REPOSITORY)).await?;
        assert_eq!(said.expect(202)["messages"], 1);
    }
    let viewer = api.client(db.person("viewer").await?);
    viewer.post(path, on(REPOSITORY)).await?.problem(403);
    supervisor.post(path, on("un/known")).await?.problem(404);

    for (part, field) in [
        (json!({}), "comment"),
        (json!({"comment": {"body": ""}}), "comment.body"),
        (json!({"comment": {"body": "b", "to": "all"}}), "comment.to"),
        (json!({"check": {"title": "t"}}), "check.conclusion"),
        (
            json!({"review": {"body": "b", "comments": [{"path": "a", "line": 0, "body": "b"}]}}),
            "review.comments[0].line",
        ),
        (
            json!({"review": {"body": "b", "event": "SHRUG"}}),
            "review.event",
        ),
    ] {
        let mut feedback = json!({"repository": REPOSITORY, "pull_number": 2});
        let members = feedback.as_object_mut().context("an object")?;
        members.extend(part.as_object().context("an object")?.clone());
        let refused = supervisor.post(path, feedback).await?;
        assert_eq!(refused.problem(422), "invalid_argument");
        assert_eq!(refused.body["field"], field, "{}", refused.text);
    }
    Ok(())
}

#[tokio::test]
async fn a_task_has_its_pull_request_with_the_files_that_the_bridge_brings() -> Result<()> {
    let (db, api) = connected().await?;
    let path = format!("/api/tasks/{}/pull-request", open(&api, "d").await?);
    let viewer = api.client(db.person("viewer").await?);
    let before = viewer.get(&path).await?.expect(200);
    assert_eq!(
        (&before["repository"], &before["pull_number"]),
        (&json!(REPOSITORY), &json!(2))
    );
    assert_eq!(before["files"], json!(null));

    let file = json!({
        "path": "README.md", "status": "modified", "additions": 1, "deletions": 0,
        "patch": "@@ -0,0 +1 @@\n+Hello",
    });
    sqlx::query("select devart_private.store_github_files($1, 2, $2, $3, false, null)")
        .bind(REPOSITORY)
        .bind(before["head_sha"].as_str())
        .bind(json!([file]))
        .execute(&db.owner)
        .await?;
    let after = viewer.get(&path).await?.expect(200);
    assert_eq!(after["files"][0]["patch"], file["patch"]);
    assert_eq!(after["files"][0]["previous_path"], json!(null));
    assert_eq!(after["is_truncated"], false);

    let other = create(&db.owner, json!({"title": "about something else"})).await?;
    let path = format!("/api/tasks/{other}/pull-request");
    viewer.get(&path).await?.problem(404);
    Ok(())
}

#[tokio::test]
async fn rule_decides_the_work_created_for_pull_requests() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let admin = api.client(db.person("admin").await?);
    let path = "/api/github/rules";
    let rule = |repository: &str, priority: &str| {
        json!({
            "repository": repository, "required_capabilities": ["rust"], "priority": priority,
        })
    };
    let made = admin.post(path, rule("Codertocat/*", "HIGH")).await?;
    assert_eq!(made.expect(201)["trust"], "external");
    // There is one for the same repositories.
    let made = admin.post(path, rule("codertocat/*", "LOW")).await?;
    let id = made.expect(201)["id"].as_str().context("an id")?.to_owned();
    let listed = admin.get(path).await?.expect(200);
    assert_eq!(listed["items"].as_array().map(Vec::len), Some(1));

    let task = format!("/api/tasks/{}", open(&api, "d").await?);
    let task = admin.get(&task).await?.expect(200);
    assert_eq!(
        (&task["priority"], &task["required_capabilities"]),
        (&json!("LOW"), &json!(["rust"]))
    );

    for (body, field) in [
        (rule("every repository", "LOW"), "repository"),
        (json!({"repository": "*"}), "workflow"),
        (
            json!({"repository": "*", "workflow": "a", "required_capabilities": ["b"]}),
            "workflow",
        ),
        (rule("*", "URGENT"), "priority"),
    ] {
        let refused = admin.post(path, body).await?;
        assert_eq!(refused.problem(422), "invalid_argument");
        assert_eq!(refused.body["field"], field, "{}", refused.text);
    }
    let supervisor = api.client(db.person("supervisor").await?);
    supervisor.post(path, rule("*", "LOW")).await?.problem(403);
    let own = format!("{path}/{id}");
    admin.delete(&own).await?.expect(204);
    admin.delete(&own).await?.problem(404);
    Ok(())
}

#[tokio::test]
async fn redelivery_is_requested_from_github() -> Result<()> {
    let (db, api) = connected().await?;
    let guid = "72d3162e-cc78-11e3-81ab-4c9367dc0958";
    open(&api, guid).await?;
    let path = |id: &str| format!("/api/webhooks/deliveries/{id}/redelivery");
    let supervisor = api.client(db.person("supervisor").await?);
    let asked = supervisor.post(&path(guid), json!({})).await?;
    assert_eq!(asked.expect(202), json!({"delivery_id": guid}));
    let asked = messages(&db, "github.redelivery").await?;
    assert_eq!(asked.len(), 1);
    assert_eq!(asked[0]["guid"], guid);
    let listed = supervisor.get("/api/webhooks/deliveries").await?;
    assert!(listed.expect(200)["items"][0]["redelivery_asked_at"].is_string());

    let nonsense = supervisor.post(&path("the+last"), json!({})).await?;
    assert_eq!(nonsense.problem(422), "invalid_argument");
    let viewer = api.client(db.person("viewer").await?);
    viewer.post(&path(guid), json!({})).await?.problem(403);
    // Nobody would take the message.
    db.set("outbox_topics", json!([])).await?;
    let nobody = supervisor.post(&path(guid), json!({})).await?;
    assert_eq!(nobody.problem(409), "wrong_state");
    Ok(())
}
