//! Unmodified coding agents, through the runner's presets, the gateway and MCP.

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::process::Stdio;

use anyhow::{Context, Result, ensure};
use devart_common::layout::cache_dir;
use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;
use rust_decimal::Decimal;
use serde_json::json;
use tokio::process::Command;
use tokio::sync::Mutex;

use crate::runner::World;
use crate::support::gateway::add_model;
use crate::support::queue;
use crate::support::wait::eventually;

pub const CLAUDE: &str = "@anthropic-ai/claude-code@2.1.358";
pub const CODEX: &str = "@openai/codex@0.177.3";
pub const GEMINI: &str = "@google/gemini-cli@0.72.0";
pub const OPENCODE: &str = "opencode-ai@1.19.5";
const OPENCODE_2: &str = "@opencode/cli@2.2.5";

/// Installs an npm package the first time, and returns the folder of its programs.
pub async fn install(preset: &str, package: &str) -> Result<PathBuf> {
    static INSTALLING: Mutex<()> = Mutex::const_new(());
    let _alone = INSTALLING.lock().await;
    let folder = cache_dir()?
        .join("coding-agents")
        .join(package.replace('/', "-"));
    let programs = folder.join("node_modules/.bin");
    if !programs.join(preset).exists() {
        let mut npm = Command::new("npm");
        let output = npm
            .args(["install", package, "--prefix"])
            .arg(&folder)
            .output()
            .await?;
        ensure!(
            output.status.success(),
            "{}",
            String::from_utf8_lossy(&output.stderr)
        );
    }
    Ok(programs)
}

/// With no budget the task waits. After approval the program calls an MCP tool and finishes.
async fn finishes_after_approval(preset: &str, package: &str) -> Result<()> {
    let programs = install(preset, package).await?;
    let world = World::start().await?;
    let model = json!({"upstream": "mock:tool=get_budget", "budget_usd": 0});
    add_model(&world.db.owner, "smart", model).await?;
    let path = format!("{}:{}", programs.display(), std::env::var("PATH")?);
    let mut command = world.command(&["--capability", "coding", "--preset", preset])?;
    let _runner = command.env("PATH", path).spawn()?;
    let id = world
        .create(json!({"title": "How much of your budget is left?"}))
        .await?;

    world.reaches(id, "AWAITING_APPROVAL").await;
    world.prints(&format!("task {id}: ended")).await;
    assert_eq!(world.provider.served().calls, 0);
    let task = eventually("the task is done", async || {
        world.approve().await.ok()?;
        let task = queue::task(&world.db.owner, id).await.ok()?;
        (task.status == "DONE").then_some(task)
    })
    .await;
    assert_eq!(
        world.provider.served().calls,
        2,
        "a call was paid for twice"
    );
    assert_eq!(task.retry_count, 0);
    let result = task.result.context("a result")?.to_string();
    assert!(result.contains("mock"), "{result}");

    let (cost, conversation): (Decimal, String) = sqlx::query_as(
        "select sum(c.cost_usd), (array_agg(b.request::text order by c.id desc))[1]
         from devart.model_calls c, devart.model_call_bodies(c.id) b
         where c.task_id = $1 and c.outcome = 'succeeded'",
    )
    .bind(id)
    .fetch_one(&world.db.owner)
    .await?;
    assert!(cost > Decimal::ZERO);
    assert!(conversation.contains("How much of your budget is left?"));
    // Only the tool's result has this field.
    assert!(
        conversation.contains("spent_usd"),
        "{:?}",
        world.log(id).await?
    );
    Ok(())
}

