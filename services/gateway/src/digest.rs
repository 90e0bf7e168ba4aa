//! Digests as the database stores them.

use sha2::{Digest, Sha256};
use uuid::Uuid;

/// The first 128 bits. Digests are compared only within one conversation, task, agent or key.
pub fn short(hash: Sha256) -> Uuid {
    Uuid::from_slice(&hash.finalize()[..16]).expect("16 bytes")
}
