//! The health of a deployment's database and services.

use std::net::{Ipv4Addr, SocketAddr};

use anyhow::{Context, Result};
use devart_common::env_dir;
use devart_operator::target::Target;
use tokio::net::TcpStream;

use crate::bridges::BRIDGES;
use crate::files::Files;
use crate::probe::{self, PartHealth};
use crate::variable;
use crate::{gateway, realtime};

/// Checks the database, the API and gateway that the environment names, and the services that the
/// environment files place on this machine. Of these services, only the API is required.
pub async fn all(target: &Target) -> Result<Vec<PartHealth>> {
    // This error names the server, and the cause if it refuses the login.
    target.connect().await?;
    let mut outcomes = vec![
        ("postgres", probe::postgres(&target.url).await),
        ("migrations", probe::migrations(&target.url).await),
    ];
    let api = variable("DEVART_API_URL").or_else(|| variable("API_URL"));
    let mut services = vec![
        ("api", "API_BIND", api),
        (gateway::PART, gateway::BIND, variable(gateway::URL)),
        (realtime::PART, realtime::BIND, None),
    ];
    services.extend(BRIDGES.iter().map(|it| (it.name, "BRIDGE_BIND", None)));
    let files = Files(env_dir::path());
    for (service, bind, url) in services {
        let outcome = match url {
            Some(url) => Some(probe::ready(url.trim_end_matches('/')).await),
            None => on_this_machine(&files, service, bind).await.transpose(),
        };
        let name = match service {
            "kubernetes" => crate::sandboxes::PART,
            service => service,
        };
        outcomes.extend(outcome.map(|outcome| (name, outcome)));
    }
    let parts = outcomes.into_iter();
    Ok(parts
        .map(|(name, outcome)| PartHealth { name, outcome })
        .collect())
}

/// Returns `None` for an optional service that is not running, or whose file this user cannot read.
async fn on_this_machine(files: &Files, service: &str, bind: &str) -> Result<Option<String>> {
    let values = files.read(service).unwrap_or_default();
    let Some(address) = values.get(bind) else {
        if service == "api" {
            warn!("The API was not checked: set API_URL to its address.");
        }
        return Ok(None);
    };
    let what = || format!("{bind} in {}", files.path(service).display());
    let mut address: SocketAddr = address.parse().with_context(what)?;
    if address.ip().is_unspecified() {
        address.set_ip(Ipv4Addr::LOCALHOST.into());
    }
    if service != "api" && TcpStream::connect(address).await.is_err() {
        return Ok(None);
    }
    let url = match values.get("API_PUBLIC_URL") {
        // The certificate is for the public name.
        Some(url) if values.contains_key("API_TLS_CERT") => url.clone(),
        _ => format!("http://{address}"),
    };
    probe::ready(&url).await.map(Some)
}
