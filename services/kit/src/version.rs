//! The version checks between the API and its clients. Only major and minor versions count.

use std::fmt;

use reqwest::header::{HeaderMap, USER_AGENT};

/// The header in which the API sends its version with every response.
pub const HEADER: &str = "devart-version";
/// The version of this program.
pub const OWN: &str = env!("CARGO_PKG_VERSION");
/// The API's `Permissions-Policy`. It identifies a response that has no version as the API's.
pub const PERMISSIONS_POLICY: &str =
    "camera=(), display-capture=(), geolocation=(), microphone=(), payment=(), usb=()";

/// The server is older than this program.
#[derive(Debug)]
pub struct OlderServer(Option<String>);

impl fmt::Display for OlderServer {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let server = self.0.as_deref().unwrap_or("0.11.0 or earlier");
        write!(
            formatter,
            "upgrade the server first: its version is {server}, and this program's is {OWN}"
        )
    }
}

impl std::error::Error for OlderServer {}

/// Checks the server's version in a response. Returns false if the response does not tell, as with
/// a proxy's error page.
///
/// # Errors
/// When the server is older than this program.
pub fn check_server(headers: &HeaderMap) -> Result<bool, OlderServer> {
    let text = |name: &str| headers.get(name).and_then(|it| it.to_str().ok());
    let is_of_api =
        text("permissions-policy") == Some(PERMISSIONS_POLICY) && text("x-request-id").is_some();
    match text(HEADER) {
        Some(server) => match release(server) {
            Some(it) if Some(it) < release(OWN) => Err(OlderServer(Some(server.to_owned()))),
            parsed => Ok(parsed.is_some()),
        },
        None if is_of_api => Err(OlderServer(None)),
        None => Ok(false),
    }
}

/// The version of the `devart` program that sent a request, if it is older than `oldest`.
pub fn older_client<'a>(headers: &'a HeaderMap, oldest: &str) -> Option<&'a str> {
    let client = headers.get(USER_AGENT)?.to_str().ok()?;
    let version = client.strip_prefix("devart/")?;
    (release(version)? < release(oldest)?).then_some(version)
}

fn release(version: &str) -> Option<(u32, u32)> {
    let mut numbers = version.split('.').map(str::parse);
    Some((numbers.next()?.ok()?, numbers.next()?.ok()?))
}
