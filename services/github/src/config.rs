//! The bridge's settings, parsed once at start.

use std::time::Duration;

use anyhow::{Context, anyhow, bail};
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use clap::Parser;
use devart_kit::config::milliseconds;
use devart_kit::http_client::HttpOptions;
use devart_kit::sidecar::SidecarArgs;
use devart_kit::strong_secret::require_token;
use octocrab::auth::AppAuth;
use octocrab::models::AppId;
use octocrab::{AuthState, EncodingKey};
use secrecy::{ExposeSecret, SecretString};

use crate::downloads::Downloads;
use crate::github::{Github, Identity};
use crate::pace::Pace;
use crate::transport;

/// The API of github.com.
const OFFICIAL: &str = "https://api.github.com";

/// The response size limit. One page has up to 100 changed files with their patches.
const LARGEST_RESPONSE: usize = 16 << 20;

/// Fetches pull request diffs from GitHub and posts agents' reviews.
#[derive(Debug, Clone, Parser)]
#[command(name = "devart-github", version)]
pub struct Config {
    /// The GitHub App's ID.
    #[arg(long, env = "GITHUB_APP_ID", default_value = "")]
    pub github_app_id: String,

    /// The App's private key: a PEM file, or its content on one line (with \n for line breaks, or
    /// in base64).
    // PEM begins with hyphens.
    #[arg(
        long,
        env = "GITHUB_APP_PRIVATE_KEY",
        hide_env_values = true,
        allow_hyphen_values = true
    )]
    pub github_app_private_key: Option<SecretString>,

    /// A fine-grained token for one owner's repositories, as an alternative to an App. If neither
    /// is set, messages are only logged and acknowledged.
    #[arg(long, env = "GITHUB_BRIDGE_TOKEN", hide_env_values = true)]
    pub github_bridge_token: Option<SecretString>,

    /// Base URL of GitHub's API; https://HOST/api/v3 for GitHub Enterprise Server.
    #[arg(long, env = "GITHUB_API_URL", default_value = OFFICIAL)]
    pub github_api_url: String,

    /// Proxy URL, such as http://user:password@host:port. Overrides DEVART_PROXY_URL.
    #[arg(long, env = "GITHUB_PROXY_URL", hide_env_values = true)]
    pub github_proxy_url: Option<SecretString>,

    /// Timeout for a GitHub request, in milliseconds. Timed-out requests are retried. GitHub aborts
    /// requests after ten seconds, so a longer timeout prevents duplicate writes.
    #[arg(long, env = "GITHUB_TIMEOUT_MS", default_value = "30000", value_parser = milliseconds)]
    pub github_timeout: Duration,

    /// How often to check for failed webhook deliveries, in milliseconds.
    #[arg(
        long,
        env = "GITHUB_DELIVERIES_INTERVAL_MS",
        default_value = "300000",
        value_parser = milliseconds
    )]
    pub github_deliveries_interval: Duration,

    /// How often to read the delivery log of an App without a public URL, in milliseconds.
    #[arg(
        long,
        env = "GITHUB_POLLING_INTERVAL_MS",
        default_value = "15000",
        value_parser = milliseconds
    )]
    pub github_polling_interval: Duration,

    /// How often to look at each open pull request of an assignment, in milliseconds.
    #[arg(
        long,
        env = "GITHUB_PULLS_INTERVAL_MS",
        default_value = "120000",
        value_parser = milliseconds
    )]
    pub github_pulls_interval: Duration,

    /// How often to list the repositories that campaigns can match, in milliseconds; 0 for never.
    #[arg(
        long,
        env = "GITHUB_REPOSITORIES_INTERVAL_MS",
        default_value = "300000",
        value_parser = milliseconds
    )]
    pub github_repositories_interval: Duration,

    /// The time between an installation's new pull requests after a burst of ten, in milliseconds;
    /// 0 for no pacing. Merges and closes take a third of it.
    #[arg(
        long,
        env = "GITHUB_NEW_PULL_INTERVAL_MS",
        default_value = "60000",
        value_parser = milliseconds
    )]
    pub github_new_pull_interval: Duration,

    /// Set by `devart up` when GITHUB_API_URL is its mock, because no credential was given.
    #[arg(long, env = "GITHUB_BRIDGE_IS_DEMO")]
    pub github_bridge_is_demo: bool,

    #[command(flatten)]
    pub sidecar: SidecarArgs,
}

impl Config {
    /// Builds the GitHub client, or returns `None` if neither an App nor a token is set. Must be
    /// called within the Tokio runtime.
    ///
    /// # Errors
    /// When the App ID, its key or a URL is invalid. The error contains no secret.
    pub fn github(&self) -> anyhow::Result<Option<Github>> {
        let url = match self.github_api_url.trim().trim_end_matches('/') {
            "" => OFFICIAL,
            url => url,
        };
        let Some((identity, login)) = self.login(url)? else {
            return Ok(None);
        };
        let token = given(&self.github_bridge_token).filter(|_| identity == Identity::Token);
        let client = transport::client(url, self.http_options(), login)
            .context("GITHUB_API_URL or GITHUB_PROXY_URL cannot be used")?;
        let downloads = Downloads::new(url, &self.http_options())?;
        let pace = Pace::new(self.github_new_pull_interval);
        Ok(Some(Github::new(identity, client, token, downloads, pace)))
    }

