//! What Google and Entra need beyond the standards. They are recognized by the paths of their
//! endpoints too, which are the same in national clouds and on custom domains.

use reqwest::Url;
use rmcp::transport::auth::AuthorizationMetadata;

/// The scope that asks for a refresh token.
pub const OFFLINE_ACCESS: &str = "offline_access";

const OPENID_SCOPES: [&str; 3] = ["openid", "profile", "email"];

/// Stands for the user's tenant in the issuer of Entra's endpoints for several tenants.
const TENANT: &str = "{tenantid}";

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Dialect {
    Google,
    Entra,
    Standard,
}

impl Dialect {
    pub fn of(metadata: &AuthorizationMetadata) -> Self {
        let Ok(url) = Url::parse(&metadata.authorization_endpoint) else {
            return Self::Standard;
        };
        let (host, path) = (url.domain().unwrap_or_default(), url.path());
        if host == "accounts.google.com" || path == "/o/oauth2/v2/auth" {
            Self::Google
        } else if host.starts_with("login.microsoftonline.")
            || path.ends_with("/oauth2/v2.0/authorize")
        {
            Self::Entra
        } else {
            Self::Standard
        }
    }

    /// The further parameters of the consent page.
    pub fn consent_parameters(self, needs_prompt: bool) -> &'static [(&'static str, &'static str)] {
        match self {
            // Without the prompt, only an account's first consent gives a refresh token.
            Self::Google => &[("access_type", "offline"), ("prompt", "consent")],
            Self::Standard if needs_prompt => &[("prompt", "consent")],
            // With the prompt, Entra would ask for an admin's approval that it already has.
            _ => &[],
        }
    }

    /// The scopes to send in a refresh. Entra needs them, and leaves `offline_access` out of the
    /// granted ones. It also lists what `.default` stands for, but refuses those scopes beside it.
    /// Salesforce refuses any.
    pub fn refresh_scopes(self, granted: &[String]) -> Option<Vec<String>> {
        let is_default = |scope: &str| scope.ends_with("/.default");
        let has_default = granted.iter().any(|it| is_default(it));
        let named = granted.iter().map(String::as_str);
        let named = named.filter(|it| !has_default || is_default(it) || OPENID_SCOPES.contains(it));
        let named = named.filter(|it| !it.is_empty() && *it != OFFLINE_ACCESS);
        (self == Self::Entra).then(|| named.chain([OFFLINE_ACCESS]).map(str::to_owned).collect())
    }
}

/// Whether `issuer` is Entra's template, and `other` is that template with a tenant's name.
pub fn is_template_of(issuer: &str, other: &str) -> bool {
    let tenant = || {
        let (before, after) = issuer.split_once(TENANT)?;
        let other = other.trim_end_matches('/').strip_prefix(before)?;
        let is_in_path = before.matches('/').count() > 2;
        other.strip_suffix(after).filter(|_| is_in_path)
    };
    tenant().is_some_and(|it| !it.is_empty() && !it.contains('/'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entra_is_not_asked_for_default_and_its_parts_together() {
        let granted = ["api://x/notes", "openid", "api://x/.default"].map(str::to_owned);
        let scopes = Dialect::Entra.refresh_scopes(&granted).expect("scopes");
        assert_eq!(scopes, ["openid", "api://x/.default", OFFLINE_ACCESS]);
    }
}
