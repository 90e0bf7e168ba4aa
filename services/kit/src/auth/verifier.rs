//! Verifies JWTs and identifies their callers.

use anyhow::{Context, ensure};
use jsonwebtoken::{Algorithm, DecodingKey, Validation};
use secrecy::ExposeSecret;
use serde_json::{Map, Value};
use uuid::Uuid;

use super::error::{AuthError, AuthResult};
use super::identity::Identity;
use super::key_set::KeySet;
use super::registered_claims::{self, text};
use super::remote_keys::RemoteKeys;
use super::settings::CheckingArgs;
use super::signing_key::SigningKey;
use crate::config::comma_separated;
use crate::db::{Caller, Role};
use crate::strong_secret::require_signing_secret;

/// Longer tokens are rejected without parsing. No real session needs this much.
const MOST_BYTES: usize = 16 * 1024;

/// Checks tokens: HS256 with the secret, ES256 and RS256 with published keys, and nothing else.
pub struct Verifier {
    /// `None` if HS256 tokens are not accepted.
    secret: Option<DecodingKey>,
    /// The public keys of this process's signing keys.
    own: KeySet,
    published: Option<RemoteKeys>,
    issuers: Vec<String>,
}

impl Verifier {
    /// Without a secret, accepts only tokens that are signed with a published key.
    ///
    /// # Errors
    /// When a setting is invalid, or no token could be accepted.
    pub fn new(settings: &CheckingArgs) -> anyhow::Result<Self> {
        Self::trusting(settings, &[])
    }

    /// Like [`Self::new`], but also accepts tokens signed with the keys in `own`.
    pub(super) fn trusting(settings: &CheckingArgs, own: &[SigningKey]) -> anyhow::Result<Self> {
        let secret = settings.jwt_secret.expose_secret();
        let url = settings.jwks_url.trim();
        if !secret.is_empty() || (url.is_empty() && own.is_empty()) {
            require_signing_secret(secret)?;
        }
        let issuers = comma_separated(&settings.jwt_issuers);
        ensure!(
            !issuers.is_empty(),
            "API_JWT_ISSUERS is empty: no token could be accepted"
        );
        let published = (!url.is_empty()).then(|| RemoteKeys::new(url)).transpose();
        Ok(Self {
            secret: (!secret.is_empty())
                .then(|| DecodingKey::from_secret(secret.as_bytes()))
                .transpose()?,
            own: own.iter().collect(),
            published: published
                .context("SUPABASE_JWKS_URL, by default below SUPABASE_URL, cannot be used")?,
            issuers,
        })
    }

    /// The issuer of the tokens that this installation signs.
    pub(super) fn first_issuer(&self) -> &str {
        &self.issuers[0]
    }

    /// Verifies a token. Returns its identity, and the role and claims for the database.
    ///
    /// # Errors
    /// `Refused` when the token is forged, expired, for another audience, or identifies neither a
    /// user nor an agent.
    pub async fn verify(&self, token: &str) -> AuthResult<(Identity, Caller)> {
        let claims = self.signed_claims(token).await?;
        registered_claims::check(&claims, &self.issuers, registered_claims::now())?;
        let role = text(&claims, "role").and_then(Role::from_claim);
        let id = text(&claims, "sub").and_then(|sub| Uuid::parse_str(sub).ok());
        let (identity, role) = match (role, id) {
            (Some(Role::Authenticated), Some(id)) => {
                let email = text(&claims, "email").map(str::to_owned);
                (Identity::Person { id, email }, Role::Authenticated)
            }
            (Some(Role::DevartAgent), Some(id)) => (agent(id, &claims)?, Role::DevartAgent),
            _ => {
                return Err(AuthError::refused(
                    "the token identifies neither a user nor an agent",
                ));
            }
        };
        Ok((identity, Caller::new(role, &Value::Object(claims))))
    }

