//! The default proxy for outbound requests, and the hosts that bypass it.

use std::env;
use std::net::IpAddr;

use anyhow::{Context, Result, ensure};
use ipnet::IpNet;
use reqwest::Url;

/// `DEVART_PROXY_URL` and `DEVART_NO_PROXY`. It has no `Debug`, as the URL may hold a password.
pub struct DefaultProxy {
    pub(super) url: Url,
    exceptions: Vec<Exception>,
}

enum Exception {
    All,
    Network(IpNet),
    /// A domain, including its subdomains.
    Domain(String),
}

impl DefaultProxy {
    /// Reads the settings. Returns `None` if no proxy is set.
    ///
    /// # Errors
    /// When a setting is invalid. The error does not contain the URL.
    pub fn from_environment() -> Result<Option<Self>> {
        let read = |name: &str| env::var_os(name).unwrap_or_default();
        let (url, exceptions) = (read("DEVART_PROXY_URL"), read("DEVART_NO_PROXY"));
        match url.to_string_lossy().trim() {
            "" => Ok(None),
            url => Self::new(url, &exceptions.to_string_lossy()).map(Some),
        }
    }

    /// Parses the values of the two settings.
    ///
    /// # Errors
    /// When one is invalid.
    pub fn new(url: &str, exceptions: &str) -> Result<Self> {
        // reqwest would silently connect directly if the URL were not also a valid URI.
        let url = Url::parse(url).ok().filter(|url| {
            matches!(url.scheme(), "http" | "https")
                && (url.path(), url.query(), url.fragment()) == ("/", None, None)
                && url.as_str().parse::<hyper::Uri>().is_ok()
        });
        let url = url.context(
            "DEVART_PROXY_URL must look like http://HOST:PORT or http://USER:PASSWORD@HOST:PORT, \
             with special characters in the password percent-encoded. SOCKS proxies and PAC files \
             are not supported",
        )?;
        let entries = exceptions.split(',').flat_map(str::split_whitespace);
        let exceptions = entries.map(Exception::parse).collect::<Result<_>>()?;
        Ok(Self { url, exceptions })
    }

    /// Returns the proxy's URL, or `None` if `target` bypasses the proxy. Loopback addresses and
    /// names without a dot, such as container names, always bypass it, because the proxy would
    /// resolve them to a different host.
    pub fn url_for(&self, target: &Url) -> Option<&Url> {
        let host = target.host_str()?.trim_end_matches('.');
        let is_local = match address(host) {
            Some(address) => address.is_loopback() || address.is_unspecified(),
            None => !host.contains('.') || is_within(host, "localhost"),
        };
        let is_direct = is_local || self.exceptions.iter().any(|it| it.matches(host));
        (!is_direct).then_some(&self.url)
    }
}

impl Exception {
    fn parse(entry: &str) -> Result<Self> {
        if entry == "*" {
            return Ok(Self::All);
        }
        if let Some(network) = address(entry).map(IpNet::from).or(entry.parse().ok()) {
            return Ok(Self::Network(network));
        }
        let domain = entry.trim_start_matches("*.").trim_matches('.');
        let is_allowed = |it: char| it.is_ascii_alphanumeric() || "-_.".contains(it);
        ensure!(
            domain.chars().all(is_allowed) && domain.contains(char::is_alphabetic),
            "DEVART_NO_PROXY has \"{entry}\". List domains, addresses or networks without a scheme \
             or port, such as corp.example,10.0.0.0/8"
        );
        Ok(Self::Domain(domain.to_ascii_lowercase()))
    }

    fn matches(&self, host: &str) -> bool {
        match self {
            Self::All => true,
            Self::Network(network) => address(host).is_some_and(|it| network.contains(&it)),
            Self::Domain(domain) => is_within(host, domain),
        }
    }
}

pub(super) fn address(host: &str) -> Option<IpAddr> {
    let address: IpAddr = host.trim_matches(['[', ']']).parse().ok()?;
    Some(address.to_canonical())
}

fn is_within(host: &str, domain: &str) -> bool {
    host.strip_suffix(domain)
        .is_some_and(|rest| rest.is_empty() || rest.ends_with('.'))
}
