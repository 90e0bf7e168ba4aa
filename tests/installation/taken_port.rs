//! Another program can take a service's port while it restarts. The stack must say so.

use std::io::{Read, Write};
use std::net::TcpListener;

use anyhow::{Context, Result};
use devart_stack::ports::{self, Ports};

use super::{Clone, text};
use crate::support::wait::eventually;

#[tokio::test]
async fn another_server_on_the_port_of_the_api_is_not_reported_as_ready() -> Result<()> {
    let clone = Clone::make(0o755)?;
    clone.up("")?;
    let ports = Ports::recorded(&clone.path(".devart/ports")).context("ports")?;

    // While the supervisor is suspended, it cannot restart the API.
    let api = clone.process("api")?;
    let supervisor = clone.must(&format!("awk '/^PPid/ {{ printf $2 }}' /proc/{api}/status"))?;
    clone.must(&format!("kill -STOP {supervisor} && kill -KILL {api}"))?;
    let listener = eventually("the API's port is free", async || {
        TcpListener::bind(("127.0.0.1", ports.api)).ok()
    })
    .await;
    clone.must(&format!("kill -CONT {supervisor}"))?;
    std::thread::spawn(move || respond_ready(&listener));

    let cause = format!("port {} for the API is used by another program", ports.api);
    for command in ["devart status", "devart up"] {
        let output = clone.shell(command)?;
        let said = text(&output);
        assert!(!output.status.success(), "{command}: {said}");
        assert!(said.contains(&cause), "{command}: {said}");
        let is_ready = format!("ready at http://127.0.0.1:{}", ports.api);
        assert!(!said.contains(&is_ready), "{command}: {said}");
    }
    let moved = format!("DEVART_API_PORT={} devart up", ports::any_free()?);
    clone.must(&format!("{moved} && devart status"))?;
    Ok(())
}

fn respond_ready(listener: &TcpListener) {
    for mut client in listener.incoming().flatten() {
        let _ = client.read(&mut [0; 4096]);
        let _ = client.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n");
    }
}
