//! Digests as the database stores them.

use serde_json::Value;
use sha2::{Digest, Sha256};
use uuid::Uuid;

/// The first 128 bits of a hash. Digests are compared only within one conversation, task, agent or
/// key.
pub fn short(hash: Sha256) -> Uuid {
    Uuid::from_slice(&hash.finalize()[..16]).expect("16 bytes")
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
            assert_eq!(hash.finalize(), Sha256::digest(value.to_string()));
        }
    }
}
