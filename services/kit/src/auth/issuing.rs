//! Signs tokens: user sessions of the embedded issuer, and tokens that agents get for their keys.

use std::time::Duration;

use anyhow::{Context, ensure};
use jsonwebtoken::{Algorithm, EncodingKey, Header};
use secrecy::ExposeSecret;
use serde_json::{Map, Value, json};
use uuid::Uuid;

use super::error::AuthResult;
use super::identity::Identity;
use super::presented_key::PresentedKey;
use super::registered_claims::{AUDIENCE, now};
use super::settings::{CheckingArgs, SigningAlgorithm, SigningArgs};
use super::signing_key::{PublicKey, SigningKey};
use super::verifier::Verifier;
use crate::config::comma_separated;
use crate::db::{Caller, Role};
use crate::strong_secret::require_signing_secret;

/// How long an agent's exchanged token lasts.
pub const AGENT_TOKEN_LIFETIME: Duration = Duration::from_secs(15 * 60);
/// How long a user's access token lasts.
pub const SESSION_LIFETIME: Duration = Duration::from_secs(60 * 60);

/// The task lease that an agent token can be scoped to. Such a token is valid only for this task
/// and only during the lease, which the database checks on each call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TaskLease {
    pub task_id: Uuid,
    pub attempt: i32,
    pub lease_token: Uuid,
}

/// The program in a sandbox. It acts for the leased task while the sandbox runs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SandboxProgram {
    pub sandbox_id: Uuid,
    pub agent_id: Uuid,
    /// The ID of the key with which the agent requested the sandbox. `None` if a user requested it.
    pub key_id: Option<String>,
    pub lease: TaskLease,
}

/// Verifies tokens, and signs the tokens that this installation issues.
pub struct Tokens {
    verifier: Verifier,
    header: Header,
    key: EncodingKey,
    published: Vec<PublicKey>,
}

impl Tokens {
    /// Signs as the first issuer, with the configured algorithm.
    ///
    /// # Errors
    /// When a setting is invalid.
    pub fn new(checking: &CheckingArgs, signing: &SigningArgs) -> anyhow::Result<Self> {
        let keys = comma_separated(signing.jwt_signing_key.expose_secret());
        let keys = keys.iter().map(|key| SigningKey::parse(key));
        let keys: Vec<_> = keys
            .collect::<Result<_, _>>()
            .context("API_JWT_SIGNING_KEY")?;
        let verifier = Verifier::trusting(checking, &keys)?;
        match signing.jwt_algorithm {
            SigningAlgorithm::Hs256 => Self::with_secret(verifier, checking),
            SigningAlgorithm::Es256 => Self::with_keys(verifier, keys),
        }
    }

    fn with_secret(verifier: Verifier, checking: &CheckingArgs) -> anyhow::Result<Self> {
        let secret = checking.jwt_secret.expose_secret();
        require_signing_secret(secret)?;
        Ok(Self {
            verifier,
            header: Header::new(Algorithm::HS256),
            key: EncodingKey::from_secret(secret.as_bytes())?,
            published: Vec::new(),
        })
    }

    fn with_keys(verifier: Verifier, keys: Vec<SigningKey>) -> anyhow::Result<Self> {
        ensure!(
            !keys.is_empty(),
            "API_JWT_ALGORITHM is ES256, which requires a key: set API_JWT_SIGNING_KEY"
        );
        let mut header = Header::new(Algorithm::ES256);
        header.kid = Some(keys[0].public.id.clone());
        Ok(Self {
            verifier,
            header,
            key: keys[0].private.clone(),
            published: keys.into_iter().map(|key| key.public).collect(),
        })
    }

    /// Verifies a token. Returns its identity, and the role and claims for the database.
    ///
    /// # Errors
    /// `Refused` when the token is forged, expired, for another audience, or identifies neither a
    /// user nor an agent.
    pub async fn verify(&self, token: &str) -> AuthResult<(Identity, Caller)> {
        self.verifier.verify(token).await
    }

    /// The public keys that verify this installation's tokens. Empty when signing with a secret.
    pub fn published_keys(&self) -> &[PublicKey] {
        &self.published
    }

