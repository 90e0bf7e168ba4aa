//! IP networks, and the classification of host-local and private addresses.

use std::fmt::{self, Display, Formatter};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use ipnet::{IpNet, Ipv4Net, Ipv6Net};

/// The 96-bit NAT64 prefix, 64:ff9b::/96.
const GATEWAY: u128 = 0x0064_ff9b_0000_0000_0000_0000;

/// An IP network in CIDR form.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Network(IpNet);

/// Host-local addresses: loopback, link-local, and the metadata services of Azure, Alibaba, Amazon
/// and Google. No sandbox may reach them. The database already rejects most of them in a request
/// (`is_beyond_machine`).
pub const OWN: [Network; 10] = [
    v4([0, 0, 0, 0], 8),
    v4([127, 0, 0, 0], 8),
    v4([169, 254, 0, 0], 16),
    v4([255, 255, 255, 255], 32),
    v4([168, 63, 129, 16], 32),
    v4([100, 100, 100, 200], 32),
    v6([0, 0, 0, 0, 0, 0, 0, 0], 127),
    v6([0xfe80, 0, 0, 0, 0, 0, 0, 0], 10),
    v6([0xfd00, 0xec2, 0, 0, 0, 0, 0, 0x254], 128),
    v6([0xfd20, 0xce, 0, 0, 0, 0, 0, 0x254], 128),
];

/// Non-public networks, and translation prefixes that can lead to them. Some clusters assign pod
/// addresses from the reserved (240.0.0.0/4) or benchmarking (198.18.0.0/15) range.
pub const PRIVATE: [Network; 12] = [
    v4([10, 0, 0, 0], 8),
    v4([100, 64, 0, 0], 10),
    v4([172, 16, 0, 0], 12),
    v4([192, 0, 0, 0], 24),
    v4([192, 168, 0, 0], 16),
    v4([198, 18, 0, 0], 15),
    v4([224, 0, 0, 0], 3),
    v6([0x64, 0xff9b, 1, 0, 0, 0, 0, 0], 48),
    v6([0x2002, 0, 0, 0, 0, 0, 0, 0], 16),
    v6([0xfc00, 0, 0, 0, 0, 0, 0, 0], 7),
    v6([0xfec0, 0, 0, 0, 0, 0, 0, 0], 10),
    v6([0xff00, 0, 0, 0, 0, 0, 0, 0], 8),
];

/// A listed network with a shorter prefix than this is taken to mean the public internet.
const INTERNET: u8 = 7;

const fn v4([a, b, c, d]: [u8; 4], bits: u8) -> Network {
    Network(IpNet::V4(Ipv4Net::new_assert(
        Ipv4Addr::new(a, b, c, d),
        bits,
    )))
}

const fn v6([a, b, c, d, e, f, g, h]: [u16; 8], bits: u8) -> Network {
    let address = Ipv6Addr::new(a, b, c, d, e, f, g, h);
    Network(IpNet::V6(Ipv6Net::new_assert(address, bits)))
}

impl Network {
    /// Parses CIDR notation, such as 10.0.0.0/8.
    pub fn read(text: &str) -> Option<Self> {
        text.parse().ok().map(Self)
    }

    /// Whether the network is so wide that listing it means the public internet.
    pub fn is_internet(self) -> bool {
        self.0.prefix_len() < INTERNET
    }

    /// Whether listing this network allows the address. Host-local addresses are never allowed, and
    /// private ones are not allowed by a network that means the internet.
    pub fn means(self, address: IpAddr) -> bool {
        self.contains(address) && !is_own(address) && !(self.is_internet() && is_private(address))
    }

    /// Whether the network contains the address.
    pub fn contains(self, address: IpAddr) -> bool {
        self.0.contains(&address)
    }

    /// The NAT64 form of an IPv4 network. `None` for an IPv6 network.
    pub fn behind_gateway(self) -> Option<Self> {
        let IpAddr::V4(address) = self.0.addr() else {
            return None;
        };
        let address = (GATEWAY << 32) | u128::from(address.to_bits());
        Some(v6(
            Ipv6Addr::from_bits(address).segments(),
            self.0.prefix_len() + 96,
        ))
    }

    /// Whether this network strictly contains the other.
    pub fn is_around(self, other: Self) -> bool {
        self.0.prefix_len() < other.0.prefix_len() && self.0.contains(&other.0)
    }
}

