//! HTTP request errors, with messages that omit the URL.

use std::error::Error;
use std::time::Duration;

use anyhow::Chain;

/// Why a request failed. Each message completes a sentence that starts with the server's name.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum HttpError {
    /// The connection or TLS handshake failed. The server did not receive the request.
    #[error("cannot be reached: {0}")]
    Unreachable(String),
    /// The server may have received the request.
    #[error("closed the connection: {0}")]
    HungUp(String),
    /// The server may have received the request and may still execute it.
    #[error("did not respond within {0:?}")]
    TimedOut(Duration),
    /// The server received the request, but its response was incomplete.
    #[error("interrupted its response: {0}")]
    BrokenOff(String),
    /// The server received the request, but its response exceeded the size limit.
    #[error("returned more than {0} bytes")]
    TooLarge(usize),
}

/// Formats a reqwest error with its causes and without the URL.
pub(super) fn causes(error: reqwest::Error) -> String {
    let error = error.without_url();
    let words: Vec<String> = Chain::new(&error).map(ToString::to_string).collect();
    with_advice(words.join(": "), &error)
}

/// The innermost cause of a failed request, with [`advice`] if there is any.
pub fn root_cause(error: &(dyn Error + 'static)) -> String {
    let root = Chain::new(error).next_back().unwrap_or(error);
    with_advice(root.to_string(), error)
}

/// Returns advice for a request that failed because of a certificate or the proxy. The advice names
/// no host, so it is safe to show to any user.
pub fn advice(error: &(dyn Error + 'static)) -> Option<&'static str> {
    Chain::new(error).find_map(|cause| {
        let text = cause.to_string();
        let known = ADVICE.iter().find(|(sign, _)| text.contains(sign));
        known.map(|(_, advice)| *advice)
    })
}

fn with_advice(text: String, error: &(dyn Error + 'static)) -> String {
    match advice(error) {
        Some(advice) => format!("{text} ({advice})"),
        None => text,
    }
}

/// Error texts and the advice for each. Errors are matched by text, because hyper does not export
/// its tunnel error type.
const ADVICE: [(&str, &str); 5] = [
    (
        "invalid peer certificate: UnknownIssuer",
        "its TLS certificate is not trusted; add the CA that issued it to SSL_CERT_FILE",
    ),
    (
        "invalid peer certificate",
        "its TLS certificate is not valid; check its host name, its dates, and its CA in \
         SSL_CERT_FILE",
    ),
    (
        "tunnel error: proxy authorization required",
        "the proxy requires a valid user name and password in its URL, DEVART_PROXY_URL by default",
    ),
    (
        "tunnel error: unsuccessful",
        "the proxy refused the host or cannot reach it; allow it there, or list it in \
         DEVART_NO_PROXY",
    ),
    (
        "tunnel error",
        "the connection to the proxy failed; check its URL, DEVART_PROXY_URL by default",
    ),
];
