//! A sandbox's egress allowlist.
//!
//! Users allow a host by name, but its owner can change the DNS records at any time. So a name is
//! resolved on each use and grants access only to public addresses. A private address near the
//! runner is reachable only if it is listed by address.

use std::net::IpAddr;

use tokio::net::lookup_host;

use super::network::{is_own, is_private, plain};
use super::{Network, RunnerError};

/// An entry of the allowlist.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Target {
    /// A name in lower case, and a port.
    Name(String, u16),
    Address(IpAddr, u16),
    Network(Network),
}

/// The allowlist.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Egress(Vec<Target>);

impl Egress {
    /// Parses the list as stored in the database.
    ///
    /// # Errors
    /// When an entry is neither `host:port` nor a network.
    pub fn read(listed: &[String]) -> Result<Self, RunnerError> {
        let targets = listed.iter().map(|it| {
            let words = || RunnerError::Refused(format!("{it} is neither host:port nor a network"));
            target(it).ok_or_else(words)
        });
        targets.collect::<Result<_, _>>().map(Self)
    }

    /// The entries of the list.
    pub fn targets(&self) -> &[Target] {
        &self.0
    }

    /// Whether a name is listed with this port.
    pub fn has_name(&self, name: &str, port: u16) -> bool {
        let is_it = |it: &Target| matches!(it, Target::Name(own, at) if own == name && *at == port);
        self.0.iter().any(is_it)
    }

    /// Whether an address is listed, directly or through a network. `is_inner` identifies addresses
    /// of the machine or cluster that runs the sandboxes. A listed network does not cover those.
    pub fn has_address(
        &self,
        address: IpAddr,
        port: u16,
        is_inner: impl Fn(IpAddr) -> bool,
    ) -> bool {
        let has_it = |it: &Target| match it {
            Target::Name(..) => false,
            Target::Address(own, at) => (*own, *at) == (address, port),
            Target::Network(network) => network.means(address) && !is_inner(address),
        };
        !is_own(address) && self.0.iter().any(has_it)
    }

    /// Resolves a name to its permitted addresses. Call this only for listed names, because a DNS
    /// query for any other name could leak data.
    ///
    /// # Errors
    /// When the lookup fails, or no address is permitted.
    pub async fn look_up(
        &self,
        name: &str,
        port: u16,
        is_inner: impl Fn(IpAddr) -> bool,
    ) -> Result<Vec<IpAddr>, RunnerError> {
        let found = lookup_host((name, port)).await.map_err(|error| {
            RunnerError::Later(format!(
                "the address of {name} cannot be looked up: {error}"
            ))
        })?;
        let found: Vec<IpAddr> = found.map(|it| it.ip()).collect();
        self.sift(name, port, found, is_inner)
    }

    /// Keeps the addresses of a name that the sandbox may reach.
    fn sift(
        &self,
        name: &str,
        port: u16,
        found: Vec<IpAddr>,
        is_inner: impl Fn(IpAddr) -> bool,
    ) -> Result<Vec<IpAddr>, RunnerError> {
        // The name's owner can also choose an IPv6 form of an IPv4 address.
        let is_inner = |it| is_inner(it) || is_inner(plain(it));
        let found = found.into_iter().map(|it| it.to_canonical());
        let (open, closed): (Vec<_>, Vec<_>) = found.partition(|it| {
            let is_internet = !is_own(*it) && !is_private(*it) && !is_inner(*it);
            is_internet || self.has_address(*it, port, is_inner)
        });
        match closed.first() {
            _ if !open.is_empty() => Ok(open),
            None => Err(RunnerError::Later(format!("{name} has no address"))),
            Some(address) => Err(RunnerError::Refused(format!(
                "{name} resolves to {address}, which is not a public address; to allow it, add \
                 that address to egress too"
            ))),
        }
    }
}