/// A network with a single address.
impl From<IpAddr> for Network {
    fn from(address: IpAddr) -> Self {
        Self(address.into())
    }
}

impl Display for Network {
    fn fmt(&self, formatter: &mut Formatter<'_>) -> fmt::Result {
        self.0.fmt(formatter)
    }
}

/// Whether an address is host-local ([`OWN`]), in any notation.
pub fn is_own(address: IpAddr) -> bool {
    let address = plain(address);
    OWN.iter().any(|it| it.contains(address))
}

/// Whether an address is private ([`PRIVATE`]), in any notation.
pub fn is_private(address: IpAddr) -> bool {
    let address = plain(address);
    PRIVATE.iter().any(|it| it.contains(address))
}

/// Converts IPv4-mapped and NAT64 addresses to IPv4, for comparison.
pub(super) fn plain(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        IpAddr::V6(address) => translated(address).map_or(IpAddr::V6(address), IpAddr::V4),
        address => address,
    }
}

/// The IPv4 address embedded in a NAT64 address.
fn translated(address: Ipv6Addr) -> Option<Ipv4Addr> {
    let bits = address.to_bits();
    (bits >> 32 == GATEWAY).then(|| Ipv4Addr::from_bits(bits as u32))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn network(text: &str) -> Network {
        Network::read(text).expect("a network")
    }

    #[test]
    fn invalid_network_contains_no_address() {
        for text in ["10.0.0.0/33", "10.0.0.0", "a/8", "10.0.0.0/-1"] {
            assert_eq!(Network::read(text), None, "{text}");
        }
        assert!(network("0.0.0.0/0").contains(Ipv4Addr::LOCALHOST.into()));
        assert!(!network("0.0.0.0/0").contains(Ipv6Addr::LOCALHOST.into()));
        assert_eq!(network("2001:db8::/32").to_string(), "2001:db8::/32");
    }

    #[test]
    fn network_strictly_contains_its_subnets_but_not_itself() {
        let (whole, part) = (network("10.0.0.0/8"), network("10.1.0.0/16"));
        assert!(whole.is_around(part));
        assert!(!part.is_around(whole) && !whole.is_around(whole));
    }

    #[test]
    fn machine_local_addresses_are_recognized_in_all_forms() {
        for address in [
            "127.0.0.1",
            "0.0.0.0",
            "169.254.169.254",
            "168.63.129.16",
            "100.100.100.200",
            "::",
            "::1",
            "fe80::1",
            "fd00:ec2::254",
            "fd20:ce::254",
            "::ffff:127.0.0.1",
            "64:ff9b::7f00:1",
            "64:ff9b::a83f:8110",
        ] {
            assert!(is_own(address.parse().expect("an address")), "{address}");
        }
        for address in ["10.0.0.1", "140.82.121.4", "2001:db8::1", "64:ff9b::a00:1"] {
            assert!(!is_own(address.parse().expect("an address")), "{address}");
        }
    }

    #[test]
    fn private_addresses_are_recognized_in_all_forms() {
        for address in [
            "10.0.0.1",
            "100.64.0.1",
            "172.31.255.255",
            "192.168.1.1",
            "198.19.0.1",
            "240.0.0.1",
            "fd12::1",
            "ff02::1",
            "::ffff:10.0.0.1",
            "64:ff9b::a00:1",
            "2002:a00:1::1",
        ] {
            assert!(
                is_private(address.parse().expect("an address")),
                "{address}"
            );
        }
        for address in [
            "140.82.121.4",
            "172.32.0.1",
            "2001:db8::1",
            "64:ff9b::8c52:7904",
        ] {
            assert!(
                !is_private(address.parse().expect("an address")),
                "{address}"
            );
        }
    }

    #[test]
    fn private_networks_are_allowed_only_if_listed_explicitly() {
        let private = Ipv4Addr::new(10, 1, 2, 3).into();
        assert!(network("10.0.0.0/8").means(private));
        assert!(!network("0.0.0.0/0").means(private));
        assert!(network("0.0.0.0/0").means(Ipv4Addr::new(140, 82, 121, 4).into()));
        assert!(!network("169.0.0.0/8").means(Ipv4Addr::new(169, 254, 169, 254).into()));
    }
}
