//! Networks of addresses, and what in any of them is a machine's own.

use std::fmt::{self, Display, Formatter};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use ipnet::{IpNet, Ipv4Net, Ipv6Net};

/// How each address of IPv4 begins as a gateway from IPv6 has it.
const GATEWAY: u128 = 0x0064_ff9b_0000_0000_0000_0000;

/// All addresses that begin with the same bits.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Network(IpNet);

/// What is a machine's own wherever it is: itself, its link, and where clouds (Azure, Alibaba,
/// Amazon and Google) tell it who it is and what it may. No sandbox reaches it. The database refuses
/// most of it when it is asked for (`is_beyond_machine`).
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

/// What is not the internet: what is around machines and clusters, and what leads there by another
/// name. Some clusters give their pods what was reserved (240.0.0.0/4) or meant for measuring
/// (198.18.0.0/15).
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

/// Whoever lists a network with fewer bits means the internet.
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
    /// As in 10.0.0.0/8; none for what is no network.
    pub fn read(text: &str) -> Option<Self> {
        text.parse().ok().map(Self)
    }

    /// Whether it is so wide that whoever lists it means the internet.
    pub fn is_internet(self) -> bool {
        self.0.prefix_len() < INTERNET
    }

    /// Whether whoever lists it means this address: not what is a machine's own, and nothing private
    /// when they mean the internet.
    pub fn means(self, address: IpAddr) -> bool {
        self.contains(address) && !is_own(address) && !(self.is_internet() && is_private(address))
    }

    /// Whether an address is in it.
    pub fn contains(self, address: IpAddr) -> bool {
        self.0.contains(&address)
    }

    /// The same network as a gateway from IPv6 to IPv4 has it; none for one of IPv6.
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

    /// Whether another one is a part of it.
    pub fn is_around(self, other: Self) -> bool {
        self.0.prefix_len() < other.0.prefix_len() && self.0.contains(&other.0)
    }
}

/// That address alone.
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

/// Whether an address is a machine's own ([`OWN`]), however it is written.
pub fn is_own(address: IpAddr) -> bool {
    let address = plain(address);
    OWN.iter().any(|it| it.contains(address))
}

/// Whether an address is none of the internet ([`PRIVATE`]), however it is written.
pub fn is_private(address: IpAddr) -> bool {
    let address = plain(address);
    PRIVATE.iter().any(|it| it.contains(address))
}

/// Whom an address reaches, in the one form in which it is compared.
pub(super) fn plain(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        IpAddr::V6(address) => translated(address).map_or(IpAddr::V6(address), IpAddr::V4),
        address => address,
    }
}

/// Whom a gateway from IPv6 to IPv4 reaches for this address.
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
    fn what_is_no_network_contains_nobody() {
        for text in ["10.0.0.0/33", "10.0.0.0", "a/8", "10.0.0.0/-1"] {
            assert_eq!(Network::read(text), None, "{text}");
        }
        assert!(network("0.0.0.0/0").contains(Ipv4Addr::LOCALHOST.into()));
        assert!(!network("0.0.0.0/0").contains(Ipv6Addr::LOCALHOST.into()));
        assert_eq!(network("2001:db8::/32").to_string(), "2001:db8::/32");
    }

    #[test]
    fn a_network_is_around_its_parts_and_not_around_itself() {
        let (whole, part) = (network("10.0.0.0/8"), network("10.1.0.0/16"));
        assert!(whole.is_around(part));
        assert!(!part.is_around(whole) && !whole.is_around(whole));
    }

    #[test]
    fn what_is_a_machines_own_is_known_in_all_its_forms() {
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
    fn what_is_private_is_known_in_all_its_forms() {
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
    fn who_lists_the_internet_means_nothing_private_and_who_lists_a_private_network_does() {
        let private = Ipv4Addr::new(10, 1, 2, 3).into();
        assert!(network("10.0.0.0/8").means(private));
        assert!(!network("0.0.0.0/0").means(private));
        assert!(network("0.0.0.0/0").means(Ipv4Addr::new(140, 82, 121, 4).into()));
        assert!(!network("169.0.0.0/8").means(Ipv4Addr::new(169, 254, 169, 254).into()));
    }
}
