//! Coding agents work on an issue or an assignment, in the runner's sandbox.

use std::time::Duration;

use anyhow::Result;
use serde_json::{Value, json};
use uuid::Uuid;

use super::coding_agents::{CLAUDE, CODEX, install, models_of_subagents};
use crate::runner::assignments::readme;
use crate::runner::issues::Team;
use crate::support::gateway::add_model;
use crate::support::queue;
use crate::support::wait::within;

/// A text that makes the mock model run a shell command.
fn call(script: &str) -> String {
    format!(
        "Please:\n\ncall exec_command {}\n",
        json!({"cmd": script, "yield_time_ms": 30_000})
    )
}

async fn finished(team: &Team, number: i32) -> Uuid {
    let id = team.task(number).await;
    within(
        Duration::from_secs(240),
        "the agent has finished",
        async || {
            let status = queue::status(&team.world.db.owner, id).await.ok()?;
            (!["TODO", "IN_PROGRESS"].contains(&&*status)).then_some(())
        },
    )
    .await;
    id
}

async fn publish(team: &Team, number: i32) -> Result<Value> {
    team.publish(finished(team, number).await).await
}

/// The agent leaves its new file ignored. The failed test prints the call that repairs that.
async fn repairs_its_change(preset: &str, call: fn(&str) -> String) -> Result<()> {
    let path = super::sandboxed_agents::path().await?;
    let team = Team::start().await?;
    add_model(&team.world.db.owner, "smart", json!({})).await?;
    let files = json!({
        ".github/devart.yml": "verify:\n  tests: sh code || { cat advice; exit 1; }\n",
        ".gitignore": "lib/\n", "code": "true\n",
        "advice": call("git add -f lib && git commit -q --amend --no-edit && echo now-$(ls lib)"),
    });
    team.push("main", files).await?;
    let mut runner = team.world.command(&["--preset", preset, "--sandbox"])?;
    let _runner = runner.env("PATH", path).spawn()?;
    team.label(&call(
        "mkdir lib; touch lib/util; echo cat lib/util | tee code; git commit -qam 'fix: util'",
    ))
    .await?;
    let id = finished(&team, 1).await;
    let proposal = team.proposal(id).await?;
    let verification = &proposal["verification"];
    assert_eq!(
        verification["status"],
        "passed",
        "{:?}",
        team.world.log(id).await?
    );
    assert_eq!(verification["repairs"], 1);
    assert_eq!(verification["repaired_paths"], json!(["lib/util"]));
    assert_eq!(proposal["title"], "fix: util");
    let body = proposal["body"].as_str().unwrap_or_default();
    assert!(
        body.starts_with("The tool returned") && body.contains("now-util"),
        "{body}"
    );
    let activity =
        crate::gateway::devart(&team.world.admin, &format!("task activity {id}")).await?;
    for text in [
        ") mkdir lib;",
        " result 1 ",
        ") git add -f lib",
        " result 2 ",
        " message The tool",
    ] {
        assert!(activity.contains(text), "{text}: {activity}");
    }
    team.publish(id).await?;
    assert_eq!(verification["tree"], team.git("rev-parse BRANCH^{tree}")?);
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn codex_repairs_a_failed_verification() -> Result<()> {
    repairs_its_change("codex", call).await
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn opencode_repairs_a_failed_verification() -> Result<()> {
    let call = |script: &str| {
        format!(
            "Please:\n\ncall bash {}\n",
            json!({"command": script, "description": "Edit"})
        )
    };
    repairs_its_change("opencode", call).await
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn codex_goes_from_a_label_through_a_review() -> Result<()> {
    let codex = install("codex", CODEX).await?;
    let path = format!("{}:{}", codex.display(), std::env::var("PATH")?);
    let team = Team::start().await?;
    add_model(&team.world.db.owner, "smart", json!({})).await?;
    let mut runner = team.world.command(&[
        "--preset",
        "codex",
        "--sandbox",
        "--setup",
        "touch installed",
    ])?;
    let _runner = runner.env("PATH", path).spawn()?;
    team.label(&call(
        "sed -i s/bug/fixed/ code && git commit -qam Fix && echo now-$(cat code)",
    ))
    .await?;
    let number = publish(&team, 1).await?["pull_number"].take();
    assert!(
        team.pull_requests()[0]["body"]
            .to_string()
            .contains("now-fixed")
    );

    team.act(json!({"action": "review", "number": number, "body": call("cp code test")}))
        .await?;
    publish(&team, 2).await?;
    assert_eq!(team.git("ls-tree --name-only BRANCH")?, "code\ntest");
    assert_eq!(team.git("show BRANCH:test")?, "fixed");
    assert_eq!(team.git("rev-list --count main..BRANCH")?, "2");
    assert_eq!(team.pull_requests().len(), 1);
    let path = format!("/api/tasks/{}/issue", team.task(1).await);
    let issue = team.world.admin.get(&path).await?.expect(200);
    assert!(
        issue["cost_usd"].as_f64() > issue["turns"][0]["cost_usd"].as_f64(),
        "{issue}"
    );
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn codex_takes_the_readmes_commands_to_a_merge() -> Result<()> {
    let codex = install("codex", CODEX).await?;
    // For the README's model, Codex offers its commands only through a tool that runs JavaScript.
    let command = json!({"cmd": readme::FIX, "yield_time_ms": 30_000});
    let prompt = format!("Please:\n\ncall exec {{text(await tools.exec_command({command}))}}\n");
    readme::follow_with_codex(&codex, &prompt).await
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn claude_codes_subagents_use_the_runners_model_and_add_no_text() -> Result<()> {
    let claude = install("claude", CLAUDE).await?;
    let path = format!("{}:{}", claude.display(), std::env::var("PATH")?);
    let team = Team::start().await?;
    // A subagent's long reply lets the main agent end its turn first.
    let model = json!({"upstream": "mock:tokens=100/mock:delay=100"});
    add_model(&team.world.db.owner, "smart", model).await?;
    let agent = "---\nname: pinned\ndescription: Reads\nmodel: claude-opus-4-6\n---\nRead.\n";
    team.push("main", json!({".claude/agents/pinned.md": agent}))
        .await?;
    let mut runner = team.world.command(&["--preset", "claude", "--sandbox"])?;
    let _runner = runner.env("PATH", path).spawn()?;
    for (number, name, value) in [(1, "model", "fable"), (2, "subagent_type", "pinned")] {
        let task = json!({"description": "Read", "prompt": "SUBTASK", name: value});
        team.label(&format!("Please:\n\ncall Agent {task}\n"))
            .await?;
        let id = finished(&team, number).await;
        // The mock quotes the tool's result in each of the main agent's replies.
        let texts: Vec<String> = sqlx::query_scalar(
            "select v #>> '{}' from devart.tasks t,
                 jsonb_path_query(t.result::jsonb, 'strict $.** ? (@.type() == \"string\")') v
             where t.id = $1",
        )
        .bind(id)
        .fetch_all(&team.world.db.owner)
        .await?;
        let replies = texts
            .iter()
            .map(|it| it.matches("The tool returned").count());
        assert_eq!(replies.max(), Some(1), "{texts:?}");
        assert!(!texts.concat().contains("session_id"), "{texts:?}");
    }
    assert_eq!(models_of_subagents(&team.world).await?, ["smart", "smart"]);
    Ok(())
}