    /// Returns a token's claims if it is signed with a trusted key.
    async fn signed_claims(&self, token: &str) -> AuthResult<Map<String, Value>> {
        if token.len() > MOST_BYTES {
            return Err(AuthError::refused("the token is too long"));
        }
        let header = jsonwebtoken::decode_header(token).map_err(|_| forged())?;
        // No critical header extension is supported (RFC 7515, 4.1.11).
        if header.crit.is_some() {
            return Err(forged());
        }
        let claims = match header.alg {
            // There is only one secret, so the key ID is ignored.
            Algorithm::HS256 => {
                let secret = self.secret.as_ref();
                secret.and_then(|secret| claims_signed_with(secret, Algorithm::HS256, token))
            }
            algorithm @ (Algorithm::ES256 | Algorithm::RS256) => {
                let keys = self.keys(header.kid.as_deref(), algorithm).await?;
                let mut keys = keys.iter();
                keys.find_map(|key| claims_signed_with(key, algorithm, token))
            }
            _ => None,
        };
        claims.ok_or_else(forged)
    }

    /// Returns the candidate keys for a token's key ID and algorithm.
    async fn keys(&self, id: Option<&str>, algorithm: Algorithm) -> AuthResult<Vec<DecodingKey>> {
        let Some(id) = id else {
            return Err(AuthError::refused("the token has no key ID"));
        };
        let own = self.own.find(id, algorithm);
        match &self.published {
            Some(published) if own.is_empty() => published.find(id, algorithm).await,
            _ => Ok(own),
        }
    }
}

/// The identity of an agent token, which may be scoped to a task.
fn agent(id: Uuid, claims: &Map<String, Value>) -> AuthResult<Identity> {
    if !claims.contains_key("task_id") {
        return Ok(Identity::Agent { id });
    }
    let task_id = text(claims, "task_id").and_then(|id| Uuid::parse_str(id).ok());
    let task_id =
        task_id.ok_or_else(|| AuthError::refused("the token does not identify a task"))?;
    Ok(Identity::AgentOnTask { id, task_id })
}

fn forged() -> AuthError {
    AuthError::refused("the token is malformed or its signature is wrong")
}

fn claims_signed_with(
    key: &DecodingKey,
    algorithm: Algorithm,
    token: &str,
) -> Option<Map<String, Value>> {
    let mut validation = Validation::new(algorithm);
    // `registered_claims` checks these claims.
    validation.required_spec_claims.clear();
    validation.validate_exp = false;
    validation.validate_aud = false;
    let decoded = jsonwebtoken::decode(token, key, &validation);
    decoded.map(|data| data.claims).ok()
}

#[cfg(test)]
mod tests {
    use jsonwebtoken::{EncodingKey, Header};
    use serde_json::json;

    use super::super::signing_key::generate_signing_key;
    use super::*;

    const SECRET: &str = "a-test-secret-of-thirty-two-bytes";

    fn settings(secret: &str, jwks_url: &str) -> CheckingArgs {
        CheckingArgs {
            jwt_secret: secret.into(),
            jwt_issuers: "devart, other".to_owned(),
            jwks_url: jwks_url.to_owned(),
        }
    }

    fn verifier() -> Verifier {
        Verifier::new(&settings(SECRET, "")).expect("valid")
    }

    fn claims() -> Value {
        json!({
            "sub": Uuid::nil(), "role": "authenticated", "aud": "authenticated", "iss": "devart",
            "exp": registered_claims::now() as i64 + 60, "email": "a@example.org",
        })
    }

    fn sign(header: &Header, claims: &Value, secret: &str) -> String {
        let key = EncodingKey::from_secret(secret.as_bytes()).expect("a secret");
        jsonwebtoken::encode(header, claims, &key).expect("signable")
    }

    async fn is_refused(verifier: &Verifier, token: &str) -> bool {
        matches!(verifier.verify(token).await, Err(AuthError::Refused(_)))
    }

    #[tokio::test]
    async fn valid_token_identifies_its_user() {
        let mut header = Header::new(Algorithm::HS256);
        for id in [None, Some("of Supabase's own".to_owned())] {
            header.kid = id;
            let token = sign(&header, &claims(), SECRET);
            let (identity, caller) = verifier().verify(&token).await.expect("good");
            let email = Some("a@example.org".to_owned());
            let id = Uuid::nil();
            assert_eq!(identity, Identity::Person { id, email });
            assert_eq!(caller.role(), "authenticated");
        }
    }

