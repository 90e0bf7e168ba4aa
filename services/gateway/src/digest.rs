//! Digests as the database stores them.

use ring::digest::{Context, Digest, SHA256};
use serde_json::Value;
use uuid::Uuid;

/// SHA-256 for large inputs. On a processor without SHA instructions, `ring` is about twice as fast
/// as `sha2`.
#[derive(Clone)]
pub struct Sha256(Context);

impl Sha256 {
    pub fn new() -> Self {
        Self(Context::new(&SHA256))
    }

    pub fn new_with_prefix(bytes: impl AsRef<[u8]>) -> Self {
        let mut hash = Self::new();
        hash.update(bytes);
        hash
    }

    pub fn update(&mut self, bytes: impl AsRef<[u8]>) {
        self.0.update(bytes.as_ref());
    }

    pub fn finalize(self) -> Digest {
        self.0.finish()
    }
}

/// The first 128 bits of a hash. Digests are compared only within one conversation, task, agent or
/// key.
pub fn short(hash: Sha256) -> Uuid {
    Uuid::from_slice(&hash.finalize().as_ref()[..16]).expect("16 bytes")
}

/// Hashes `value` with sorted keys and no spaces. A list's items share one small buffer.
pub fn add_json(hash: &mut Sha256, value: &Value) {
    let Value::Array(items) = value else {
        return hash.update(value.to_string());
    };
    let mut json = Vec::new();
    hash.update("[");
    for item in items {
        serde_json::to_writer(&mut json, item).expect("a value can be written to memory");
        hash.update(&json);
        json.clear();
        json.push(b',');
    }
    hash.update("]");
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use sha2::Digest as _;

    use super::*;

    #[test]
    fn stored_digests_are_those_of_the_compact_text() {
        for value in [
            json!([]),
            json!([{"b": "é\n", "a": [1.5]}, null]),
            json!("x"),
        ] {
            let mut hash = Sha256::new();
            add_json(&mut hash, &value);
            assert_eq!(
                hash.finalize().as_ref(),
                &sha2::Sha256::digest(value.to_string())[..]
            );
        }
    }
}
