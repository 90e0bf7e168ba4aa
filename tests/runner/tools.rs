//! `--tools` gives a command the gateway's tool servers.

use anyhow::{Context, Result};
use serde_json::json;

use super::{PRELUDE, World};

/// Like a framework, it goes on after a tool error and exits with 0.
const SENDS: &str = r#"
call = {"jsonrpc": "2.0", "id": 1, "method": "tools/call",
        "params": {"name": "send", "arguments": {}}}
print(post(json.loads(os.environ["DEVART_TOOLS"])["mail"], call))
if task["attempt"] == 2:
    os.kill(os.getpid(), 9)
"#;

#[tokio::test]
async fn a_tool_waits_for_approval_and_runs_once_despite_a_crash() -> Result<()> {
    let world = World::with_mail().await?;
    let script = format!("{PRELUDE}{SENDS}");
    let _runner = world
        .command(&["--tools", "mail", "--", "python3", "-c", &script])?
        .spawn()?;
    let id = world.create(json!({"title": "t"})).await?;
    world.reaches(id, "AWAITING_APPROVAL").await;
    world.prints(&format!("task {id}: ended")).await;
    assert_eq!(world.emails_sent(), 0);
    assert_eq!(world.approve().await?, 1);
    let task = world.reaches(id, "DONE").await;
    assert_eq!(
        (task.attempt, task.retry_count, world.emails_sent()),
        (3, 0, 1)
    );
    let result = task.result.context("a result")?.to_string();
    assert!(result.contains("receipt-"), "{result}");
    Ok(())
}

#[tokio::test]
async fn a_server_that_the_command_cannot_use_stops_the_runner() -> Result<()> {
    let world = World::with_mail().await?;
    for (arguments, cause) in [
        ("--tools mail,mial -- true", "no tool server mial"),
        ("--tools mail/send -- true", "not a server name"),
        (
            "--tools mail --preset aider",
            "does not support tool servers",
        ),
    ] {
        let arguments: Vec<_> = arguments.split(' ').collect();
        let output = world.command(&arguments)?.output().await?;
        let said = String::from_utf8_lossy(&output.stderr);
        assert!(!output.status.success() && said.contains(cause), "{said}");
    }
    Ok(())
}