/// The task waits for a tool's approval, and then for budget. One session spans the three attempts.
async fn continues_its_session(preset: &str, package: &str) -> Result<()> {
    let programs = install(preset, package).await?;
    let world = World::with_mail().await?;
    add_model(
        &world.db.owner,
        "smart",
        json!({"upstream": "mock:tool=send"}),
    )
    .await?;
    let hold = world.folder.write("hold", "")?;
    let path = format!("{}:{}", programs.display(), std::env::var("PATH")?);
    let mut command = world.command(&["--preset", preset, "--resume", "--tools", "mail"])?;
    let _runner = command.env("PATH", path).spawn()?;
    let id = world.create(json!({"title": "Send the email"})).await?;

    world.reaches(id, "AWAITING_APPROVAL").await;
    assert_eq!(world.emails_sent(), 0);
    assert_eq!(world.approve().await?, 1);
    eventually("the tool runs", async || {
        (world.emails_sent() == 1).then_some(())
    })
    .await;
    let exhausted = json!({"upstream": "mock:tokens=3", "budget_usd": 0});
    add_model(&world.db.owner, "smart", exhausted).await?;
    std::fs::remove_file(hold)?;
    world.reaches(id, "AWAITING_APPROVAL").await;
    assert_eq!(world.provider.served().calls, 2);
    assert_eq!(world.approve().await?, 1);

    let task = world.reaches(id, "DONE").await;
    assert_eq!(
        (task.attempt, task.retry_count, world.emails_sent()),
        (3, 0, 1)
    );
    let requests: Vec<String> = sqlx::query_scalar(
        "select b.request::text from devart.model_calls c, devart.model_call_bodies(c.id) b
         where c.task_id = $1 and c.attempt = 3",
    )
    .bind(id)
    .fetch_all(&world.db.owner)
    .await?;
    assert_eq!(requests.len(), 1, "a call was repeated");
    assert!(
        requests[0].contains("receipt-"),
        "the session lost the tool's result"
    );
    Ok(())
}

#[tokio::test]
async fn codex_continues_its_session_after_approvals() -> Result<()> {
    continues_its_session("codex", CODEX).await
}

#[tokio::test]
async fn opencode_continues_its_session_after_approvals() -> Result<()> {
    continues_its_session("opencode", OPENCODE).await
}

#[tokio::test]
async fn gemini_cli_continues_its_session_after_approvals() -> Result<()> {
    continues_its_session("gemini", GEMINI).await
}

#[tokio::test]
async fn gemini_cli_waits_for_budget_and_then_calls_a_tool() -> Result<()> {
    finishes_after_approval("gemini", GEMINI).await
}

#[tokio::test]
async fn gemini_cli_sends_one_email_although_it_is_killed() -> Result<()> {
    let programs = install("gemini", GEMINI).await?;
    let world = World::with_mail().await?;
    let model = json!({"upstream": "mock:tool=send"});
    add_model(&world.db.owner, "smart", model).await?;
    let hold = world.folder.write("hold", "")?;
    // The shell becomes the program, whose process group the runner has created.
    let pid_file = world.folder.path("pid");
    let wrapper = format!(
        "#!/bin/sh\necho $$ >{pid_file}\nexec {}/gemini \"$@\"\n",
        programs.display()
    );
    let wrapper = world.folder.write("gemini", wrapper)?;
    std::fs::set_permissions(wrapper, Permissions::from_mode(0o755))?;
    let path = format!("{}:{}", world.folder.path(""), std::env::var("PATH")?);
    let mut command = world.command(&["--preset", "gemini", "--tools", "mail"])?;
    let _runner = command.env("PATH", path).spawn()?;
    let id = world.create(json!({"title": "Send the email"})).await?;

    world.reaches(id, "AWAITING_APPROVAL").await;
    assert_eq!(world.approve().await?, 1);
    eventually("the tool runs", async || {
        (world.emails_sent() == 1).then_some(())
    })
    .await;
    let group = Pid::from_raw(std::fs::read_to_string(pid_file)?.trim().parse()?);
    killpg(group, Signal::SIGKILL)?;
    std::fs::remove_file(hold)?;

    let task = world.reaches(id, "DONE").await;
    assert_eq!(
        (task.attempt, task.retry_count, world.emails_sent()),
        (3, 0, 1)
    );
    assert_eq!(world.approve().await?, 0);
    Ok(())
}

#[tokio::test]
async fn codex_waits_for_budget_and_then_calls_a_tool() -> Result<()> {
    finishes_after_approval("codex", CODEX).await
}

#[tokio::test]
async fn opencode_waits_for_budget_and_then_calls_a_tool() -> Result<()> {
    finishes_after_approval("opencode", OPENCODE).await
}

