//! Single-use secrets: refresh tokens, emailed links, codes and GitHub OAuth state. The database
//! stores their hashes.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use sha2::{Digest, Sha256};

const BYTES: usize = 32;

/// A random 256-bit secret. Only [`text`](Self::text) exposes its value.
#[derive(Clone, PartialEq, Eq)]
pub struct Secret([u8; BYTES]);

impl Secret {
    /// Generates a secret.
    pub fn random() -> Self {
        Self(rand::random())
    }

    /// Parses a presented secret. Returns `None` if the format is wrong.
    pub fn parse(text: &str) -> Option<Self> {
        let mut bytes = [0; BYTES];
        hex::decode_to_slice(text, &mut bytes).ok()?;
        Some(Self(bytes))
    }

    /// The hex encoding that is sent to clients.
    pub fn text(&self) -> String {
        hex::encode(self.0)
    }

    /// The hash that is stored.
    pub fn sha256(&self) -> [u8; BYTES] {
        Sha256::digest(self.0).into()
    }

    /// The PKCE challenge (S256) with this secret as the verifier.
    pub fn challenge(&self) -> String {
        URL_SAFE_NO_PAD.encode(Sha256::digest(self.text()))
    }

    /// Encrypts another secret with this one, as a one-time pad: never seal two different secrets
    /// with the same one. This lets a refresh token's successor be returned again without being
    /// stored in plaintext.
    pub fn seal(&self, other: &Self) -> [u8; BYTES] {
        let mut sealed: [u8; BYTES] = Sha256::new()
            .chain_update("sealed with")
            .chain_update(self.0)
            .finalize()
            .into();
        for (byte, others) in sealed.iter_mut().zip(other.0) {
            *byte ^= others;
        }
        sealed
    }

    /// Decrypts a secret that was sealed with this one.
    pub fn unseal(&self, sealed: &str) -> Option<Self> {
        // Sealing is an XOR, so it is its own inverse.
        Self::parse(sealed).map(|sealed| Self(self.seal(&sealed)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secret_round_trips_as_text() {
        let secret = Secret::random();
        assert!(Secret::parse(&secret.text()) == Some(secret.clone()));
        assert!(secret != Secret::random());
        for text in ["", "ab", &"x".repeat(64), &"a".repeat(66)] {
            assert!(Secret::parse(text).is_none(), "{text}");
        }
    }

    #[test]
    fn only_the_previous_token_unseals_its_successor() {
        let (first, next) = (Secret::random(), Secret::random());
        let sealed = hex::encode(first.seal(&next));
        assert!(first.unseal(&sealed) == Some(next.clone()));
        assert!(Secret::random().unseal(&sealed) != Some(next.clone()));
        assert_ne!(sealed, next.text());
    }

    #[test]
    fn a_challenge_is_that_of_rfc_7636() {
        let secret = Secret([0; BYTES]);
        assert_eq!(secret.challenge().len(), 43);
        let verifier = Sha256::digest("0".repeat(64));
        assert_eq!(secret.challenge(), URL_SAFE_NO_PAD.encode(verifier));
    }
}