fn target(listed: &str) -> Option<Target> {
    if listed.contains('/') {
        return Network::read(listed).map(Target::Network);
    }
    let (host, port) = listed.rsplit_once(':')?;
    let port = port.parse().ok()?;
    match host.trim_matches(['[', ']']).parse() {
        Ok(address) => Some(Target::Address(address, port)),
        Err(_) if host.is_empty() => None,
        Err(_) => Some(Target::Name(host.to_lowercase(), port)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn egress(listed: &[&str]) -> Egress {
        let listed: Vec<String> = listed.iter().map(|it| (*it).to_owned()).collect();
        Egress::read(&listed).expect("readable")
    }

    fn address(text: &str) -> IpAddr {
        text.parse().expect("an address")
    }

    /// Where the name `partner.example` leads when it has these addresses.
    fn led(listed: &[&str], found: &[&str]) -> Result<Vec<IpAddr>, RunnerError> {
        let found = found.iter().map(|it| address(it)).collect();
        // A node of a cluster whose addresses everybody could have.
        let is_inner = |it| it == address("203.0.113.50");
        egress(listed).sift("partner.example", 443, found, is_inner)
    }

    #[test]
    fn egress_list_is_parsed_and_invalid_entries_are_refused() {
        let listed = egress(&["PyPI.org:443", "[2001:DB8:0::1]:80", "10.0.0.0/8"]);
        assert!(listed.has_name("pypi.org", 443) && !listed.has_name("pypi.org", 80));
        let reaches = |text, port| listed.has_address(address(text), port, |_| false);
        assert!(reaches("2001:db8::1", 80) && !reaches("2001:db8::1", 81));
        assert!(reaches("10.1.2.3", 5432) && !reaches("11.1.2.3", 5432));
        for wrong in ["pypi.org", "pypi.org:x", ":80", "10.0.0.0/33", ""] {
            let read = Egress::read(&[wrong.to_owned()]);
            assert!(matches!(read, Err(RunnerError::Refused(_))), "{wrong}");
        }
    }

    #[test]
    fn listed_hostname_allows_only_public_addresses() {
        let listed = ["partner.example:443"];
        let public = [address("140.82.121.4")];
        for found in ["140.82.121.4", "::ffff:140.82.121.4"] {
            assert_eq!(led(&listed, &[found]), Ok(public.into()));
        }
        for found in [
            "127.0.0.1",
            "169.254.169.254",
            "10.96.0.1",
            "172.17.0.2",
            "192.168.1.1",
            "100.64.0.7",
            "240.0.0.9",
            "fd00::1",
            "::ffff:10.0.0.1",
            "64:ff9b::a00:1",
            "203.0.113.50",
            "::ffff:203.0.113.50",
            "64:ff9b::cb00:7132",
        ] {
            let refused = led(&listed, &[found]);
            assert!(matches!(refused, Err(RunnerError::Refused(_))), "{found}");
            // One of several is left out.
            assert_eq!(led(&listed, &[found, "140.82.121.4"]), Ok(public.into()));
        }
    }

    #[test]
    fn hostname_may_resolve_to_a_listed_private_address() {
        let found = ["10.1.2.3"];
        let private = Ok(vec![address("10.1.2.3")]);
        for other in ["10.1.2.3:443", "10.1.0.0/16"] {
            assert_eq!(led(&["partner.example:443", other], &found), private);
        }
        for other in ["10.1.2.3:80", "10.2.0.0/16", "0.0.0.0/0"] {
            let refused = led(&["partner.example:443", other], &found);
            assert!(matches!(refused, Err(RunnerError::Refused(_))), "{other}");
        }
        // A machine's own never is.
        let own = led(
            &["partner.example:443", "169.0.0.0/8"],
            &["169.254.169.254"],
        );
        assert!(matches!(own, Err(RunnerError::Refused(_))));
    }

    #[tokio::test]
    async fn hostname_of_the_local_machine_is_blocked() {
        let listed = egress(&["localhost:80"]);
        let refused = listed.look_up("localhost", 80, |_| false).await;
        assert!(
            matches!(refused, Err(RunnerError::Refused(_))),
            "{refused:?}"
        );
    }
}
