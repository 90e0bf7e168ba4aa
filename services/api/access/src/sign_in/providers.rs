//! The external identity providers that users can sign in with.

use devart_api_base::config::IssuerArgs;
use url::Url;

use super::github::Github;
use super::oidc::Oidc;

/// The configured providers. Handlers get them as a request extension, so that the shared state
/// does not depend on the OpenID Connect library.
#[derive(Default)]
pub struct IdentityProviders {
    /// None: GitHub sign-in is disabled.
    pub github: Option<Github>,
    /// None: single sign-on is disabled.
    pub oidc: Option<Oidc>,
}

impl IdentityProviders {
    /// # Errors
    /// When a setting cannot be used.
    pub fn new(args: &IssuerArgs, public_url: &Url) -> anyhow::Result<Self> {
        Ok(Self {
            github: Github::new(args, public_url)?,
            oidc: Oidc::new(args, public_url)?,
        })
    }
}
