//! What people and agents do in a sandbox on a cluster: commands, files, logs.

use anyhow::Result;
use reqwest::Method;
use serde_json::json;

use super::World;
use crate::support::wait::eventually;

#[tokio::test]
#[cfg_attr(no_kubernetes, ignore = "needs kube-apiserver")]
async fn command_runs_without_privileges_or_network() -> Result<()> {
    let world = World::create().await?;
    let bridge = world.bridge().await?;
    let id = world.running(json!({})).await?;
    assert_eq!(
        bridge.sh(id, "pwd; echo $HOME; id -u").await?,
        "/work\n/work\n1000"
    );
    // Only itself.
    let networks = bridge
        .sh(id, "tail -n +3 /proc/net/dev | cut -d: -f1")
        .await?;
    assert_eq!(networks.trim(), "lo");
    for (command, exit_code, words) in [
        (vec!["no-such-program"], 127, "not found"),
        (vec!["sh", "-c", "echo oh >&2; exit 3"], 3, "oh"),
        (vec!["exit", "3"], 127, "not found"),
        (vec!["sh", "-c", "kill -TERM $$"], 143, ""),
        (vec!["touch", "/usr/bin/mine"], 1, "Read-only"),
    ] {
        let outcome = bridge.run(id, &command).await?;
        assert_eq!(outcome["exit_code"], exit_code, "{outcome}");
        let stderr = outcome["stderr"].as_str().expect("text");
        assert!(stderr.contains(words), "{outcome}");
    }
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_kubernetes, ignore = "needs kube-apiserver")]
async fn long_input_and_output_come_whole() -> Result<()> {
    let world = World::create().await?;
    let bridge = world.bridge().await?;
    let id = world.running(json!({})).await?;
    let text = "a line of it\n".repeat(20_000);
    let wish = json!({"command": ["cat"], "stdin": text, "timeout_seconds": 60});
    let path = format!("/sandboxes/{id}/exec");
    let outcome = bridge.api.post(&path, wish).await?.expect(200);
    assert_eq!(outcome["exit_code"], 0);
    assert!(outcome["stdout"] == json!(text), "something was lost");
    let wish = json!({"command": ["head", "-n1"], "stdin": text, "timeout_seconds": 60});
    let outcome = bridge.api.post(&path, wish).await?.expect(200);
    assert_eq!(outcome["exit_code"], 0, "{outcome}");
    assert_eq!(outcome["stdout"], "a line of it\n");
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_kubernetes, ignore = "needs kube-apiserver")]
async fn timed_out_command_is_killed_with_its_children() -> Result<()> {
    let world = World::create().await?;
    let bridge = world.bridge().await?;
    let id = world.running(json!({})).await?;
    let script = "sleep 4321 & setsid sleep 4321 & env -i sleep 4321 & wait";
    let wish = json!({"command": ["sh", "-c", script], "stdin": null, "timeout_seconds": 1});
    let path = format!("/sandboxes/{id}/exec");
    let outcome = bridge.api.post(&path, wish).await?.expect(200);
    assert_eq!(outcome["exit_code"], json!(null));
    eventually("nothing of it runs", async || {
        let count = "cat /proc/[0-9]*/cmdline | tr '\\0' ' ' | grep -c 'sleep 432[1]' || true";
        (bridge.sh(id, count).await.ok()? == "0").then_some(())
    })
    .await;
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_kubernetes, ignore = "needs kube-apiserver")]
async fn command_returns_despite_a_background_process() -> Result<()> {
    let world = World::create().await?;
    let bridge = world.bridge().await?;
    let id = world.running(json!({})).await?;
    assert_eq!(bridge.sh(id, "sleep 8765 & echo begun").await?, "begun");
    let count = "cat /proc/[0-9]*/cmdline | tr '\\0' ' ' | grep -o 'sleep 876[5]' | wc -l";
    assert_eq!(bridge.sh(id, count).await?, "1");
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_kubernetes, ignore = "needs kube-apiserver")]
async fn a_background_server_can_log_its_requests() -> Result<()> {
    let world = World::create().await?;
    let bridge = world.bridge().await?;
    let id = world.running(json!({})).await?;
    let serve = "echo served >page; python3 -m http.server 8000 &";
    bridge.sh(id, serve).await?;
    for host in ["127.0.0.1", "localhost"] {
        let get = format!("until curl -fs {host}:8000/page; do sleep 0.2; done");
        assert_eq!(bridge.sh(id, &get).await?, "served");
    }
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_kubernetes, ignore = "needs kube-apiserver")]
async fn files_are_uploaded_and_downloaded() -> Result<()> {
    let world = World::create().await?;
    let bridge = world.bridge().await?;
    let id = world.running(json!({})).await?;
    bridge
        .sh(id, "mkdir -p /work/a && echo one >/work/a/b")
        .await?;
    let from = format!("/sandboxes/{id}/files?path=/work/a");
    let request = bridge.api.request(Method::GET, &from);
    let archive = request.send().await?.error_for_status()?.bytes().await?;
    let to = format!("/sandboxes/{id}/files?path=/work/copy");
    let request = bridge.api.request(Method::PUT, &to);
    request.body(archive).send().await?.error_for_status()?;
    assert_eq!(bridge.sh(id, "cat /work/copy/a/b").await?, "one");
    let missing = format!("/sandboxes/{id}/files?path=/work/nothing");
    assert_eq!(bridge.api.get(&missing).await?.problem(404), "not_found");
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_kubernetes, ignore = "needs kube-apiserver")]
async fn the_log_has_what_was_run_and_is_followed_to_the_end() -> Result<()> {
    let world = World::create().await?;
    let bridge = world.bridge().await?;
    let id = world.running(json!({})).await?;
    bridge.run(id, &["echo", "one"]).await?;
    let path = format!("/sandboxes/{id}/logs?follow=true");
    // It has begun when its head is there.
    let following = bridge.api.request(Method::GET, &path).send().await?;
    bridge.run(id, &["echo", "two"]).await?;
    world.terminate(id).await?;
    let log = following.text().await?;
    assert!(
        log.starts_with("$ echo one\none\n$ echo two\ntwo\n"),
        "{log}"
    );
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_kubernetes, ignore = "needs kube-apiserver")]
async fn only_listed_hosts_resolve() -> Result<()> {
    let world = World::create().await?;
    let name = format!("api-{}", world.namespace);
    let service = json!({
        "metadata": {"name": name},
        "spec": {"selector": {"app": "api"}, "ports": [{"port": 80, "targetPort": 8080}]},
    });
    let services: kube::Api<k8s_openapi::api::core::v1::Service> =
        kube::Api::namespaced(world.client.clone(), super::HOME);
    let service = services
        .create(&Default::default(), &serde_json::from_value(service)?)
        .await?;
    let address = service
        .spec
        .and_then(|it| it.cluster_ip)
        .expect("an address");
    let bridge = world.bridge().await?;
    let host = format!("{name}.devart.svc");
    let id = world
        .running(json!({"egress": [format!("{host}:80")]}))
        .await?;
    let found = bridge
        .sh(id, &format!("getent hosts {host} | cut -d' ' -f1"))
        .await?;
    assert_eq!(found, address);
    let other = bridge.run(id, &["getent", "hosts", "example.org"]).await?;
    assert_ne!(other["exit_code"], 0);
    let refused = world
        .request(json!({"egress": [format!("{host}:81")]}))
        .await?;
    let row = world.becomes(refused, "FAILED").await;
    assert!(
        row["phase_reason"]
            .as_str()
            .is_some_and(|it| it.contains("no port 81")),
        "{row}"
    );
    Ok(())
}
