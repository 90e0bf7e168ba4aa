//! A forward proxy on loopback that requires a password. It resolves no names: each request goes to
//! the test's own server on the requested port.

use std::sync::{Arc, Mutex};

use anyhow::{Context, Result};
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use reqwest::Url;
use tokio::io::{AsyncReadExt, AsyncWriteExt, copy_bidirectional};
use tokio::net::{TcpListener, TcpStream};
use tokio_util::task::AbortOnDropHandle;

/// The part of the password that needs no encoding.
pub const PASSWORD: &str = "of-the-proxy";

type Hosts = Arc<Mutex<Vec<String>>>;

pub struct Proxy {
    /// With the password.
    pub url: String,
    hosts: Hosts,
    _task: AbortOnDropHandle<()>,
}

impl Proxy {
    /// It refuses all ports but those of these URLs.
    pub async fn start(servers: &[&str]) -> Result<Self> {
        let ports: Vec<u16> = servers.iter().map(|it| super::address(it).port()).collect();
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let url = format!("http://me:p%40ss-{PASSWORD}@{}", listener.local_addr()?);
        let hosts = Hosts::default();
        let shared = Arc::clone(&hosts);
        let _task = AbortOnDropHandle::new(tokio::spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                tokio::spawn(forward(client, ports.clone(), Arc::clone(&shared)));
            }
        }));
        Ok(Self { url, hosts, _task })
    }

    /// Whether any client has asked for this host.
    pub fn saw(&self, host: &str) -> bool {
        let hosts = self.hosts.lock().expect("no panic");
        hosts.iter().any(|it| it == host)
    }
}

async fn forward(mut client: TcpStream, ports: Vec<u16>, hosts: Hosts) -> Result<()> {
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        head.push(char::from(client.read_u8().await?));
    }
    let target = head.split(' ').nth(1).context("a target")?;
    let url = Url::parse(&format!("http://{}", target.trim_start_matches("http://")))?;
    let host = url.host_str().context("a host")?.to_owned();
    hosts.lock().expect("no panic").push(host);
    if !head.contains(&BASE64_STANDARD.encode(format!("me:p@ss-{PASSWORD}"))) {
        return Ok(client.write_all(b"HTTP/1.1 407 Log in\r\n\r\n").await?);
    }
    let Some(port) = url.port().filter(|it| ports.contains(it)) else {
        return Ok(client.write_all(b"HTTP/1.1 403 Forbidden\r\n\r\n").await?);
    };
    let mut server = TcpStream::connect(("127.0.0.1", port)).await?;
    match head.starts_with("CONNECT ") {
        true => client.write_all(b"HTTP/1.1 200 OK\r\n\r\n").await?,
        false => server.write_all(head.as_bytes()).await?,
    }
    copy_bidirectional(&mut client, &mut server).await?;
    Ok(())
}
