//! Computes the protected ranges to exclude when an egress list allows a wide network.

use std::iter::once;

use devart_kit::sandbox::{Network, OWN, PRIVATE};

/// Returns the ranges to exclude from a listed network. `cluster` has the cluster's own networks.
pub fn exceptions(network: Network, cluster: &[Network]) -> Vec<String> {
    let around = PRIVATE.iter().chain(cluster);
    let around = around.filter(|_| network.is_internet());
    let all: Vec<Network> = OWN
        .iter()
        .chain(around)
        .flat_map(|it| in_both_forms(*it))
        .filter(|it| network.is_around(*it))
        .collect();
    // Omit ranges that another exception already contains.
    let is_whole = |part: &&Network| !all.iter().any(|it| it.is_around(**part));
    all.iter()
        .filter(is_whole)
        .map(ToString::to_string)
        .collect()
}

/// Whether a network contains only host-local addresses.
pub fn is_of_machine(network: Network) -> bool {
    let mut own = OWN.into_iter().flat_map(in_both_forms);
    own.any(|it| it == network || it.is_around(network))
}

/// A network and its NAT64 form.
fn in_both_forms(network: Network) -> impl Iterator<Item = Network> {
    once(network).chain(network.behind_gateway())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn network(cidr: &str) -> Network {
        Network::read(cidr).expect("a network")
    }

    fn of(cidr: &str) -> Vec<String> {
        exceptions(network(cidr), &[])
    }

    #[test]
    fn internet_egress_excludes_the_cluster_and_cloud_metadata() {
        let internet = [
            "0.0.0.0/8",
            "127.0.0.0/8",
            "169.254.0.0/16",
            "168.63.129.16/32",
            "10.0.0.0/8",
            "100.64.0.0/10",
            "172.16.0.0/12",
            "192.0.0.0/24",
            "192.168.0.0/16",
            "198.18.0.0/15",
            "224.0.0.0/3",
        ];
        assert_eq!(of("0.0.0.0/0"), internet);
        let internet = [
            "64:ff9b::/104",
            "64:ff9b::7f00:0/104",
            "64:ff9b::a9fe:0/112",
            "64:ff9b::a83f:8110/128",
            "::/127",
            "fe80::/10",
            "64:ff9b::a00:0/104",
            "64:ff9b::6440:0/106",
            "64:ff9b::ac10:0/108",
            "64:ff9b::c000:0/120",
            "64:ff9b::c0a8:0/112",
            "64:ff9b::c612:0/111",
            "64:ff9b::e000:0/99",
            "64:ff9b:1::/48",
            "2002::/16",
            "fc00::/7",
            "fec0::/10",
            "ff00::/8",
        ];
        assert_eq!(of("::/0"), internet);
    }

    #[test]
    fn internet_egress_excludes_cluster_addresses_in_any_range() {
        let nodes = [network("203.0.113.50/32"), network("10.0.0.4/32")];
        let excepted = exceptions(network("0.0.0.0/0"), &nodes);
        assert!(excepted.contains(&"203.0.113.50/32".to_owned()));
        assert!(
            !excepted.contains(&"10.0.0.4/32".to_owned()),
            "10.0.0.0/8 has it"
        );
        let meant = exceptions(network("203.0.113.0/24"), &nodes);
        assert!(meant.is_empty(), "{meant:?}");
    }

    #[test]
    fn narrower_network_excludes_only_machine_local_addresses() {
        assert_eq!(of("168.0.0.0/7"), ["169.254.0.0/16", "168.63.129.16/32"]);
        assert_eq!(of("100.64.0.0/10"), ["100.100.100.200/32"]);
        assert_eq!(of("fd00::/8"), ["fd00:ec2::254/128", "fd20:ce::254/128"]);
        for meant in ["10.0.0.0/8", "10.1.0.0/16", "203.0.113.0/24", "fd00::/64"] {
            assert!(of(meant).is_empty(), "{meant}");
        }
    }

    #[test]
    fn machine_local_subnets_are_recognized_behind_nat64_too() {
        let is_own = |cidr| is_of_machine(Network::read(cidr).expect("a network"));
        for own in ["169.254.0.0/16", "127.1.0.0/16", "64:ff9b::a9fe:a9fe/128"] {
            assert!(is_own(own), "{own}");
        }
        for other in ["0.0.0.0/0", "10.0.0.0/8", "64:ff9b::/96", "::/0"] {
            assert!(!is_own(other), "{other}");
        }
    }
}
