//! What a command is given, and what becomes of its output.

use anyhow::{Context, Result};
use serde_json::{Value, json};

use super::{World, terminate};
use crate::support::gateway::add_model;
use crate::support::queue;

#[tokio::test]
async fn a_command_gets_its_task_as_data_and_no_key() -> Result<()> {
    let world = World::start().await?;
    let script = r#"
import json, os, sys
print("working", os.environ["DEVART_TASK_TOKEN"], os.environ["NPM_TOKEN"], file=sys.stderr)
task = json.load(open(os.environ["DEVART_TASK_FILE"]))
print(json.dumps({"stdin": sys.stdin.read(), "task": task, "env": dict(os.environ),
                  "cwd": os.getcwd(), "files": os.listdir()}))
"#;
    world.folder.write("agent.py", script)?;
    let title = "$(touch x); `id` 'Gebühr'";
    let task = json!({"title": title, "description": "More", "payload": {"n": 1}});
    let id = world.create(task).await?;
    let mut runner = world
        .command(&[
            "--env",
            "WANTED",
            "--env",
            "NPM_TOKEN",
            "--",
            "python3",
            "agent.py",
        ])?
        .envs([
            ("WANTED", "yes"),
            ("NPM_TOKEN", "npm_secret_value"),
            ("OPENAI_API_KEY", "secret"),
            ("DATABASE_URL", "secret"),
        ])
        .envs([
            ("ANTHROPIC_API_KEY", "secret"),
            ("GATEWAY_PROVIDER_X_KEY", "secret"),
        ])
        .spawn()?;

    let result = world.reaches(id, "DONE").await.result.context("a result")?;
    let text = result.as_str().context("a string")?;
    assert!(
        !text.contains("secret") && !text.contains(&world.agent.key),
        "{text}"
    );
    let seen: Value = text.parse()?;
    assert_eq!(seen["stdin"], format!("{title}\n\nMore\n"));
    assert_eq!(seen["task"]["payload"], json!({"n": 1}));
    assert_eq!(seen["files"], json!([]));
    assert_eq!(seen["env"]["WANTED"], "yes");
    assert_eq!(seen["env"]["ANTHROPIC_AUTH_TOKEN"], "[token]");
    assert!(
        world
            .log(id)
            .await?
            .contains(&"working [token] [token]".to_owned())
    );

    terminate(&runner)?;
    assert!(runner.wait().await?.success());
    assert!(!std::fs::exists(seen["cwd"].as_str().context("a path")?)?);
    Ok(())
}

#[tokio::test]
async fn a_failing_or_noisy_command_harms_only_its_task() -> Result<()> {
    let world = World::start().await?;
    let script = r#"read text; case $text in
        fail) echo 'no such file' >&2; exit 3;;
        noisy) printf '\0\377'; seq 100000;;
        detach) sleep 120 & echo left;;
    esac"#;
    let _runner = world.run(&["--concurrency", "3"], script)?;
    let failing = world
        .create(json!({"title": "fail", "max_retries": 0}))
        .await?;
    let noisy = world.create(json!({"title": "noisy"})).await?;
    let detaching = world.create(json!({"title": "detach"})).await?;

    let error = world.reaches(failing, "FAILED").await.last_error;
    assert_eq!(
        error.as_deref(),
        Some("the command failed (exit status: 3)\nno such file")
    );
    assert_eq!(
        world.reaches(detaching, "DONE").await.result,
        Some(json!("left"))
    );
    let result = world
        .reaches(noisy, "DONE")
        .await
        .result
        .context("a result")?;
    let text = result.as_str().context("a string")?;
    assert!(text.starts_with("[earlier output was cut]\n") && text.ends_with("\n100000"));
    assert_eq!(world.log(noisy).await?[..2], ["␀�1", "2"]);
    let output = world
        .admin
        .get(&format!("/api/tasks/{noisy}/output"))
        .await?;
    let file = &output.expect(200)["files"][0];
    assert_eq!(file["name"], "devart-stdout.txt");
    let path = format!(
        "/api/tasks/{noisy}/files/{}",
        file["id"].as_str().context("an id")?
    );
    assert_eq!(world.admin.get(&path).await?.text.lines().count(), 100_000);
    Ok(())
}

#[tokio::test]
async fn untrusted_tasks_are_left_to_others_unless_they_are_allowed() -> Result<()> {
    let world = World::start().await?;
    let untrusted = "insert into devart.tasks (title, required_capabilities, trust)
                     values ('t', '{coding}', 'external') returning id";
    let id = sqlx::query_scalar(untrusted)
        .fetch_one(&world.db.owner)
        .await?;
    let mut runner = world.run(&[], "echo first")?;
    world.prints("left to other agents").await;
    terminate(&runner)?;
    runner.wait().await?;
    assert_eq!(queue::task(&world.db.owner, id).await?.retry_count, 0);

    let _runner = world.run(&["--allow-untrusted"], "echo second")?;
    assert_eq!(
        world.reaches(id, "DONE").await.result,
        Some(json!("second"))
    );
    Ok(())
}