#[tokio::test]
async fn opencode_2_resumes_after_a_wait_for_budget_and_is_refused_tool_servers() -> Result<()> {
    let programs = install("opencode", OPENCODE_2).await?;
    let world = World::with_mail().await?;
    let model = json!({"upstream": "mock:tool=none", "budget_usd": 0});
    add_model(&world.db.owner, "smart", model).await?;
    let path = format!("{}:{}", programs.display(), std::env::var("PATH")?);
    let mut command = world.command(&["--preset", "opencode", "--tools", "mail"])?;
    let refused = command.env("PATH", &path).stderr(Stdio::piped()).output();
    let error = String::from_utf8(refused.await?.stderr)?;
    assert!(error.contains("previous major version"), "{error}");

    let mut command = world.command(&["--preset", "opencode", "--resume"])?;
    let _runner = command.env("PATH", path).spawn()?;
    let id = world.create(json!({"title": "Say hello"})).await?;
    world.reaches(id, "AWAITING_APPROVAL").await;
    world.prints(&format!("task {id}: ended")).await;
    assert_eq!(world.approve().await?, 1);
    assert_eq!(world.reaches(id, "DONE").await.retry_count, 0);
    assert_eq!(world.provider.served().calls, 1);
    Ok(())
}

#[tokio::test]
async fn each_version_of_opencode_calls_the_model_with_its_own_tasks_key() -> Result<()> {
    for package in [OPENCODE, OPENCODE_2] {
        let programs = install("opencode", package).await?;
        let world = World::start().await?;
        let model = json!({"upstream": "mock:tool=none"});
        add_model(&world.db.owner, "smart", model).await?;
        let path = format!("{}:{}", programs.display(), std::env::var("PATH")?);
        let mut command = world.command(&["--preset", "opencode", "--concurrency", "2"])?;
        let _runner = command.env("PATH", path).spawn()?;
        let mut ids = Vec::new();
        for title in ["apples", "pears", "plums"] {
            ids.push(
                world
                    .create(json!({"title": title, "max_retries": 0}))
                    .await?,
            );
        }
        for id in ids {
            world.reaches(id, "DONE").await;
            let calls =
                sqlx::query_scalar("select count(*) from devart.model_calls where task_id = $1");
            let calls: i64 = calls.bind(id).fetch_one(&world.db.owner).await?;
            assert_eq!(calls, 1, "{package}");
        }
    }
    Ok(())
}

#[tokio::test]
async fn opencode_continues_after_a_denied_read_and_fails_at_the_token_limit() -> Result<()> {
    let programs = install("opencode", OPENCODE).await?;
    let world = World::start().await?;
    add_model(&world.db.owner, "smart", json!({})).await?;
    let path = format!("{}:{}", programs.display(), std::env::var("PATH")?);
    let mut command = world.command(&["--preset", "opencode"])?;
    let _runner = command.env("PATH", path).spawn()?;
    let outside = json!({"filePath": world.folder.write("outside.txt", "text")?});
    let task = json!({"title": "Read", "description": format!("call read {outside}")});
    let id = world.create(task).await?;
    let result = json!(world.reaches(id, "DONE").await.result).to_string();
    assert!(result.contains("rejected permission"), "{result}");

    let short = json!({"upstream": "mock:tokens=50", "max_output_tokens": 20});
    add_model(&world.db.owner, "smart", short).await?;
    let id = world
        .create(json!({"title": "Write", "max_retries": 0}))
        .await?;
    let error = world
        .reaches(id, "FAILED")
        .await
        .last_error
        .context("an error")?;
    assert!(error.contains("token limit"), "{error}");
    Ok(())
}

#[tokio::test]
async fn gemini_cli_fails_when_it_stops_a_loop() -> Result<()> {
    let programs = install("gemini", GEMINI).await?;
    let world = World::start().await?;
    add_model(&world.db.owner, "smart", json!({})).await?;
    let path = format!("{}:{}", programs.display(), std::env::var("PATH")?);
    let mut command = world.command(&["--preset", "gemini"])?;
    let _runner = command.env("PATH", path).spawn()?;
    let calls = "call read_file {\"file_path\": \"a\"}\n".repeat(30);
    let task = json!({"title": "Read", "description": calls, "max_retries": 0});
    let id = world.create(task).await?;
    let error = world
        .reaches(id, "FAILED")
        .await
        .last_error
        .context("an error")?;
    assert!(error.starts_with("the command exited"), "{error}");
    Ok(())
}

