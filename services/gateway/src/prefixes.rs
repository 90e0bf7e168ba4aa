//! Digests of the beginnings of a prompt, by which the database finds a conversation's earlier turn
//! even if it stores no prompts.

use sha2::{Digest, Sha256};
use uuid::Uuid;

use crate::digest;
use crate::request::ModelRequest;

/// The shortest prefix, in bytes. Providers cache no prompt below 1,024 tokens.
const SHORTEST: usize = 4096;

/// The digests of a prompt's prefixes. Each prefix is a quarter longer than the one before, so the
/// last covers at least 80% of the prompt.
pub fn of(request: &ModelRequest) -> Vec<Uuid> {
    let (mut hash, mut digests) = (Sha256::new(), Vec::new());
    let (mut read, mut next) = (0, SHORTEST);
    for member in [
        "tools",
        "system",
        "instructions",
        "systemInstruction",
        request.route.conversation_member(),
    ] {
        let mut text = request.raw(member).unwrap_or_default().as_bytes();
        while read + text.len() > next {
            let (head, tail) = text.split_at(next - read);
            hash.update(head);
            digests.push(digest::short(hash.clone()));
            (text, read, next) = (tail, next, next + next / 4);
        }
        hash.update(text);
        read += text.len();
    }
    digests
}
