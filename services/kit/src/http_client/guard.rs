//! Restricts the addresses that a supplied URL may reach. The guard is the HTTP client's resolver,
//! so a connection is made only to an address that was checked, even if a name's records change.

use std::error::Error;
use std::net::{IpAddr, SocketAddr};

use anyhow::Context;
use reqwest::Url;
use reqwest::dns::{Addrs, Name, Resolve, Resolving};

use super::proxy::address;
use crate::config::comma_separated;
use crate::sandbox::Network;

/// The error for a blocked address. It omits the address, which would reveal internal DNS records.
#[derive(Debug, thiserror::Error)]
#[error("The address is private or local. An operator can allow it in {0}_ALLOWED_NETWORKS.")]
pub struct Refused(pub &'static str);

#[derive(Clone)]
pub struct Guard {
    /// The prefix of the environment variables that configure this guard.
    pub prefix: &'static str,
    internet: Vec<Network>,
    allowed: Vec<Network>,
}

impl Guard {
    /// Creates a guard. `allowed` is a comma-separated list of networks or addresses.
    pub fn new(prefix: &'static str, allowed: &str) -> anyhow::Result<Self> {
        Ok(Self {
            prefix,
            internet: networks(prefix, "0.0.0.0/0, ::/0")?,
            allowed: networks(prefix, allowed)?,
        })
    }

    /// Checks a URL whose host is an IP address, because the client skips the resolver for those.
    pub fn check_literal(&self, url: &Url) -> Result<(), Refused> {
        match url.host_str().and_then(address) {
            Some(address) if !self.permits(address) => Err(Refused(self.prefix)),
            _ => Ok(()),
        }
    }

    pub fn permits(&self, address: IpAddr) -> bool {
        let address = address.to_canonical();
        self.allowed.iter().any(|it| it.contains(address))
            || self.internet.iter().any(|it| it.means(address))
    }

    async fn lookup(self, name: String) -> Result<Addrs, Box<dyn Error + Send + Sync>> {
        let found = tokio::net::lookup_host((name, 0)).await?;
        let permitted: Vec<SocketAddr> = found.filter(|it| self.permits(it.ip())).collect();
        if permitted.is_empty() {
            return Err(Refused(self.prefix).into());
        }
        let addresses: Addrs = Box::new(permitted.into_iter());
        Ok(addresses)
    }
}

impl Resolve for Guard {
    fn resolve(&self, name: Name) -> Resolving {
        Box::pin(self.clone().lookup(name.as_str().to_owned()))
    }
}

fn networks(prefix: &str, list: &str) -> anyhow::Result<Vec<Network>> {
    let read = |text: String| {
        let address = text.parse::<IpAddr>().ok().map(Network::from);
        address.or(Network::read(&text)).with_context(|| {
            format!(
                "{prefix}_ALLOWED_NETWORKS has \"{text}\", which is not a network like 10.1.0.0/16"
            )
        })
    };
    comma_separated(list).into_iter().map(read).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Classifies only: nothing connects.
    fn permits(allowed: &str, address: &str) -> bool {
        let guard = Guard::new("WEBHOOK", allowed).expect("networks");
        guard.permits(address.parse().expect("an address"))
    }

    #[test]
    fn only_public_and_listed_addresses_are_permitted() {
        for address in [
            "10.2.0.1",
            "169.254.1.1",
            "fe80::1",
            "fd00::1",
            "64:ff9b::10.2.0.1",
        ] {
            assert!(!permits("10.1.0.0/16", address), "{address}");
        }
        for address in ["10.1.0.1", "::ffff:10.1.0.1", "203.0.113.1", "2001:db8::1"] {
            assert!(permits("10.1.0.0/16", address), "{address}");
        }
    }
}
