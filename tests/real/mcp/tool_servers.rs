//! The reference MCP servers through the gateway, with the official clients of both protocol
//! generations.

use std::process::Command;

use anyhow::{Result, ensure};
use devart_common::layout::cache_dir;
use serde_json::{Value, json};

use super::script;
use crate::support::queue::Claim;
use crate::tools::World;

async fn with_real_servers() -> Result<World> {
    ensure!(script("install")?.status().await?.success());
    let mut world = World::start().await?;
    let (cache, folder) = (cache_dir()?.join("mcp"), world.folder.path(""));
    ensure!(
        Command::new("git")
            .args(["init", "-q", &folder])
            .status()?
            .success()
    );
    let npm = |name: &str, argument: &str| {
        let program = cache.join(format!("npm/node_modules/.bin/mcp-server-{name}"));
        json!({"command": cache.join("node/bin/node"), "args": [program, argument]})
    };
    let servers = json!({"mcpServers": {
        "git": {"command": cache.join("venv/bin/mcp-server-git")},
        "files": npm("filesystem", &folder),
        "everything": npm("everything", "stdio"),
    }});
    world.folder.write("mcp.json", servers.to_string())?;
    world.gateway = world.replica(&[("PATH", "/usr/bin:/bin")]).await?;
    Ok(world)
}

async fn waits_for_approval_and_is_replayed(client: &str) -> Result<()> {
    let world = with_real_servers().await?;
    for mode in ["auto", "legacy"] {
        let (from, to) = (
            world.folder.write("draft", "text")?,
            world.folder.path(mode),
        );
        let calls = json!([
            ["git", "git_status", {"repo_path": world.folder.path("")}],
            ["everything", "get-sum", {"a": 1.5, "b": 2}],
            ["everything", "get-structured-content", {"location": "Chicago"}],
            ["everything", "get-annotated-message", {"messageType": "success", "includeImage": true}],
            ["files", "read_text_file", {"path": from}],
            ["files", "move_file", {"source": from, "destination": to}],
        ]);
        let attempt = async |claim: &Claim| {
            let output = script(client)?
                .envs([("GATEWAY_URL", &*world.gateway.url), ("MODE", mode)])
                .envs([
                    ("KEY", world.token(claim).await?),
                    ("CALLS", calls.to_string()),
                ])
                .output()
                .await?;
            ensure!(
                output.status.success(),
                "{}",
                String::from_utf8_lossy(&output.stderr)
            );
            Ok(serde_json::from_slice::<Vec<Value>>(&output.stdout)?)
        };
        // The client has exited before the approval is given.
        let first = attempt(&world.task().await?.0).await?;
        assert!(
            first[5].to_string().contains("waiting for approval"),
            "{first:?}"
        );
        assert!(!std::fs::exists(&to)?);
        let (claim, _) = world.after("approve").await?;
        let second = attempt(&claim).await?;
        assert!(second.iter().all(|it| it["isError"] != true), "{second:?}");
        assert!(first[..5] == second[..5] && std::fs::exists(&to)?);
        assert_eq!(attempt(&world.after_crash(&claim).await?.0).await?, second);
    }
    Ok(())
}

#[tokio::test]
async fn the_python_client_uses_real_servers() -> Result<()> {
    waits_for_approval_and_is_replayed("python-tools").await
}

#[tokio::test]
async fn the_npm_client_uses_real_servers() -> Result<()> {
    waits_for_approval_and_is_replayed("npm-tools").await
}