    /// The role and claims of an agent that authenticated with its key.
    pub fn agent_caller(&self, agent_id: Uuid, key: &PresentedKey) -> Caller {
        Caller::new(
            Role::DevartAgent,
            &self.agent_claims(agent_id, Some(key.id())),
        )
    }

    /// Issues a token of [`AGENT_TOKEN_LIFETIME`] to an agent that presented its key. A lease
    /// scopes it to that task. On each call the database checks that the key and lease are still
    /// valid.
    ///
    /// # Errors
    /// When signing fails.
    pub fn issue_for_agent(
        &self,
        agent_id: Uuid,
        key: &PresentedKey,
        lease: Option<TaskLease>,
    ) -> AuthResult<String> {
        let mut claims = self.agent_claims(agent_id, Some(key.id()));
        if let Some(lease) = lease {
            add_lease(&mut claims, lease);
        }
        self.sign(claims, AGENT_TOKEN_LIFETIME)
            .map(|(token, _)| token)
    }

    /// Issues a token of [`AGENT_TOKEN_LIFETIME`] for the program in a sandbox. The token is
    /// backdated by `age`, so reissuing does not extend it. It is valid only while the sandbox runs
    /// and its lease and key remain valid.
    ///
    /// # Errors
    /// When signing fails.
    pub fn issue_for_sandbox(&self, program: &SandboxProgram, age: Duration) -> AuthResult<String> {
        let mut claims = self.agent_claims(program.agent_id, program.key_id.as_deref());
        add_lease(&mut claims, program.lease);
        claims["sandbox_id"] = json!(program.sandbox_id);
        let issued_at = now() as i64 - age.as_secs() as i64;
        self.sign_as_of(issued_at, claims, AGENT_TOKEN_LIFETIME)
            .map(|(token, _)| token)
    }

    /// Issues a user's access token of [`SESSION_LIFETIME`], and returns it with its expiry in Unix
    /// time. `claims` has the session and user claims. The standard claims are added here.
    ///
    /// # Errors
    /// When signing fails.
    pub fn issue_for_person(
        &self,
        user_id: Uuid,
        claims: Map<String, Value>,
    ) -> AuthResult<(String, i64)> {
        let mut claims = Value::Object(claims);
        claims["sub"] = json!(user_id);
        claims["role"] = json!(Role::Authenticated.as_str());
        claims["aud"] = json!(AUDIENCE);
        claims["iss"] = json!(self.verifier.first_issuer());
        self.sign(claims, SESSION_LIFETIME)
    }

    fn agent_claims(&self, agent_id: Uuid, key_id: Option<&str>) -> Value {
        let mut claims = json!({
            "sub": agent_id,
            "role": Role::DevartAgent.as_str(),
            "aud": AUDIENCE,
            "iss": self.verifier.first_issuer(),
        });
        if let Some(key_id) = key_id {
            claims["key_id"] = json!(key_id);
        }
        claims
    }

    fn sign(&self, claims: Value, lifetime: Duration) -> AuthResult<(String, i64)> {
        self.sign_as_of(now() as i64, claims, lifetime)
    }

    fn sign_as_of(
        &self,
        issued_at: i64,
        mut claims: Value,
        lifetime: Duration,
    ) -> AuthResult<(String, i64)> {
        let expires_at = issued_at + lifetime.as_secs() as i64;
        claims["iat"] = json!(issued_at);
        claims["exp"] = json!(expires_at);
        let token = jsonwebtoken::encode(&self.header, &claims, &self.key)?;
        Ok((token, expires_at))
    }
}

fn add_lease(claims: &mut Value, lease: TaskLease) {
    claims["task_id"] = json!(lease.task_id);
    claims["attempt"] = json!(lease.attempt);
    claims["lease_token"] = json!(lease.lease_token);
}

#[cfg(test)]
mod tests {
    use super::super::signing_key::generate_signing_key;
    use super::*;

    const SECRET: &str = "a-test-secret-of-thirty-two-bytes";

    fn tokens(secret: &str, algorithm: SigningAlgorithm, keys: &str) -> anyhow::Result<Tokens> {
        let checking = CheckingArgs {
            jwt_secret: secret.into(),
            jwt_issuers: "devart".to_owned(),
            jwks_url: String::new(),
        };
        let signing = SigningArgs {
            jwt_algorithm: algorithm,
            jwt_signing_key: keys.into(),
        };
        Tokens::new(&checking, &signing)
    }