    fn login(&self, url: &str) -> anyhow::Result<Option<(Identity, AuthState)>> {
        let id = self.github_app_id.trim();
        let key = given(&self.github_app_private_key);
        match (id, key, given(&self.github_bridge_token)) {
            ("", None, None) => Ok(None),
            ("", None, Some(token)) => {
                require_token("GITHUB_BRIDGE_TOKEN", token.expose_secret(), url)?;
                Ok(Some((Identity::Token, AuthState::AccessToken { token })))
            }
            ("", Some(_), _) => bail!("GITHUB_APP_ID must be set when GITHUB_APP_PRIVATE_KEY is"),
            (_, None, _) => bail!("GITHUB_APP_PRIVATE_KEY must be set when GITHUB_APP_ID is"),
            (id, Some(key), _) => {
                let id = id
                    .parse()
                    .context("GITHUB_APP_ID must be the App's number")?;
                let app = app(id, key.expose_secret());
                let app = app.context("GITHUB_APP_PRIVATE_KEY is not a GitHub App private key")?;
                Ok(Some((Identity::App(id), AuthState::App(app))))
            }
        }
    }

    fn http_options(&self) -> HttpOptions {
        HttpOptions {
            timeout: self.github_timeout,
            proxy: given(&self.github_proxy_url),
            largest_answer: LARGEST_RESPONSE,
            ..HttpOptions::default()
        }
    }
}

/// Treats an empty variable, common in `.env` files, as unset.
fn given(secret: &Option<SecretString>) -> Option<SecretString> {
    let text = secret.as_ref()?.expose_secret().trim();
    (!text.is_empty()).then(|| text.into())
}

/// Builds the App's credentials and checks that the key can sign.
fn app(id: u64, key: &str) -> anyhow::Result<AppAuth> {
    let app = AppAuth {
        app_id: AppId(id),
        key: private_key(key)?,
    };
    let signed = app.generate_bearer_token();
    signed.map_err(|_| anyhow!("it cannot be used for signing"))?;
    Ok(app)
}

/// Parses a key in PEM (line breaks may be escaped), or PEM or DER in base64.
fn private_key(text: &str) -> anyhow::Result<EncodingKey> {
    let is_pem = |bytes: &[u8]| bytes.starts_with(b"-----");
    let bytes = match is_pem(text.as_bytes()) {
        true => text.replace("\\n", "\n").into_bytes(),
        // The decoder's error would reveal part of the key.
        false => BASE64_STANDARD
            .decode(text)
            .map_err(|_| anyhow!("it is neither PEM nor base64"))?,
    };
    match is_pem(&bytes) {
        true => EncodingKey::from_rsa_pem(&bytes).map_err(|_| anyhow!("it is not an RSA key")),
        false => Ok(EncodingKey::from_rsa_der(&bytes)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(arguments: &[&str]) -> Config {
        let always = ["devart-github", "--database-url", "postgres://a@b/c"];
        Config::parse_from(always.iter().chain(arguments))
    }

    #[tokio::test]
    async fn github_is_disabled_without_an_app_or_token() {
        let blank = [
            "--github-app-id=",
            "--github-app-private-key= ",
            "--github-bridge-token=",
        ];
        assert!(parse(&blank).github().expect("usable").is_none());
    }

    #[tokio::test]
    async fn token_works_without_an_app() {
        let config = parse(&["--github-bridge-token", "github_pat_hunter2"]);
        let github = config.github().expect("usable").expect("a token");
        assert_eq!(github.identity, Identity::Token);
        assert!(!format!("{config:?}").contains("hunter2"));
    }

    #[tokio::test]
    async fn invalid_settings_are_named_without_leaking_secrets() {
        let pem = "-----hunter2-----\\nhunter2";
        for (arguments, name) in [
            (&["--github-app-id", "1"][..], "GITHUB_APP_PRIVATE_KEY"),
            (&["--github-bridge-token", "hunter2"], "GITHUB_BRIDGE_TOKEN"),
            (&["--github-app-private-key", pem], "GITHUB_APP_ID"),
            (
                &["--github-app-id", "my-app", "--github-app-private-key", pem],
                "GITHUB_APP_ID",
            ),
            (
                &["--github-app-id", "1", "--github-app-private-key", pem],
                "GITHUB_APP_PRIVATE_KEY",
            ),
            (
                &[
                    "--github-app-id",
                    "1",
                    "--github-app-private-key",
                    "hunter2!",
                ],
                "GITHUB_APP_PRIVATE_KEY",
            ),
            (
                &[
                    "--github-bridge-token",
                    "github_pat_hunter2",
                    "--github-api-url",
                    "ftp://h",
                ],
                "GITHUB_API_URL",
            ),
        ] {
            let refusal = parse(arguments).github().err().expect("refused");
            let refusal = format!("{refusal:#}");
            assert!(refusal.contains(name), "{refusal}");
            assert!(!refusal.contains("hunter2"), "{refusal}");
        }
    }
}