#[tokio::test]
async fn codex_has_its_patch_tool_only_with_a_name_that_it_knows() -> Result<()> {
    let programs = install("codex", CODEX).await?;
    let path = format!("{}:{}", programs.display(), std::env::var("PATH")?);
    for (model, expected) in [("gpt-5.5", true), ("smart", false)] {
        let world = World::start().await?;
        add_model(&world.db.owner, model, json!({"upstream": "mock:tokens=3"})).await?;
        let mut command = world.command(&["--preset", "codex", "--model", model])?;
        let _runner = command.env("PATH", &path).spawn()?;
        let id = world.create(json!({"title": "Fix the typo"})).await?;
        world.reaches(id, "DONE").await;
        let has_tool: bool = sqlx::query_scalar(
            "select bool_or(b.request::jsonb @> $1)
             from devart.model_calls c, devart.model_call_bodies(c.id) b",
        )
        .bind(json!({"tools": [{"name": "apply_patch"}]}))
        .fetch_one(&world.db.owner)
        .await?;
        assert_eq!(has_tool, expected, "{model}");
    }
    Ok(())
}

/// The model that each subagent with the prompt `SUBTASK` has asked for, and those of refused calls.
pub async fn models_of_subagents(world: &World) -> sqlx::Result<Vec<String>> {
    sqlx::query_scalar(
        "select coalesce(c.model_asked, c.error)
         from devart.model_calls c left join devart.model_call_bodies(c.id) b on true
         where c.outcome = 'refused' or b.request::text like '%SUBTASK%'
             and b.request::text !~ 'call (Agent|invoke_agent) |\"(assistant|model)\" *[,}]'",
    )
    .fetch_all(&world.db.owner)
    .await
}

#[tokio::test]
async fn gemini_clis_subagents_and_web_search_use_the_runners_model() -> Result<()> {
    let programs = install("gemini", GEMINI).await?;
    let world = World::start().await?;
    add_model(&world.db.owner, "smart", json!({})).await?;
    let path = format!("{}:{}", programs.display(), std::env::var("PATH")?);
    let mut command = world.command(&["--preset", "gemini"])?;
    let _runner = command.env("PATH", path).spawn()?;
    let calls = ["codebase_investigator", "cli_help", "generalist"].map(|name| {
        format!(
            "call invoke_agent {}\n",
            json!({"agent_name": name, "prompt": "SUBTASK"})
        )
    });
    let calls = calls.concat() + "call google_web_search {\"query\": \"SUBTASK\"}\n";
    let id = world
        .create(json!({"title": "Ask", "description": calls, "max_retries": 0}))
        .await?;
    world.reaches(id, "DONE").await;
    assert_eq!(models_of_subagents(&world).await?, ["smart"; 4]);
    Ok(())
}

#[tokio::test]
async fn the_guides_image_has_a_node_that_every_preset_accepts() -> Result<()> {
    let number = |text: &str| -> Option<u32> { text.split(['.', '-']).next()?.parse().ok() };
    let guide = include_str!("../../docs/operations/runners.md");
    let (_, tag) = guide
        .split_once("COPY --from=node:")
        .context("no Node.js")?;
    let major = number(tag).context("no version")?;
    for package in [CLAUDE, CODEX, GEMINI, OPENCODE] {
        let mut npm = Command::new("npm");
        let output = npm.args(["view", package, "engines.node"]).output().await?;
        ensure!(
            output.status.success(),
            "{}",
            String::from_utf8_lossy(&output.stderr)
        );
        let range = String::from_utf8(output.stdout)?;
        let least = range.trim().strip_prefix(">=").and_then(number);
        let is_accepted = range.trim().is_empty() || least.is_some_and(|it| it <= major);
        assert!(is_accepted, "{package} needs {range}");
    }
    Ok(())
}