    fn session(tokens: &Tokens) -> String {
        let more = json!({"session_id": "s", "sub": "another", "role": "service_role"});
        let more = more.as_object().expect("an object").clone();
        let issued = tokens.issue_for_person(Uuid::from_u128(7), more);
        issued.expect("signable").0
    }

    #[tokio::test]
    async fn issued_tokens_verify_with_any_signing_method() {
        let key = generate_signing_key();
        for tokens in [
            tokens(SECRET, SigningAlgorithm::Hs256, ""),
            tokens(SECRET, SigningAlgorithm::Es256, &key),
            tokens("", SigningAlgorithm::Es256, &key),
        ] {
            let tokens = tokens.expect("valid");
            let id = Uuid::from_u128(7);
            let presented = PresentedKey::parse(&devart_core::api_key::generate()).expect("valid");
            let agent = tokens.issue_for_agent(id, &presented, None);
            let (identity, _) = tokens
                .verify(&agent.expect("signable"))
                .await
                .expect("good");
            assert_eq!(identity, Identity::Agent { id });
            let lease = TaskLease {
                task_id: Uuid::from_u128(8),
                attempt: 1,
                lease_token: Uuid::from_u128(9),
            };
            let on_task = tokens.issue_for_agent(id, &presented, Some(lease));
            let (identity, _) = tokens
                .verify(&on_task.expect("signable"))
                .await
                .expect("good");
            let task_id = lease.task_id;
            assert_eq!(identity, Identity::AgentOnTask { id, task_id });
            let program = SandboxProgram {
                sandbox_id: Uuid::from_u128(10),
                agent_id: id,
                key_id: None,
                lease,
            };
            let in_sandbox = tokens.issue_for_sandbox(&program, Duration::ZERO);
            let in_sandbox = in_sandbox.expect("signable");
            let (identity, caller) = tokens.verify(&in_sandbox).await.expect("good");
            assert_eq!(identity, Identity::AgentOnTask { id, task_id });
            assert!(caller.claims().contains("sandbox_id"));
            assert!(!caller.claims().contains("key_id"));
            let outlived = tokens.issue_for_sandbox(&program, AGENT_TOKEN_LIFETIME * 2);
            let outlived = outlived.expect("signable");
            assert!(tokens.verify(&outlived).await.is_err());
            let (identity, caller) = tokens.verify(&session(&tokens)).await.expect("good");
            assert_eq!(identity.id(), id, "what was added replaces nothing");
            assert!(caller.claims().contains(r#""session_id":"s""#));
        }
    }

    #[tokio::test]
    async fn changing_the_signing_key_ends_no_session() {
        let (old, new) = (generate_signing_key(), generate_signing_key());
        let by_secret = tokens(SECRET, SigningAlgorithm::Hs256, &old).expect("valid");
        let by_old = tokens(SECRET, SigningAlgorithm::Es256, &old).expect("valid");
        let both = format!("{new},{old}");
        let by_new = tokens(SECRET, SigningAlgorithm::Es256, &both).expect("valid");
        for (before, after) in [
            (&by_secret, &by_old),
            (&by_old, &by_new),
            (&by_old, &by_secret),
        ] {
            assert!(after.verify(&session(before)).await.is_ok());
        }
        assert!(by_old.verify(&session(&by_new)).await.is_err());
        let published = |tokens: &Tokens| tokens.published_keys().len();
        assert_eq!([&by_secret, &by_old, &by_new].map(published), [0, 1, 2]);
    }

    #[test]
    fn unusable_signing_key_is_refused_by_name() {
        let key = generate_signing_key();
        for (secret, algorithm, keys, name) in [
            ("", SigningAlgorithm::Hs256, &*key, "SUPABASE_JWT_SECRET"),
            (
                "short",
                SigningAlgorithm::Es256,
                &*key,
                "SUPABASE_JWT_SECRET",
            ),
            (SECRET, SigningAlgorithm::Es256, "", "API_JWT_SIGNING_KEY"),
            (SECRET, SigningAlgorithm::Hs256, "x", "API_JWT_SIGNING_KEY"),
        ] {
            let error = tokens(secret, algorithm, keys).err().expect("refused");
            assert!(format!("{error:#}").contains(name), "{error:#}");
        }
    }
}
