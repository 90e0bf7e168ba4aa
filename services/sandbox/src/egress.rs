//! Resolves the destinations of a sandbox's proxy requests.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};

use devart_kit::sandbox::{Egress, RunnerError};

/// Returns the permitted addresses of a host, or none if it is not listed.
///
/// # Errors
/// When a listed name cannot be resolved, or has no permitted address.
pub async fn addresses(
    egress: &Egress,
    host: &str,
    port: u16,
) -> Result<Vec<SocketAddr>, RunnerError> {
    let host = host.trim_end_matches('.').to_lowercase();
    let found = match host.parse::<IpAddr>() {
        Ok(address) if egress.has_address(address, port, is_here) => vec![address],
        Err(_) if egress.has_name(&host, port) => egress.look_up(&host, port, is_here).await?,
        _ => Vec::new(),
    };
    let found = found.into_iter();
    Ok(found.map(|it| SocketAddr::new(it, port)).collect())
}

/// Whether an address belongs to this machine. For such a destination, the kernel chooses the same
/// address as the source.
pub fn is_here(address: IpAddr) -> bool {
    let any: IpAddr = match address {
        IpAddr::V4(_) => Ipv4Addr::UNSPECIFIED.into(),
        IpAddr::V6(_) => Ipv6Addr::UNSPECIFIED.into(),
    };
    // Nothing is sent. An address without a route cannot be this machine's.
    let own = UdpSocket::bind((any, 0)).and_then(|socket| {
        socket.connect((address, 9))?;
        socket.local_addr()
    });
    own.is_ok_and(|own| own.ip().to_canonical() == address.to_canonical())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether a host is reached.
    async fn is_reached(listed: &[&str], host: &str, port: u16) -> bool {
        let listed: Vec<String> = listed.iter().map(|it| (*it).to_owned()).collect();
        let egress = Egress::read(&listed).expect("readable");
        let found = addresses(&egress, host, port).await;
        found.is_ok_and(|it| !it.is_empty())
    }

    #[tokio::test]
    async fn only_listed_destinations_are_reachable() {
        let listed = ["192.0.2.7:443", "198.51.100.0/24", "[2001:DB8:0:0::1]:80"];
        assert!(is_reached(&listed, "192.0.2.7", 443).await);
        assert!(!is_reached(&listed, "192.0.2.7", 80).await);
        assert!(is_reached(&listed, "198.51.100.9", 5432).await);
        assert!(!is_reached(&listed, "198.51.101.9", 5432).await);
        assert!(is_reached(&listed, "2001:db8::1", 80).await);
        assert!(!is_reached(&listed, "secret.example.com", 443).await);
    }

    #[tokio::test]
    async fn listed_destinations_cannot_lead_back_to_the_host() {
        for host in [
            "localhost",
            "127.0.0.1",
            "0.0.0.0",
            "169.254.169.254",
            "::1",
            "::ffff:127.0.0.1",
            "64:ff9b::7f00:1",
            "168.63.129.16",
            "64:ff9b::a83f:8110",
            "100.100.100.200",
            "fd00:ec2::254",
            "fd20:ce::254",
        ] {
            let listed = ["localhost:80", "0.0.0.0/0", "::/0"];
            assert!(!is_reached(&listed, host, 80).await, "{host}");
        }
    }

    /// An address by which others reach this machine; none where there is no network.
    fn own_address() -> Option<IpAddr> {
        let socket = UdpSocket::bind("0.0.0.0:0").ok()?;
        socket.connect("192.0.2.1:9").ok()?;
        Some(socket.local_addr().ok()?.ip())
    }

    #[tokio::test]
    async fn host_is_excluded_from_listed_networks_unless_listed_itself() {
        let Some(own) = own_address() else {
            return;
        };
        assert!(is_here(own) && is_here(Ipv4Addr::LOCALHOST.into()));
        assert!(!is_here(Ipv4Addr::new(192, 0, 2, 1).into()));
        let own = own.to_string();
        let (network, itself) = (format!("{own}/24"), format!("{own}:8443"));
        let listed = ["0.0.0.0/0", &*network, &*itself];
        assert!(!is_reached(&listed, &own, 5432).await);
        assert!(is_reached(&listed, &own, 8443).await);
    }
}
