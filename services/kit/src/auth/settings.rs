//! Settings for verifying and signing tokens, read from flags or the environment.

use clap::{Args, ValueEnum};
use secrecy::SecretString;

/// Token verification settings, for every service that users or agents can reach.
#[derive(Debug, Clone, Args)]
pub struct CheckingArgs {
    /// Secret that signs and verifies HS256 tokens; at least 32 bytes.
    #[arg(
        long,
        env = "SUPABASE_JWT_SECRET",
        default_value = "",
        hide_env_values = true
    )]
    pub jwt_secret: SecretString,

    /// Issuers whose tokens are accepted, comma-separated. The first one signs.
    #[arg(long, env = "API_JWT_ISSUERS", default_value = "devart")]
    pub jwt_issuers: String,

    /// URL of the public keys that verify ES256 and RS256 tokens. Default: Supabase Auth's keys, if
    /// SUPABASE_URL is set.
    #[arg(long, env = "SUPABASE_JWKS_URL", default_value = "")]
    pub jwks_url: String,
}

/// Token signing settings, for services that issue tokens.
#[derive(Debug, Clone, Args)]
pub struct SigningArgs {
    /// Token signing algorithm: HS256 (uses SUPABASE_JWT_SECRET) or ES256 (uses
    /// API_JWT_SIGNING_KEY).
    #[arg(
        long,
        env = "API_JWT_ALGORITHM",
        value_enum,
        default_value = "HS256",
        ignore_case = true
    )]
    pub jwt_algorithm: SigningAlgorithm,

    /// P-256 private key (PKCS#8, as PEM or base64). To rotate, list several, comma-separated: all
    /// verify, the first signs.
    #[arg(
        long,
        env = "API_JWT_SIGNING_KEY",
        default_value = "",
        hide_env_values = true
    )]
    pub jwt_signing_key: SecretString,
}

/// The algorithm that signs tokens.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum SigningAlgorithm {
    /// A shared secret that signs and verifies tokens.
    #[value(name = "HS256")]
    Hs256,
    /// A private key whose public key is published.
    #[value(name = "ES256")]
    Es256,
}

impl CheckingArgs {
    /// Adds Supabase Auth at `url` as an accepted issuer, and uses its published keys unless
    /// another key URL is set. An empty `url` changes nothing.
    #[must_use]
    pub fn beside_supabase(mut self, url: &str) -> Self {
        let url = url.trim().trim_end_matches('/');
        if url.is_empty() {
            return self;
        }
        self.jwt_issuers = format!("{},{url}/auth/v1", self.jwt_issuers);
        if self.jwks_url.trim().is_empty() {
            self.jwks_url = format!("{url}/auth/v1/.well-known/jwks.json");
        }
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn settings(jwks_url: &str) -> CheckingArgs {
        CheckingArgs {
            jwt_secret: "".into(),
            jwt_issuers: "devart".to_owned(),
            jwks_url: jwks_url.to_owned(),
        }
    }

    #[test]
    fn supabase_url_sets_the_issuer_and_key_set_url() {
        let beside = settings("").beside_supabase("https://p.example.org/");
        assert_eq!(beside.jwt_issuers, "devart,https://p.example.org/auth/v1");
        assert_eq!(
            beside.jwks_url,
            "https://p.example.org/auth/v1/.well-known/jwks.json"
        );
        let elsewhere = settings("https://keys.example.org").beside_supabase("https://p");
        assert_eq!(elsewhere.jwks_url, "https://keys.example.org");
        assert_eq!(settings("").beside_supabase(" ").jwks_url, "");
    }
}
