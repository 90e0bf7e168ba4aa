//! A list of JSON texts as it is stored: each is named by a digest of itself and all before it, so
//! a conversation that grows shares everything but its new messages.

use std::borrow::Cow;

use sha2::{Digest, Sha256};
use uuid::Uuid;

/// The parts and their digests, first to last.
pub struct Chain<'a> {
    pub digests: Vec<Uuid>,
    pub parts: Vec<Cow<'a, str>>,
}

impl<'a> Chain<'a> {
    pub fn of(parts: impl Iterator<Item = Cow<'a, str>>) -> Self {
        let parts: Vec<_> = parts.collect();
        let digests = parts.iter().scan(Uuid::nil(), |previous, part| {
            *previous = short(Sha256::new_with_prefix(*previous).chain_update(part.as_bytes()));
            Some(*previous)
        });
        Self {
            digests: digests.collect(),
            parts,
        }
    }
}

/// The first 128 bits. Digests are compared only within one task or agent.
pub fn short(hash: Sha256) -> Uuid {
    Uuid::from_slice(&hash.finalize()[..16]).expect("16 bytes")
}
