//! Crashes, and the causes of failures.

use anyhow::{Context, Result};
use serde_json::json;

use super::{PRELUDE, World};
use crate::support::gateway::add_model;

#[tokio::test]
async fn a_killed_command_pays_once_even_behind_a_shell() -> Result<()> {
    let world = World::start().await?;
    add_model(&world.db.owner, "smart", json!({})).await?;
    let script =
        format!("{PRELUDE}chat('smart')\nif task['attempt'] == 1: os.kill(os.getpid(), 9)");
    let script = world.folder.write("agent.py", script)?;
    let wrapper = format!("read how; $how python3 {script}; exit $?");
    let _runner = world.run(&["--concurrency", "2"], &wrapper)?;
    let direct = world.create(json!({"title": "exec"})).await?;
    let wrapped = world.create(json!({"title": "command"})).await?;
    for id in [direct, wrapped] {
        let task = world.reaches(id, "DONE").await;
        assert_eq!((task.attempt, task.retry_count), (2, 0));
        let log = world.log(id).await?.join("\n");
        assert!(log.contains("the command crashed (SIGKILL)"), "{log}");
    }
    assert_eq!(world.provider.served().calls, 2);
    Ok(())
}

#[tokio::test]
async fn a_command_that_always_crashes_fails_with_its_signal() -> Result<()> {
    let world = World::start().await?;
    let _runner = world.run(&[], "echo loading; kill -KILL $$")?;
    let id = world
        .create(json!({"title": "t", "max_retries": 1}))
        .await?;
    let task = world.reaches(id, "FAILED").await;
    assert_eq!(task.attempt, 2);
    assert_eq!(
        task.last_error.as_deref(),
        Some("the command crashed (SIGKILL)\nloading")
    );
    Ok(())
}

#[tokio::test]
async fn standard_output_fits_into_a_result_and_explains_a_failure() -> Result<()> {
    let world = World::start().await?;
    let script = r#"read text; case $text in
        dots) printf '\033[32m.\033[0m%.0s' $(seq 15000); echo passed;;
        fail) echo 'no such table'; echo deprecated >&2; exit 1;;
    esac"#;
    let _runner = world.run(&[], script)?;
    let dots = world.create(json!({"title": "dots"})).await?;
    let failing = world
        .create(json!({"title": "fail", "max_retries": 0}))
        .await?;
    let result = world
        .reaches(dots, "DONE")
        .await
        .result
        .context("a result")?;
    let text = result.as_str().context("a string")?;
    assert!(text.starts_with("[earlier output was cut]\n") && text.ends_with("passed"));
    assert_eq!(
        world.reaches(failing, "FAILED").await.last_error.as_deref(),
        Some("the command failed (exit status: 1)\nno such table\ndeprecated")
    );
    Ok(())
}

#[tokio::test]
async fn a_model_that_the_gateway_or_the_provider_does_not_know_is_not_retried() -> Result<()> {
    let world = World::start().await?;
    add_model(
        &world.db.owner,
        "retired",
        json!({"upstream": "mock:status=404"}),
    )
    .await?;
    let script = format!("{PRELUDE}chat(task['title'])");
    let _runner = world.command(&["--", "python3", "-c", &script])?.spawn()?;
    for model in ["retired", "smrat"] {
        let id = world.create(json!({"title": model})).await?;
        let task = world.reaches(id, "FAILED").await;
        assert_eq!(task.attempt, 1, "{model}");
        let error = task.last_error.context("an error")?;
        assert!(error.contains("its last model call failed"), "{error}");
    }
    Ok(())
}

#[tokio::test]
async fn a_command_that_exits_after_a_429_uses_no_retry() -> Result<()> {
    let world = World::start().await?;
    add_model(&world.db.owner, "smart", json!({})).await?;
    let limit = json!({"scope": "project", "requests_per_minute": 1});
    world
        .admin
        .put("/api/rate-limits", limit)
        .await?
        .expect(204);
    let script = format!("{PRELUDE}while True: chat('smart')");
    let _runner = world.command(&["--", "python3", "-c", &script])?.spawn()?;
    let id = world
        .create(json!({"title": "t", "max_retries": 0}))
        .await?;
    let task = world.reaches(id, "SCHEDULED").await;
    assert_eq!(task.retry_count, 0);
    assert!(
        task.last_error
            .is_some_and(|it| it.starts_with("Rate-limited"))
    );
    Ok(())
}

#[tokio::test]
async fn a_preset_fails_unfinished_work_despite_an_exit_status_of_0() -> Result<()> {
    let world = World::start().await?;
    add_model(&world.db.owner, "smart", json!({})).await?;
    let preset = format!(
        r#"command = ["python3", "-c", '''{PRELUDE}
def ask(**more):
    body = dict(model="smart", stream=True, messages=[dict(role="user", content="Hi")], **more)
    post(os.environ["OPENAI_BASE_URL"] + "/chat/completions", body)
tools = [dict(type="function", function=dict(name="edit"))]
exec(task["title"])''']
[unfinished]
finish_reasons = ["length", "tool_calls"]
empty = true
stderr = ["[ERROR]"]"#
    );
    let preset = world.folder.write("preset.toml", preset)?;
    let _runner = world.command(&["--preset", &preset])?.spawn()?;
    for (code, error) in [
        ("ask(max_tokens=1); print('Half')", Some("token limit")),
        ("ask(max_tokens=1); ask(); print('All')", None),
        ("ask(tools=tools); print('Half')", Some("calling tools")),
        ("ask(tools=tools); ask()", None),
        ("ask()", Some("printed no result")),
        ("os.write(2, b'[ERROR] a')", Some("reporting an error")),
        ("print('[ERROR] is in the log')", None),
    ] {
        let task = json!({"title": code, "max_retries": 0});
        let id = world.create(task).await?;
        let status = error.map_or("DONE", |_| "FAILED");
        let found = world
            .reaches(id, status)
            .await
            .last_error
            .unwrap_or_default();
        assert!(found.contains(error.unwrap_or_default()), "{code}: {found}");
    }
    // After the crash, the response is replayed.
    let code = "ask(max_tokens=1); print(task['attempt'] > 1 or os.kill(os.getpid(), 9))";
    let id = world.create(json!({"title": code})).await?;
    world
        .prints(&format!("task {id}: failed: the model's last response"))
        .await;
    Ok(())
}
