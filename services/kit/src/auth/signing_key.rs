//! Private keys that this process signs tokens with (ES256).

use anyhow::{Context, anyhow};
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use jsonwebtoken::jwk::{AlgorithmParameters, Jwk, ThumbprintHash};
use jsonwebtoken::{Algorithm, DecodingKey, EncodingKey};
use ring::rand::SystemRandom;
use ring::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair};

const PEM: &[u8] = b"-----BEGIN";

/// A private key and its public key.
pub struct SigningKey {
    pub private: EncodingKey,
    pub checking: DecodingKey,
    pub public: PublicKey,
}

/// A P-256 public key in the format of RFC 7517.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PublicKey {
    /// Its thumbprint (RFC 7638).
    pub id: String,
    pub x: String,
    pub y: String,
}

impl SigningKey {
    /// Parses a P-256 key in PKCS#8: PEM, or PEM or DER in base64.
    ///
    /// # Errors
    /// When the text is not such a key. The error does not contain the text.
    pub fn parse(text: &str) -> anyhow::Result<Self> {
        let text = text.trim();
        let bytes = match text.as_bytes().starts_with(PEM) {
            true => text.as_bytes().to_vec(),
            // The decoder's error would reveal part of the key.
            false => BASE64_STANDARD
                .decode(text)
                .map_err(|_| anyhow!("it is neither PEM nor base64"))?,
        };
        let private = match bytes.starts_with(PEM) {
            true => EncodingKey::from_ec_pem(&bytes).context("it is not an EC key in PKCS#8")?,
            false => EncodingKey::from_ec_der(&bytes),
        };
        let key = Jwk::from_encoding_key(&private, Algorithm::ES256)
            .context("it is not a P-256 key in PKCS#8")?;
        Ok(Self {
            checking: DecodingKey::from_jwk(&key)?,
            public: PublicKey::of(&key)?,
            private,
        })
    }
}

impl PublicKey {
    fn of(key: &Jwk) -> anyhow::Result<Self> {
        let AlgorithmParameters::EllipticCurve(point) = &key.algorithm else {
            return Err(anyhow!("it is not an EC key"));
        };
        Ok(Self {
            id: key.thumbprint(ThumbprintHash::SHA256)?,
            x: point.x.clone(),
            y: point.y.clone(),
        })
    }
}

/// Generates a single-line value for API_JWT_SIGNING_KEY.
pub fn generate_signing_key() -> String {
    let key = EcdsaKeyPair::generate_pkcs8(&ECDSA_P256_SHA256_FIXED_SIGNING, &SystemRandom::new());
    BASE64_STANDARD.encode(key.expect("the operating system gives random numbers"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn in_pem(base64: &str) -> String {
        let lines = base64.as_bytes().chunks(64).map(String::from_utf8_lossy);
        let lines = lines.collect::<Vec<_>>().join("\n");
        let label = "PRIVATE KEY";
        format!("-----BEGIN {label}-----\n{lines}\n-----END {label}-----\n")
    }

    #[test]
    fn a_key_is_the_same_in_each_form() {
        let line = generate_signing_key();
        let pem = in_pem(&line);
        let key = SigningKey::parse(&line).expect("a key").public;
        assert_eq!(key.id.len(), 43, "a SHA-256 in base64");
        for form in [
            pem.clone(),
            BASE64_STANDARD.encode(&pem),
            format!(" {line}\n"),
        ] {
            assert_eq!(SigningKey::parse(&form).expect("a key").public, key);
        }
        assert_ne!(generate_signing_key(), line);
    }

    #[test]
    fn invalid_key_is_refused_without_being_echoed() {
        let mut cut = generate_signing_key();
        cut.truncate(100);
        let mut of_another_kind = BASE64_STANDARD
            .decode(generate_signing_key())
            .expect("bytes");
        // The last number of the curve's name: secp256r1 becomes another one.
        of_another_kind[26] = 1;
        let of_another_kind = BASE64_STANDARD.encode(of_another_kind);
        let none = in_pem("aHVudGVyMg==");
        for text in [
            "hunter2!",
            "aHVudGVyMg==",
            "",
            &none,
            &cut,
            &of_another_kind,
        ] {
            let error = SigningKey::parse(text).err().expect("refused");
            let said = format!("{error:?}");
            assert!(text.is_empty() || !said.contains(text), "{said}");
            assert!(!said.contains("hunter2"), "{said}");
        }
    }
}
