//! Digests of the beginnings of a prompt, by which the database finds a conversation's earlier turn
//! even if it stores no prompts.

use uuid::Uuid;

use crate::digest::{self, Sha256};
use crate::request::ModelRequest;

/// The shortest prefix, in bytes. Providers cache no prompt below 1,024 tokens.
const SHORTEST: usize = 4096;

/// The digests of a prompt's prefixes. Each prefix is a quarter longer than the one before, so the
/// last covers at least 80% of the prompt.
pub fn of(request: &ModelRequest) -> Vec<Uuid> {
    let (mut hash, mut digests) = (Sha256::new(), Vec::new());
    let (mut read, mut next) = (0, SHORTEST);
    let conversation = request.route.conversation_member();
    let texts = [
        "tools",
        "system",
        "instructions",
        "systemInstruction",
        conversation,
    ]
    .map(|member| request.raw(member).unwrap_or_default().as_bytes());
    let length: usize = texts.iter().map(|it| it.len()).sum();
    for mut text in texts {
        while read + text.len() > next {
            let (head, tail) = text.split_at(next - read);
            hash.update(head);
            digests.push(digest::short(hash.clone()));
            (text, read, next) = (tail, next, next + next / 4);
        }
        if length <= next {
            break;
        }
        hash.update(text);
        read += text.len();
    }
    digests
}