    #[tokio::test]
    async fn token_with_a_bad_expiry_subject_or_role_is_refused() {
        for (name, value) in [
            ("exp", json!(1)),
            ("sub", json!("not a uuid")),
            ("sub", Value::Null),
            ("role", json!("service_role")),
            ("role", json!("anon")),
            ("role", Value::Null),
        ] {
            let mut claims = claims();
            claims[name] = value;
            let token = sign(&Header::default(), &claims, SECRET);
            assert!(is_refused(&verifier(), &token).await, "{claims}");
        }
    }

    #[tokio::test]
    async fn other_algorithms_secrets_and_shapes_are_refused() {
        let good = sign(&Header::default(), &claims(), SECRET);
        let (unsigned, signature) = good.rsplit_once('.').expect("three parts");
        let critical = Header {
            crit: Some(vec!["b64".to_owned()]),
            ..Header::default()
        };
        for token in [
            sign(&Header::new(Algorithm::HS512), &claims(), SECRET),
            sign(&Header::default(), &claims(), "another secret"),
            sign(&critical, &claims(), SECRET),
            // {"alg":"none"}
            format!(
                "eyJhbGciOiJub25lIn0.{}.",
                &unsigned[unsigned.find('.').expect("two") + 1..]
            ),
            "eyJhbGciOiJub25lIn0.e30.".to_owned(),
            String::new(),
            "..".to_owned(),
            format!("{unsigned}."),
            unsigned.to_owned(),
            good[..good.len() - 1].to_owned(),
            format!("{good}.{signature}"),
            format!(" {good}"),
            format!("{good}="),
        ] {
            assert!(is_refused(&verifier(), &token).await, "{token}");
        }
    }

    #[tokio::test]
    async fn a_token_that_is_too_long_is_refused_unread() {
        let mut claims = claims();
        claims["more"] = "x".repeat(MOST_BYTES).into();
        let token = sign(&Header::default(), &claims, SECRET);
        let refused = verifier().verify(&token).await.expect_err("refused");
        assert!(refused.to_string().contains("too long"), "{refused}");
    }

    #[tokio::test]
    async fn algorithm_confusion_and_wrong_key_ids_are_refused() {
        let key = SigningKey::parse(&generate_signing_key()).expect("a key");
        let own = std::slice::from_ref(&key);
        let verifier = Verifier::trusting(&settings(SECRET, ""), own).expect("valid");
        let mut header = Header::new(Algorithm::ES256);
        header.kid = Some(key.public.id.clone());
        let token = jsonwebtoken::encode(&header, &claims(), &key.private).expect("signable");
        assert!(verifier.verify(&token).await.is_ok());
        // As whoever reads the published key can make one.
        let public = key.checking.try_get_as_bytes().expect("a point");
        let confused = EncodingKey::from_secret(public).expect("a secret");
        header.alg = Algorithm::HS256;
        let token = jsonwebtoken::encode(&header, &claims(), &confused).expect("signable");
        assert!(is_refused(&verifier, &token).await);
        header.alg = Algorithm::ES256;
        for id in [None, Some("another".to_owned())] {
            header.kid = id;
            let token = jsonwebtoken::encode(&header, &claims(), &key.private).expect("signable");
            assert!(is_refused(&verifier, &token).await, "{header:?}");
        }
    }

    #[tokio::test]
    async fn secret_signed_tokens_are_refused_without_a_configured_secret() {
        let verifier = Verifier::new(&settings("", "http://127.0.0.1:9/keys")).expect("valid");
        // HMAC pads a key with zeros, so the first signs as the empty key, which the library refuses.
        for secret in ["\0", SECRET] {
            let token = sign(&Header::default(), &claims(), secret);
            assert!(is_refused(&verifier, &token).await);
        }
    }

    #[test]
    fn settings_that_accept_no_token_or_any_token_are_refused_at_startup() {
        let no_issuer = CheckingArgs {
            jwt_issuers: " , ".to_owned(),
            ..settings(SECRET, "")
        };
        for (settings, name) in [
            (settings("", ""), "SUPABASE_JWT_SECRET"),
            (
                settings("short", "http://127.0.0.1/keys"),
                "SUPABASE_JWT_SECRET",
            ),
            (settings(SECRET, "keys.example.org"), "SUPABASE_JWKS_URL"),
            (no_issuer, "API_JWT_ISSUERS"),
        ] {
            let error = Verifier::new(&settings).err().expect("refused");
            assert!(format!("{error:#}").contains(name), "{error:#}");
        }
    }
}
