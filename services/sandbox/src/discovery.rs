//! Lets a sandbox reach every public host, and records the hosts that its egress list lacks.

use std::collections::BTreeSet;
use std::net::{IpAddr, SocketAddr};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use devart_kit::sandbox::{Egress, RunnerError};

use crate::egress::is_here;

const LONGEST_NAME: usize = 253;

/// The record that the proxies of several sandboxes share.
#[derive(Clone, Default)]
pub struct Discovery(Arc<Mutex<Discovered>>);

/// The requests for destinations that are not listed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Discovered {
    /// The entries that the egress list needs to allow them.
    pub allowed: BTreeSet<String>,
    /// Names without a public address, each with the reason.
    pub refused: BTreeSet<String>,
}

impl Discovery {
    /// The record so far.
    pub fn discovered(&self) -> Discovered {
        self.record().clone()
    }

    fn record(&self) -> MutexGuard<'_, Discovered> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Treats an unlisted host as a listed name, so it has only its public addresses and those that
    /// `egress` lists. Returns none for an address that must be listed itself.
    pub(crate) async fn addresses(
        &self,
        egress: &Egress,
        host: &str,
        port: u16,
    ) -> Result<Vec<SocketAddr>, RunnerError> {
        let host = host.trim_end_matches('.').to_lowercase();
        let address = host.parse::<IpAddr>().ok();
        let entry = match address {
            Some(address) => SocketAddr::new(address, port).to_string(),
            None if is_name(&host) => format!("{host}:{port}"),
            None => return Err(RunnerError::Refused("the host's name is invalid".into())),
        };
        match egress.look_up(&host, port, is_here).await {
            Ok(found) => {
                self.record().allowed.insert(entry);
                let found = found.into_iter();
                Ok(found.map(|it| SocketAddr::new(it, port)).collect())
            }
            Err(RunnerError::Refused(_)) if address.is_some() => Ok(Vec::new()),
            Err(RunnerError::Refused(reason)) => {
                self.record().refused.insert(format!("{entry}: {reason}"));
                Err(RunnerError::Refused(reason))
            }
            Err(error) => Err(error),
        }
    }
}

/// The sandbox chooses the text, and a user pastes it into a shell.
fn is_name(host: &str) -> bool {
    let is_plain = |it: char| it.is_ascii_alphanumeric() || matches!(it, '.' | '-' | '_');
    host.len() <= LONGEST_NAME && !host.starts_with('-') && host.chars().all(is_plain)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether each host would be reached, and the record. No connection is made.
    async fn discover(listed: &[&str], hosts: &[&str]) -> (Vec<bool>, Discovered) {
        let listed = Vec::from_iter(listed.iter().map(|it| (*it).to_owned()));
        let egress = Egress::read(&listed).expect("readable");
        let (discovery, mut reached) = (Discovery::default(), Vec::new());
        for host in hosts {
            let found = discovery.addresses(&egress, host, 443).await;
            reached.push(found.is_ok_and(|it| !it.is_empty()));
        }
        (reached, discovery.discovered())
    }

    #[tokio::test]
    async fn public_addresses_are_allowed_and_recorded_as_valid_entries() {
        let (reached, record) = discover(&[], &["192.0.2.7", "2001:DB8:0::1", "192.0.2.7"]).await;
        assert_eq!(reached, [true; 3]);
        let entries = Vec::from_iter(record.allowed);
        assert_eq!(entries, ["192.0.2.7:443", "[2001:db8::1]:443"]);
        assert!(Egress::read(&entries).is_ok());
    }

    #[tokio::test]
    async fn private_loopback_and_link_local_addresses_are_refused_in_every_form() {
        let hosts = [
            "10.0.0.1",
            "172.16.0.1",
            "192.168.1.1",
            "100.64.0.1",
            "fd00::1",
            "::ffff:10.0.0.1",
            "64:ff9b::a00:1",
            "127.0.0.1",
            "0.0.0.0",
            "::1",
            "169.254.0.9",
            "fe80::1",
            // The resolver reads these as addresses.
            "127.1",
            "0x7f000001",
            "167772161",
            "localhost",
            "LOCALHOST.",
        ];
        let (reached, record) = discover(&[], &hosts).await;
        assert_eq!(reached, hosts.map(|_| false));
        assert_eq!(record.allowed, BTreeSet::new());
        let reason = "localhost:443: localhost resolves to ";
        assert!(record.refused.iter().any(|it| it.starts_with(reason)));
    }

    #[tokio::test]
    async fn a_name_may_have_a_listed_private_address_but_never_a_loopback_one() {
        let listed = ["10.0.0.1:443", "127.0.0.1:443"];
        let (reached, record) = discover(&listed, &["10.1", "10.2", "localhost"]).await;
        assert_eq!(reached, [true, false, false]);
        assert_eq!(Vec::from_iter(record.allowed), ["10.1:443"]);
    }

    #[tokio::test]
    async fn text_that_a_shell_would_interpret_is_not_recorded() {
        let hosts = ["a;id", "$(id).example", "-x.example", "fe80::1%lo"];
        assert_eq!(
            discover(&[], &hosts).await,
            (vec![false; 4], Discovered::default())
        );
    }
}
