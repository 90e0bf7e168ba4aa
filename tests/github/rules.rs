//! Rules say what becomes of a repository's pull requests. (Who may set them: tests/access/privileges.)

use anyhow::Result;
use serde_json::{Value, json};

use super::{World, event};
use crate::support::sqlstate;

/// A pull request of this repository, from one of that name.
fn opened(number: u32, repository: &str, head: &str) -> Result<Value> {
    let mut payload = event(number, "opened", "a", 1)?;
    payload["repository"]["full_name"] = json!(repository);
    payload["repository"]["id"] = json!(repository);
    payload["pull_request"]["head"]["repo"]["full_name"] = json!(head);
    Ok(payload)
}

async fn set(world: &World, arguments: &str) -> sqlx::Result<()> {
    let sql = format!("select devart.set_github_rule({arguments})");
    sqlx::query(sqlx::AssertSqlSafe(sql))
        .execute(&world.db.owner)
        .await
        .map(drop)
}

#[tokio::test]
async fn most_specific_rule_applies() -> Result<()> {
    let world = World::create().await?;
    for rule in [
        "'*', required_capabilities => '{all}'",
        "'Acme/*', required_capabilities => '{owner}', priority => 'LOW'",
        "'ACME/App', required_capabilities => '{other}'",
        // Instead of the one before.
        "'acme/app', required_capabilities => '{exact}'",
    ] {
        set(&world, rule).await?;
    }
    for (number, (repository, expected)) in (1..).zip([
        ("acme/app", ("exact", "CRITICAL")),
        ("acme/lib", ("owner", "LOW")),
        ("other/app", ("all", "CRITICAL")),
    ]) {
        world.tell(opened(number, repository, repository)?).await?;
        let found: (String, String) = sqlx::query_as(
            "select required_capabilities[1], priority::text from devart.tasks
             order by id desc limit 1",
        )
        .fetch_one(&world.db.owner)
        .await?;
        assert_eq!((&*found.0, &*found.1), expected, "{repository}");
    }
    Ok(())
}

#[tokio::test]
async fn trust_requires_push_access_and_excludes_forks() -> Result<()> {
    let world = World::create().await?;
    let rule = "'acme/*', required_capabilities => '{code-review}', trust => 'internal'";
    set(&world, rule).await?;
    for (number, (head, trust)) in (1..).zip([
        (json!("acme/app"), "internal"),
        (json!("stranger/app"), "external"),
        (json!(null), "external"),
    ]) {
        let mut payload = opened(number, "acme/app", "")?;
        payload["pull_request"]["head"]["repo"]["full_name"] = head.clone();
        world.tell(payload).await?;
        let found: String =
            sqlx::query_scalar("select trust::text from devart.tasks order by id desc limit 1")
                .fetch_one(&world.db.owner)
                .await?;
        assert_eq!(found, trust, "{head}");
    }
    Ok(())
}

#[tokio::test]
async fn invalid_rule_is_refused() -> Result<()> {
    let world = World::create().await?;
    for (arguments, refusal) in [
        ("'acme', required_capabilities => '{a}'", "22023"),
        ("'acme/*/*', required_capabilities => '{a}'", "22023"),
        ("null, required_capabilities => '{a}'", "22023"),
        ("'acme/app'", "22023"),
        (
            "'acme/app', workflow => 'w', required_capabilities => '{a}'",
            "22023",
        ),
        (
            "'acme/app', 'pull_request.opened', required_capabilities => '{a}'",
            "22023",
        ),
        ("'acme/app', 'ping', workflow => 'w'", "22023"),
        ("'acme/app', 'Pushed it', workflow => 'w'", "22023"),
        ("'acme/app', workflow => 'no such'", "P0002"),
    ] {
        let refused = set(&world, arguments).await;
        assert_eq!(sqlstate(&refused), refusal, "{arguments}");
    }
    Ok(())
}

