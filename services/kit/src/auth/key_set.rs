//! Public keys by their ids, as an issuer publishes them (RFC 7517).

use anyhow::Context;
use jsonwebtoken::{Algorithm, DecodingKey, DecodingKeyKind};
use serde::Deserialize;
use serde_json::Value;

use super::signing_key::SigningKey;

/// The accepted RSA modulus sizes in bytes. Shorter keys are weak, and the library rejects longer
/// ones.
const RSA_BYTES: std::ops::RangeInclusive<usize> = 256..=512;
/// The size of an uncompressed P-256 point.
const POINT_BYTES: usize = 65;

/// Verification keys. Each is bound to one algorithm, regardless of a token's header.
pub struct KeySet(Vec<Key>);

struct Key {
    id: String,
    algorithm: Algorithm,
    key: DecodingKey,
}

impl KeySet {
    /// Parses a JSON Web Key Set. Skips keys that are unusable or meant for another purpose, and
    /// never accepts secrets (`oct`).
    ///
    /// # Errors
    /// When the document is not a key set.
    pub fn parse(document: &[u8]) -> anyhow::Result<Self> {
        #[derive(Deserialize)]
        struct Document {
            keys: Vec<Value>,
        }
        let document: Document =
            serde_json::from_slice(document).context("it is not a JSON Web Key Set")?;
        let published = document.keys.into_iter();
        let published = published.filter_map(|key| serde_json::from_value::<Published>(key).ok());
        Ok(Self(published.filter_map(Published::into_key).collect()))
    }

    /// Returns all keys with this ID and algorithm. IDs are not required to be unique.
    pub fn find(&self, id: &str, algorithm: Algorithm) -> Vec<DecodingKey> {
        let named = |key: &&Key| key.id == id && key.algorithm == algorithm;
        self.0
            .iter()
            .filter(named)
            .map(|it| it.key.clone())
            .collect()
    }
}

impl<'a> FromIterator<&'a SigningKey> for KeySet {
    fn from_iter<T: IntoIterator<Item = &'a SigningKey>>(keys: T) -> Self {
        let checking = keys.into_iter().map(|it| Key {
            id: it.public.id.clone(),
            algorithm: Algorithm::ES256,
            key: it.checking.clone(),
        });
        Self(checking.collect())
    }
}

/// The relevant fields of a JSON Web Key.
#[derive(Deserialize)]
struct Published {
    kid: String,
    kty: String,
    alg: Option<String>,
    r#use: Option<String>,
    key_ops: Option<Vec<String>>,
    crv: Option<String>,
    x: Option<String>,
    y: Option<String>,
    n: Option<String>,
    e: Option<String>,
}

impl Published {
    fn into_key(self) -> Option<Key> {
        let is_for_checking = self.r#use.as_deref().is_none_or(|it| it == "sig")
            && self
                .key_ops
                .as_ref()
                .is_none_or(|it| it.iter().any(|it| it == "verify"));
        let (algorithm, name, key) = match (&*self.kty, self.crv.as_deref()) {
            ("EC", Some("P-256")) => (Algorithm::ES256, "ES256", self.point()?),
            ("RSA", _) => (Algorithm::RS256, "RS256", self.modulus()?),
            _ => return None,
        };
        let is_for_this = self.alg.as_deref().is_none_or(|alg| alg == name);
        (is_for_checking && is_for_this).then_some(Key {
            id: self.kid,
            algorithm,
            key,
        })
    }

    fn point(&self) -> Option<DecodingKey> {
        let key = DecodingKey::from_ec_components(self.x.as_ref()?, self.y.as_ref()?).ok()?;
        let is_whole = matches!(key.try_get_as_bytes(), Ok(bytes) if bytes.len() == POINT_BYTES);
        is_whole.then_some(key)
    }

    fn modulus(&self) -> Option<DecodingKey> {
        let key = DecodingKey::from_rsa_components(self.n.as_ref()?, self.e.as_ref()?).ok()?;
        let DecodingKeyKind::RsaModulusExponent { n, .. } = key.kind() else {
            return None;
        };
        RSA_BYTES.contains(&n.len()).then_some(key)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::signing_key::generate_signing_key;
    use super::*;

    fn key() -> Value {
        let key = SigningKey::parse(&generate_signing_key()).expect("a key");
        json!({"kid": "a", "kty": "EC", "crv": "P-256", "x": key.public.x, "y": key.public.y})
    }

    fn with(name: &str, value: Value) -> Value {
        let mut key = key();
        key[name] = value;
        key
    }

    fn found(keys: Value, algorithm: Algorithm) -> usize {
        let document = json!({ "keys": keys }).to_string();
        let set = KeySet::parse(document.as_bytes()).expect("a set");
        set.find("a", algorithm).len()
    }

    #[test]
    fn a_key_that_cannot_be_used_harms_no_other() {
        let short = json!({"kid": "a", "kty": "RSA", "n": "AQAB", "e": "AQAB"});
        let secret = json!({"kid": "a", "kty": "oct", "k": "aHVudGVyMg", "alg": "HS256"});
        for other in [
            json!(null),
            json!("a key"),
            json!({}),
            with("kid", json!(7)),
            with("kid", Value::Null),
            with("crv", json!("P-384")),
            with("x", json!("AAAA")),
            with("y", json!("not base64!")),
            with("use", json!("enc")),
            with("key_ops", json!(["sign"])),
            with("alg", json!("ES384")),
            with("alg", json!("HS256")),
            short,
            secret,
        ] {
            let keys = json!([other, key()]);
            assert_eq!(found(keys.clone(), Algorithm::ES256), 1, "{other}");
            for algorithm in [Algorithm::HS256, Algorithm::RS256] {
                assert_eq!(found(keys.clone(), algorithm), 0, "{other}");
            }
        }
    }

    #[test]
    fn keys_may_share_an_id_and_have_members_that_we_do_not_know() {
        let other = with("use", json!("sig"));
        let another = with("exp", json!(1_900_000_000));
        assert_eq!(found(json!([key(), other, another]), Algorithm::ES256), 3);
    }

    #[test]
    fn invalid_key_set_is_refused() {
        for document in ["", "<html>", "[]", "{}", r#"{"keys": {}}"#, r#"{"keys": ["#] {
            assert!(KeySet::parse(document.as_bytes()).is_err(), "{document}");
        }
        assert_eq!(found(json!([]), Algorithm::ES256), 0);
    }
}
