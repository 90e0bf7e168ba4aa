//! `devart up` on a running stack restarts only the services whose settings changed.

use std::collections::BTreeMap;
use std::net::TcpListener;

use anyhow::{Context, Result};
use devart_stack::ports::Ports;
use devart_stack::supervisor::record;

use super::{Clone, text};

const TOOLS: &str = r#"{"mcpServers": {"crm": {
    "url": "http://127.0.0.1:1/mcp", "headers": {"Authorization": "Bearer ${CRM_TOKEN}"}}}}"#;

#[test]
fn new_settings_restart_only_their_services_and_a_taken_port_stops_nothing() -> Result<()> {
    // Under root, the gateway's user cannot enter this clone.
    let clone = Clone::make(0o700)?;
    clone.up("")?;
    let ports = Ports::recorded(&clone.path(".devart/ports")).context("ports")?;
    let unused = ports.of("openai-stand-in")?;
    let _taken = TcpListener::bind(("127.0.0.1", unused))?;
    assert_eq!(restarted_by(&clone, "")?, [""; 0]);

    let provider = "GATEWAY_PROVIDER_LOCAL_URL=http://127.0.0.1:1/v1";
    assert_eq!(restarted_by(&clone, provider)?, ["gateway"]);
    assert!(environment(&clone, "gateway")?.contains(provider));

    std::fs::write(clone.path("mcp.json"), TOOLS)?;
    let tools = "GATEWAY_MCP_CONFIG=mcp.json\nCRM_TOKEN=for-the-gateway";
    assert_eq!(restarted_by(&clone, tools)?, ["gateway"]);
    assert!(environment(&clone, "gateway")?.contains("CRM_TOKEN=for-the-gateway"));
    std::fs::write(clone.path("mcp.json"), TOOLS.replace("crm", "sales"))?;
    assert_eq!(restarted_by(&clone, "")?, ["gateway"]);

    let before = processes(&clone)?;
    let moved = format!("DEVART_API_PORT={unused}");
    for (setting, cause) in [
        (moved.as_str(), "is used by another program"),
        ("OPENAI_STAND_IN=yes", "is used by another program"),
        ("GATEWAY_MCP_CONFIG=missing.json", "missing.json"),
    ] {
        let up = clone.shell(&format!("{setting} devart up"))?;
        assert!(!up.status.success() && text(&up).contains(cause), "{up:?}");
    }
    clone.must("devart status && devart up")?;
    assert_eq!(processes(&clone)?, before);

    // As after `make bench`, which installs other programs beside a running stack.
    clone.must("touch .devart/bin/devart-api")?;
    assert!(restarted_by(&clone, "")?.contains(&"api".to_owned()));

    clone.must("devart down && devart up")?;
    assert!(!environment(&clone, "api")?.contains("CRM_TOKEN"));
    Ok(())
}

/// Adds lines to `.env` and runs `devart up`. Returns the parts that have a new process.
fn restarted_by(clone: &Clone, lines: &str) -> Result<Vec<String>> {
    let before = processes(clone)?;
    clone.must(&format!("echo '{lines}' >> .env && devart up"))?;
    let mut after = processes(clone)?;
    after.retain(|name, pid| before.get(name) != Some(pid));
    Ok(after.into_keys().collect())
}

fn processes(clone: &Clone) -> Result<BTreeMap<String, i32>> {
    let recorded = record::read(&clone.path(".devart/run/parts.json")).context("a record")?;
    let processes = recorded.processes().into_iter();
    Ok(processes.map(|(name, it)| (name, it.pid)).collect())
}

fn environment(clone: &Clone, part: &str) -> Result<String> {
    let pid = clone.process(part)?;
    Ok(std::fs::read_to_string(format!("/proc/{pid}/environ"))?)
}