#[tokio::test]
async fn a_task_that_requires_nothing_is_left_to_others_unless_it_is_allowed() -> Result<()> {
    let world = World::start().await?;
    let refund = world.create(json!({"title": "Refund"})).await?;
    let flags = ["--no-sandbox", "--capability=coding", "--", "cat"];
    let mut runner = world.command_with_only(&flags)?.spawn()?;
    for _ in 0..2 {
        let task = json!({"title": "Code", "required_capabilities": ["coding"]});
        world.reaches(world.create(task).await?, "DONE").await;
    }
    assert_eq!(queue::task(&world.db.owner, refund).await?.attempt, 0);
    let why = sqlx::query_scalar("select devart.why($1) ->> 'why'").bind(refund);
    let why: String = why.fetch_one(&world.db.owner).await?;
    assert!(why.contains("--general-tasks"), "{why}");
    terminate(&runner)?;
    runner.wait().await?;

    let flags = [&["--general-tasks"], &flags[..]].concat();
    let _runner = world.command_with_only(&flags)?.spawn()?;
    world.reaches(refund, "DONE").await;
    Ok(())
}

#[tokio::test]
async fn mistakes_are_named_before_any_task_is_claimed() -> Result<()> {
    let world = World::start().await?;
    let id = world.create(json!({"title": "t"})).await?;
    add_model(&world.db.owner, "smart", json!({})).await?;
    world.folder.write("script", "echo hi")?;
    world
        .folder
        .write("own.toml", r#"command = ["echo", "${DEVART_MODEL}"]"#)?;
    for (arguments, cause) in [
        (
            "--preset codx",
            "none of aider, claude, codex, gemini, opencode",
        ),
        ("-- no-such-program", "not on PATH"),
        ("-- ./script", "chmod +x"),
        ("--env OPENAI_API_KEY=k -- true", "gets a token"),
        ("--env NPM_TOKEN=short -- true", "--plain-env NPM_TOKEN"),
        (
            "--capability other -- true",
            "does not have the capability other",
        ),
        (
            "--preset own.toml --model fast",
            "no model fast; it has smart",
        ),
    ] {
        let arguments: Vec<_> = arguments.split(' ').collect();
        let output = world.command(&arguments)?.output().await?;
        let said = String::from_utf8_lossy(&output.stderr);
        assert!(!output.status.success() && said.contains(cause), "{said}");
    }
    assert_eq!(queue::task(&world.db.owner, id).await?.attempt, 0);

    let _runner = world
        .command(&["--preset", "own.toml", "--", "more"])?
        .spawn()?;
    assert_eq!(
        world.reaches(id, "DONE").await.result,
        Some(json!("smart more"))
    );
    Ok(())
}

#[tokio::test]
async fn without_a_key_it_registers_one_agent_and_stays_that_agent() -> Result<()> {
    let world = World::start().await?;
    world.db.person("admin").await?;
    for _ in 0..2 {
        let task = json!({"title": "t", "required_capabilities": ["summarize"]});
        let id = world.create(task).await?;
        let mut runner = world
            .command(&["--capability", "summarize", "--", "cat"])?
            .env_remove("DEVART_API_KEY")
            .env("DATABASE_URL", world.db.url())
            .env("SUPABASE_JWT_SECRET", crate::support::caller::JWT_SECRET)
            .spawn()?;
        world.reaches(id, "DONE").await;
        terminate(&runner)?;
        runner.wait().await?;
    }
    let registered = "select count(*) from devart.agents where name like 'cat-%'";
    let count: i64 = sqlx::query_scalar(registered)
        .fetch_one(&world.db.owner)
        .await?;
    assert_eq!(count, 1);

    let revoke = "update devart_private.agent_api_keys set revoked_at = now()";
    sqlx::query(revoke).execute(&world.db.owner).await?;
    let refused = world
        .command(&["--capability", "summarize", "--", "cat"])?
        .env_remove("DEVART_API_KEY")
        .env("DATABASE_URL", world.db.url())
        .env("SUPABASE_JWT_SECRET", crate::support::caller::JWT_SECRET)
        .output()
        .await?;
    assert!(String::from_utf8(refused.stderr)?.contains("delete that file"));
    Ok(())
}

#[tokio::test]
async fn the_cli_in_a_command_acts_as_the_task() -> Result<()> {
    let world = World::start().await?;
    let devart = crate::support::program::path("devart")?
        .display()
        .to_string();
    let _runner = world.run(&[], &format!("'{devart}' stop Anything"))?;
    let id = world
        .create(json!({"title": "t", "max_retries": 0}))
        .await?;
    let error = world
        .reaches(id, "FAILED")
        .await
        .last_error
        .context("an error")?;
    assert!(
        error.contains("permission denied") && error.contains("DEVART_TASK_TOKEN"),
        "{error}"
    );
    Ok(())
}