/// Somebody opens an issue.
fn issue(number: u32) -> Value {
    json!({
        "action": "opened", "sender": {"login": "ann"}, "repository": {"full_name": "acme/app"},
        "issue": {"number": number, "title": "It breaks", "html_url": "https://github.com/i/1"},
    })
}

#[tokio::test]
async fn other_events_create_work_only_through_a_rule() -> Result<()> {
    let world = World::create().await?;
    let ignored = world.deliver("issues", issue(1)).await?;
    assert_eq!(ignored["status"], "ignored");
    for rule in [
        "'acme/*', 'issues', required_capabilities => '{all}'",
        "'acme/*', 'issues.opened', required_capabilities => '{triage}', trust => 'internal'",
        "'acme/*', 'push', required_capabilities => '{deploy}', trust => 'internal'",
    ] {
        set(&world, rule).await?;
    }
    let push = json!({"ref": "refs/heads/main", "repository": {"full_name": "acme/app"}});
    for (event, payload, title, capability, trust) in [
        // Anybody may open one.
        (
            "issues",
            issue(1),
            "GitHub: issues opened in acme/app",
            "triage",
            "external",
        ),
        (
            "push",
            push,
            "GitHub: push in acme/app",
            "deploy",
            "internal",
        ),
    ] {
        let answer = world.deliver(event, payload.clone()).await?;
        assert_eq!(answer["status"], "accepted", "{answer}");
        let found: (String, String, String) = sqlx::query_as(
            "select title, required_capabilities[1], trust::text from devart.tasks
             order by id desc limit 1",
        )
        .fetch_one(&world.db.owner)
        .await?;
        assert_eq!(
            (&*found.0, &*found.1, &*found.2),
            (title, capability, trust)
        );
        let replayed = world.deliver(event, payload).await?;
        assert_eq!(replayed["status"], "duplicate", "{replayed}");
    }
    Ok(())
}

#[tokio::test]
async fn one_event_under_several_ids_at_once_has_one_task_and_names_it() -> Result<()> {
    let world = World::create().await?;
    set(&world, "'*', 'issues', required_capabilities => '{triage}'").await?;
    for number in 1..=4 {
        let deliveries = (0..4).map(|_| world.deliver("issues", issue(number)));
        let mut answers = futures::future::try_join_all(deliveries).await?;
        answers.sort_by_key(|it| it["status"].to_string());
        let task = &answers[0]["task_id"];
        assert!(task.is_string() && answers[0]["status"] == "accepted");
        for answer in &answers[1..] {
            assert_eq!(
                (&answer["status"], &answer["task_id"]),
                (&json!("duplicate"), task)
            );
        }
    }
    Ok(())
}

#[tokio::test]
async fn rule_priority_is_the_default_for_workflow_tasks() -> Result<()> {
    let world = World::create().await?;
    let workflow = json!({
        "name": "triage", "variables_schema": {"properties": {"event": {"type": "object"}}},
        "templates": [
            {"key": "a", "title_template": "{{ variables.event.about.issue.title }}"},
            {"key": "b", "title_template": "B", "priority": "HIGH"},
        ],
    });
    sqlx::query("select devart.create_workflow($1)")
        .bind(workflow)
        .execute(&world.db.owner)
        .await?;
    set(
        &world,
        "'*', 'issues', workflow => 'triage', priority => 'LOW'",
    )
    .await?;
    let answer = world.deliver("issues", issue(1)).await?;
    assert!(answer["task_id"].is_string(), "{answer}");
    let tasks: Vec<(String, String)> =
        sqlx::query_as("select title, priority::text from devart.tasks order by title")
            .fetch_all(&world.db.owner)
            .await?;
    let expected = [("B", "HIGH"), ("It breaks", "LOW")];
    assert_eq!(tasks, expected.map(|it| (it.0.to_owned(), it.1.to_owned())));
    Ok(())
}
