//! A sandbox that may reach somebody reaches them, and nobody else.

use std::net::UdpSocket;

use anyhow::{Context, Result};
use serde_json::json;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;

use super::World;
use crate::support::hosts::Hosts;

/// An address of this machine that others reach; none where there is no network.
pub fn address() -> Option<String> {
    let socket = UdpSocket::bind("0.0.0.0:0").ok()?;
    // Nothing is sent.
    socket.connect("192.0.2.1:9").ok()?;
    Some(socket.local_addr().ok()?.ip().to_string())
}

/// Answers each request with "reached".
pub async fn serve(listener: TcpListener) {
    while let Ok((mut client, _)) = listener.accept().await {
        let mut head = [0; 4096];
        let _ = client.read(&mut head).await;
        let answer = "HTTP/1.1 200 OK\r\ncontent-length: 7\r\nconnection: close\r\n\r\nreached";
        let _ = client.write_all(answer.as_bytes()).await;
    }
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn only_listed_destinations_are_reachable() -> Result<()> {
    let world = World::create().await?;
    let address = address().context("this machine has no address but loopback")?;
    let (listed, other) = (
        TcpListener::bind("0.0.0.0:0").await?,
        TcpListener::bind("0.0.0.0:0").await?,
    );
    let target = format!("{address}:{}", listed.local_addr()?.port());
    let forbidden = format!("{address}:{}", other.local_addr()?.port());
    tokio::spawn(serve(listed));
    tokio::spawn(serve(other));
    let id = world.sandbox(json!({"egress": [target]})).await?;
    let machine = &world.machine;
    for way in ["", "--proxytunnel"] {
        let reach = async |target: &str, more: &str| {
            machine
                .sh(id, &format!("curl -s {way} {more} http://{target}/; :"))
                .await
        };
        assert_eq!(reach(&target, "").await?, "reached", "{way}");
        assert_ne!(reach(&forbidden, "").await?, "reached", "{way}");
        assert_ne!(reach(&target, "--noproxy '*'").await?, "reached", "{way}");
    }
    let told = machine
        .sh(id, &format!("curl -s http://{forbidden}/"))
        .await?;
    assert_eq!(told, format!("this sandbox may not reach {forbidden}"));
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn hostname_cannot_reach_a_private_address() -> Result<()> {
    let address = address().context("this machine has no address but loopback")?;
    // At first it leads where everybody may look, and nobody answers.
    let hosts = Hosts::new("192.0.2.1 partner.example")?;
    let world = World::with_hosts(&hosts).await?;
    let listener = TcpListener::bind("0.0.0.0:0").await?;
    let port = listener.local_addr()?.port();
    tokio::spawn(serve(listener));
    let target = format!("partner.example:{port}");
    let id = world.sandbox(json!({"egress": [&target]})).await?;
    let reach = format!("curl -s http://{target}/; :");
    for (lead_to, words) in [
        (&*address, "which is not a public address"),
        ("10.9.8.7", "partner.example resolves to 10.9.8.7"),
    ] {
        hosts.change(&format!("{lead_to} partner.example"))?;
        let told = world.machine.sh(id, &reach).await?;
        assert!(told.contains(words), "{told}");
    }
    // Who lists the address, too, has seen where it leads.
    hosts.change(&format!("{address} partner.example"))?;
    let meant = json!({"egress": [&target, format!("{address}:{port}")]});
    let id = world.sandbox(meant).await?;
    assert_eq!(world.machine.sh(id, &reach).await?, "reached");
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn sandbox_reaches_its_own_server_without_the_proxy() -> Result<()> {
    let world = World::create().await?;
    let id = world.sandbox(json!({"egress": ["192.0.2.1:443"]})).await?;
    let serve = "echo served >page; python3 -m http.server 8000 &";
    world.machine.sh(id, serve).await?;
    for host in ["127.0.0.1", "localhost"] {
        let get = format!("until curl -s {host}:8000/page; do sleep 0.2; done");
        assert_eq!(world.machine.sh(id, &get).await?, "served");
    }
    Ok(())
}
