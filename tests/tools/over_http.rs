//! Tool servers over HTTP that redirect, restart and hang.

use std::process::Stdio;

use tokio::net::TcpStream;
use tokio::process::{Child, Command};

use super::*;
use devart_stack::ports;

async fn start() -> Result<(World, Child)> {
    let (mut world, port) = (World::start().await?, ports::any_free()?);
    let server = Command::new("/usr/bin/python3")
        .arg(concat!(env!("CARGO_MANIFEST_DIR"), "/tools/http_server.py"))
        .args([world.folder.path(""), port.to_string()])
        .stderr(Stdio::null())
        .kill_on_drop(true)
        .spawn()?;
    eventually("the server listens", async || {
        TcpStream::connect(("127.0.0.1", port)).await.ok()
    })
    .await;
    let at = |path: &str| {
        let headers = json!({"Authorization": "Bearer ${env:MAIL_TOKEN}"});
        json!({"url": format!("http://127.0.0.1:{port}/{path}"), "headers": headers})
    };
    let servers = json!({
        "team/x": at("mcp"), "moved": at("moved"), "loop": at("loop"), "away": at("away"),
    });
    world
        .folder
        .write("mcp.json", format!("// Ours\n{{\"servers\": {servers},}}"))?;
    world.gateway = world
        .replica(&[("GATEWAY_MCP_TIMEOUT_SECONDS", "120")])
        .await?;
    world.sql(ALLOW_ALL).await?;
    Ok((world, server))
}

#[tokio::test]
async fn instructions_and_cancellations_pass_but_only_through_safe_redirects() -> Result<()> {
    let (world, _server) = start().await?;
    let (_, client) = world.task().await?;
    let info = json!({"name": "test", "version": "1"});
    let hello = json!({"protocolVersion": "2025-11-25", "capabilities": {}, "clientInfo": info});
    let welcome = rpc(&client, "team-x", "initialize", hello)
        .await?
        .expect(200);
    assert_eq!(welcome["result"]["instructions"], "You are [redacted].");
    for (tool, cause) in [
        ("moved/send", "301"),
        ("loop/send", "too often"),
        ("away/send", "another origin"),
    ] {
        fails(call(&client, tool, json!({"n": 1})).await?, cause);
    }

    // A call that is rate-limited has not run, so the next one needs no user.
    let limited = call(&client, "team-x/send", json!({"limited": true})).await?;
    assert!(limited.contains("did not run"), "{limited}");
    fails(limited, "429");

    let held = world.held_call(&client, "team-x/send").await?;
    world
        .sql("select devart.cancel_task(id) from devart.tasks")
        .await?;
    fails(held.await??, "the task was stopped");
    let told = eventually("the server is told", async || {
        world.received().get(1).cloned()
    })
    .await;
    assert_eq!(told, json!(["cancelled", world.received()[0][1]]));
    Ok(())
}

#[tokio::test]
async fn after_a_restart_only_a_call_that_did_not_run_is_sent_again() -> Result<()> {
    let (world, _server) = start().await?;
    let (_, client) = world.task().await?;
    for style in ["no id", "null id", "same id", "400", "404"] {
        ran(call(&client, "team-x/send", json!({"restart": style})).await?);
    }
    for (arguments, cause) in [
        (json!({"fail": true}), "Error: Bad Request"),
        (
            json!({"crash": true}),
            "Out of memory. The tool may have run",
        ),
        (
            json!({"cut": true, "restart": "400"}),
            "the connection. The tool may have run",
        ),
        (
            json!({"cut": true, "restart": "404"}),
            "during the call. The tool may have run",
        ),
    ] {
        // In one task, a call after a failed one needs a user's decision.
        let (_, client) = world.task().await?;
        fails(call(&client, "team-x/send", arguments).await?, cause);
    }
    assert_eq!(world.received().len(), 9);
    Ok(())
}
