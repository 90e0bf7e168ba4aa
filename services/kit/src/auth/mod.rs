//! Authenticates callers: a user with a JWT, an agent with a key or a JWT, or a service account
//! with a key. Each service extracts the credentials from its requests and formats its own errors.
//!
//! [`Verifier`] checks tokens for every service, and [`Tokens`] also signs them. The configured
//! keys determine the accepted algorithms: each key has one, and a token is checked only against
//! keys of the algorithm in its header.

mod error;
mod identity;
mod issuing;
mod key_set;
mod presented_key;
mod registered_claims;
mod remote_keys;
mod settings;
mod signing_key;
mod verifier;

pub use error::{AuthError, AuthResult};
pub use identity::Identity;
pub use issuing::{AGENT_TOKEN_LIFETIME, SESSION_LIFETIME, SandboxProgram, TaskLease, Tokens};
pub use presented_key::PresentedKey;
pub use registered_claims::AUDIENCE;
pub use settings::{CheckingArgs, SigningAlgorithm, SigningArgs};
pub use signing_key::{PublicKey, generate_signing_key};
pub use verifier::Verifier;
