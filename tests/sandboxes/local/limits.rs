//! What a program in a sandbox may use; and what it does to others when it wants more.

use anyhow::Result;
use serde_json::json;

use super::World;
use super::processes::processes;
use crate::support::wait::eventually;

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn fork_bomb_is_contained_and_ends() -> Result<()> {
    let world = World::create().await?;
    let (bad, good) = (
        world.sandbox(json!({})).await?,
        world.sandbox(json!({})).await?,
    );
    // Each is called with this word, and stays when it cannot fork: shells end then, and may all have
    // ended before anybody has counted them.
    let script = "defined(fork()) or sleep(1) while 1";
    let wish = json!({
        "command": ["perl", "-e", script, "bomb"], "stdin": null, "timeout_seconds": 60,
    });
    let (api, path) = (world.machine.api.clone(), format!("/sandboxes/{bad}/exec"));
    let bomb = tokio::spawn(async move { api.post(&path, wish).await });
    eventually("there are many", async || {
        assert!(!bomb.is_finished(), "it was not run for long enough");
        (processes("bomb") > 100).then_some(())
    })
    .await;
    assert!(processes("bomb") <= 512);
    assert_eq!(world.machine.sh(good, "echo unharmed").await?, "unharmed");
    sqlx::query("select devart.terminate_sandbox($1)")
        .bind(bad)
        .execute(&world.db.owner)
        .await?;
    world.becomes(bad, "TERMINATED").await;
    assert_eq!(processes("bomb"), 0);
    assert_eq!(world.machine.sh(good, "echo unharmed").await?, "unharmed");
    let _ = bomb.await?;
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn memory_is_limited_per_process_and_in_total() -> Result<()> {
    let world = World::create().await?;
    let id = world.sandbox(json!({})).await?;
    let one = ["python3", "-c", "bytearray(300 << 20)"];
    assert_ne!(world.machine.run(id, &one).await?["exit_code"], 0);
    // Each has less than there is, and all of them more; who is ended cannot say how it went.
    let hold = "import time; held = b'x' * (100 << 20); time.sleep(600)";
    let all = format!(
        "for it in 1 2 3 4; do
             (python3 -c \"{hold}\" || touch ended) > /dev/null 2>&1 &
         done
         until [ -e ended ]; do sleep 0.1; done"
    );
    world.machine.sh(id, &all).await?;
    assert_eq!(world.machine.sh(id, "echo goes on").await?, "goes on");
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn disk_limit_is_enforced() -> Result<()> {
    let world = World::create().await?;
    let id = world.sandbox(json!({})).await?;
    for place in ["/work", "/tmp", "/dev/shm"] {
        let fill = format!("head -c 100M /dev/zero > {place}/big");
        let outcome = world.machine.run(id, &["sh", "-c", &fill]).await?;
        let refusal = outcome["stderr"].as_str().expect("text");
        assert!(refusal.contains("No space left"), "{place}: {outcome}");
        world.machine.sh(id, &format!("rm {place}/big")).await?;
    }
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn output_and_time_limits_are_enforced() -> Result<()> {
    let world = World::create().await?;
    let id = world.sandbox(json!({})).await?;
    let long = ["sh", "-c", "yes | head -c 2000000"];
    let outcome = world.machine.run(id, &long).await?;
    assert_eq!(
        (&outcome["exit_code"], &outcome["is_truncated"]),
        (&json!(0), &json!(true))
    );
    assert_eq!(outcome["stdout"].as_str().expect("text").len(), 1024 * 1024);
    let wish = json!({"command": ["yes", "endless"], "stdin": null, "timeout_seconds": 1});
    let answer = world
        .machine
        .api
        .post(&format!("/sandboxes/{id}/exec"), wish)
        .await?;
    let outcome = answer.expect(200);
    assert!(outcome["exit_code"].is_null(), "{}", outcome["exit_code"]);
    eventually("the command has ended", async || {
        (processes("endless") == 0).then_some(())
    })
    .await;
    Ok(())
}
