//! Sign-in with GitHub: the authorization code flow of an OAuth app, with PKCE.

use anyhow::Context;
use devart_api_base::config::IssuerArgs;
use devart_kit::http_client::{HttpAnswer, HttpClient, HttpError, HttpOptions};
use devart_kit::secret::Secret;
use devart_kit::strong_secret::require_token;
use secrecy::{ExposeSecret, SecretString};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::json;
use url::Url;

use super::account::Visitor;

/// The only scope requested: reading email addresses.
const SCOPE: &str = "user:email";

/// An OAuth app.
pub struct Github {
    client_id: String,
    client_secret: SecretString,
    /// The URL to which GitHub redirects users.
    callback: Url,
    authorize: Url,
    pages: HttpClient,
    api: HttpClient,
}

/// Why GitHub did not identify the user.
#[derive(Debug, thiserror::Error)]
pub enum GithubError {
    #[error("GitHub {0}")]
    Unreachable(#[from] HttpError),
    #[error("GitHub returned {0}")]
    Refused(String),
}

#[derive(Deserialize)]
struct TokenAnswer {
    access_token: Option<SecretString>,
    error: Option<String>,
}

#[derive(Deserialize)]
struct Person {
    id: u64,
    login: String,
    name: Option<String>,
    avatar_url: Option<String>,
}

#[derive(Deserialize)]
struct Address {
    email: String,
    primary: bool,
    verified: bool,
}

impl Github {
    /// Returns `None` if no app is configured.
    ///
    /// # Errors
    /// When a GitHub URL or the app's secret is invalid.
    pub fn new(args: &IssuerArgs, public_url: &Url) -> anyhow::Result<Option<Self>> {
        if args.github_client_id.is_empty() {
            return Ok(None);
        }
        let pages = args.github_url.trim_end_matches('/');
        let secret = args.github_client_secret.expose_secret();
        require_token("API_GITHUB_CLIENT_SECRET", secret, pages)?;
        let client = |url: &str| HttpClient::new(url, HttpOptions::default());
        Ok(Some(Self {
            client_id: args.github_client_id.clone(),
            client_secret: args.github_client_secret.clone(),
            callback: public_url.join("auth/v1/callback")?,
            authorize: Url::parse(&format!("{pages}/login/oauth/authorize"))
                .context("API_GITHUB_URL")?,
            pages: client(pages).context("API_GITHUB_URL")?,
            api: client(&args.github_api_url).context("API_GITHUB_API_URL")?,
        }))
    }

    /// GitHub's authorization page, for the browser whose cookie is `browser`.
    pub fn page(&self, state: &Secret, browser: &Secret) -> Url {
        let mut page = self.authorize.clone();
        page.query_pairs_mut()
            .append_pair("client_id", &self.client_id)
            .append_pair("redirect_uri", self.callback.as_str())
            .append_pair("scope", SCOPE)
            .append_pair("state", &state.text())
            .append_pair("code_challenge", &browser.challenge())
            .append_pair("code_challenge_method", "S256");
        page
    }

    /// The user who returned with this code, in the browser whose cookie is `browser`.
    ///
    /// # Errors
    /// When GitHub is unreachable or rejects the code.
    pub async fn visitor(&self, code: &str, browser: &Secret) -> Result<Visitor, GithubError> {
        let request = json!({
            "client_id": self.client_id,
            "client_secret": self.client_secret.expose_secret(),
            "code": code,
            "redirect_uri": self.callback.as_str(),
            "code_verifier": browser.text(),
        });
        let answer = self.pages.post_json("login/oauth/access_token", &request);
        let answer: TokenAnswer = read(answer.await?)?;
        let token = answer.access_token.ok_or_else(|| {
            GithubError::Refused(answer.error.unwrap_or_else(|| "no token".to_owned()))
        })?;
        let person: Person = read(self.api.get_as("user", &token).await?)?;
        let addresses: Vec<Address> = read(self.api.get_as("user/emails", &token).await?)?;
        let primary = addresses.into_iter().find(|it| it.primary && it.verified);
        Ok(Visitor {
            id: person.id.to_string(),
            email: primary.and_then(|it| devart_kit::mail::address(&it.email)),
            profile: json!({
                "sub": person.id.to_string(), "user_name": person.login, "name": person.name,
                "avatar_url": person.avatar_url,
            }),
        })
    }
}

fn read<T: DeserializeOwned>(answer: HttpAnswer) -> Result<T, GithubError> {
    if !answer.status.is_success() {
        return Err(GithubError::Refused(answer.status.to_string()));
    }
    let read = serde_json::from_slice(&answer.body);
    read.map_err(|_| GithubError::Refused("an invalid response".to_owned()))
}
