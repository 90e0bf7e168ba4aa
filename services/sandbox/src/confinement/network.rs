//! A confined command's connections. A service on this machine's loopback interface gets the same
//! port in the sandbox, and everything else goes through the proxy.

use std::io;
use std::os::fd::OwnedFd;

use anyhow::{Result, ensure};
use devart_kit::sandbox::Egress;
use tokio::task::JoinSet;

use super::Confinement;
use crate::discovery::Discovery;
use crate::proxy::{self, LOOPBACK, Refused};
use crate::wire::PROXY;

pub struct Network {
    services: Vec<(String, u16)>,
    /// The services on the loopback interface.
    forwarded: Vec<(String, u16)>,
    egress: Egress,
    discovery: Option<Discovery>,
}

impl Network {
    pub fn new(sandbox: &Confinement) -> Result<Self> {
        let mut forwarded = sandbox.services.clone();
        forwarded.retain(|(host, _)| LOOPBACK.contains(&host.as_str()));
        forwarded.dedup_by_key(|it| address(it));
        for (host, port) in &forwarded {
            ensure!(
                *port >= 1024,
                "a sandbox cannot reach {host}:{port}; use a port from 1024, or this machine's name"
            );
        }
        Ok(Self {
            services: sandbox.services.clone(),
            forwarded,
            egress: sandbox.egress.clone(),
            discovery: sandbox.discovery.clone(),
        })
    }

    /// The addresses to listen on in the sandbox. The proxy's is the last.
    pub fn addresses(&self) -> impl Iterator<Item = String> {
        self.forwarded.iter().map(address).chain([PROXY.to_owned()])
    }

    /// Serves the listeners of those addresses, until the result is dropped.
    pub fn serve(self, mut listeners: Vec<OwnedFd>, refused: Refused) -> io::Result<JoinSet<()>> {
        let mut serving = JoinSet::new();
        if let Some(listener) = listeners.pop() {
            let listener = proxy::adopt(listener)?;
            serving.spawn(proxy::serve(
                listener,
                self.egress,
                self.discovery,
                self.services,
                refused,
            ));
        }
        for (listener, service) in listeners.into_iter().zip(self.forwarded) {
            serving.spawn(proxy::forward(proxy::adopt(listener)?, service));
        }
        Ok(serving)
    }
}

fn address((host, port): &(String, u16)) -> String {
    match host.as_str() {
        "::1" => format!("[::1]:{port}"),
        _ => format!("127.0.0.1:{port}"),
    }
}
