//! Streams responses that are too large to buffer: git's packs and the logs of GitHub Actions.

use std::collections::VecDeque;
use std::time::Duration;

use devart_kit::http_client::{self, HttpOptions, root_cause};
use hyper::StatusCode;
use reqwest::{Client, Proxy};
use secrecy::ExposeSecret;

use crate::refusal::{OfGithub, Refusal};

const LOG_TIMEOUT: Duration = Duration::from_mins(2);

/// A client that follows no redirects and adds no credentials.
pub struct Downloads {
    pub client: Client,
    /// The base URL of git remotes.
    pub git_url: String,
    /// Whether this is a GitHub Enterprise Server.
    pub is_enterprise: bool,
}

impl Downloads {
    pub fn new(api_url: &str, options: &HttpOptions) -> anyhow::Result<Self> {
        let builder = match options.proxy.as_ref().map(ExposeSecret::expose_secret) {
            Some(proxy) => {
                let secured = if proxy.starts_with("https:") {
                    proxy
                } else {
                    api_url
                };
                let proxy = Proxy::all(proxy).map_err(reqwest::Error::without_url)?;
                http_client::direct(secured)?.proxy(proxy)
            }
            None => http_client::toward(api_url)?,
        };
        let builder = builder.connect_timeout(options.connect_timeout);
        Ok(Self {
            client: builder.read_timeout(options.timeout).build()?,
            git_url: git_url(api_url),
            is_enterprise: api_url.ends_with("/api/v3"),
        })
    }

    /// Returns at most the last `most` bytes of a log, whose URL is a secret.
    pub async fn log_tail(&self, url: &str, most: usize) -> Result<String, Refusal> {
        let mut response = self
            .client
            .get(url)
            .timeout(LOG_TIMEOUT)
            .send()
            .await
            .map_err(failed)?;
        let status = response.status();
        if status != StatusCode::OK {
            return Err(Refusal::of_status(status));
        }
        let mut tail = VecDeque::<u8>::new();
        while let Some(chunk) = response.chunk().await.map_err(failed)? {
            tail.extend(&chunk[..]);
            tail.drain(..tail.len().saturating_sub(most));
        }
        Ok(String::from_utf8_lossy(tail.make_contiguous()).into_owned())
    }
}

pub fn failed(error: reqwest::Error) -> Refusal {
    let words = format!(
        "GitHub cannot be reached: {}",
        root_cause(&error.without_url())
    );
    Refusal::temporary(words)
}

fn git_url(api_url: &str) -> String {
    match api_url.strip_suffix("/api/v3") {
        Some(server) => server.to_owned(),
        None if api_url == "https://api.github.com" || api_url.ends_with(".ghe.com") => {
            api_url.replacen("://api.", "://", 1)
        }
        None => api_url.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn git_is_served_beside_the_api() {
        assert_eq!(git_url("https://api.github.com"), "https://github.com");
        assert_eq!(git_url("https://api.acme.ghe.com"), "https://acme.ghe.com");
        assert_eq!(git_url("https://api.example/api/v3"), "https://api.example");
    }
}
