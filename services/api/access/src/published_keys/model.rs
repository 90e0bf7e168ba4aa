//! Public keys as clients read them (RFC 7517).

use devart_kit::auth::PublicKey;
use serde::Serialize;
use utoipa::ToSchema;

/// The keys that verify this API's tokens.
#[derive(Debug, Serialize, ToSchema)]
pub struct PublishedKeys {
    /// The first key signs new tokens. Empty when tokens are signed with a secret.
    pub keys: Vec<PublishedKey>,
}

/// A public key on the P-256 curve.
#[derive(Debug, Serialize, ToSchema)]
pub struct PublishedKey {
    /// The key ID used in tokens.
    pub kid: String,
    #[schema(example = "EC")]
    pub kty: &'static str,
    #[schema(example = "P-256")]
    pub crv: &'static str,
    #[schema(example = "ES256")]
    pub alg: &'static str,
    #[schema(example = "sig")]
    pub r#use: &'static str,
    pub x: String,
    pub y: String,
}

impl From<&PublicKey> for PublishedKey {
    fn from(key: &PublicKey) -> Self {
        Self {
            kid: key.id.clone(),
            kty: "EC",
            crv: "P-256",
            alg: "ES256",
            r#use: "sig",
            x: key.x.clone(),
            y: key.y.clone(),
        }
    }
}
