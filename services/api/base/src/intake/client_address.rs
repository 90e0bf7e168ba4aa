//! The address that a request came from.

use std::net::{IpAddr, SocketAddr};

use axum::extract::{ConnectInfo, Request};
use devart_kit::connections::{forwarded_for, network_of};

/// The client's address as normalized by `network_of`, stored in each request's extensions. It is
/// the key for address limits and for an account's known addresses.
#[derive(Debug, Clone, Copy)]
pub struct ClientAddress(pub IpAddr);

impl ClientAddress {
    /// With `trust_forwarded_for`, the address is taken from the proxy's X-Forwarded-For header.
    pub fn of(request: &Request, trust_forwarded_for: bool) -> Self {
        let forwarded = trust_forwarded_for.then(|| forwarded_for(request.headers()));
        let peer = request.extensions().get::<ConnectInfo<SocketAddr>>();
        let address = forwarded.flatten().or(peer.map(|peer| peer.0.ip()));
        Self(network_of(address.unwrap_or(IpAddr::from([0, 0, 0, 0]))))
    }
}

#[cfg(test)]
mod tests {
    use axum::http::{HeaderMap, HeaderValue};

    use super::*;

    #[test]
    fn a_network_of_ipv6_is_one_client() {
        let from = |address: &str| {
            let mut request = Request::default();
            let address = HeaderValue::from_str(address).expect("an address");
            request.headers_mut().insert("x-forwarded-for", address);
            ClientAddress::of(&request, true).0
        };
        assert_eq!(from("2001:db8:1:2:3::4"), from("2001:db8:1:2::9"));
        assert_ne!(from("2001:db8:1:2::4"), from("2001:db8:1:3::4"));
        assert_eq!(from("::ffff:192.0.2.7"), from("192.0.2.7"));
    }

    #[test]
    fn only_the_last_forwarded_address_counts() {
        let mut headers = HeaderMap::new();
        headers.append(
            "x-forwarded-for",
            HeaderValue::from_static("6.6.6.6, 192.0.2.7"),
        );
        assert_eq!(forwarded_for(&headers), Some(IpAddr::from([192, 0, 2, 7])));
    }
}
