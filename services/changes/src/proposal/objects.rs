//! Computes the ids of git's blobs and trees.

use std::collections::HashMap;

use sha1::{Digest, Sha1};

use crate::host::{FOLDER, Tree};
use crate::refusal::Refusal;

/// Contents by their verified id.
pub type Blobs<'a> = HashMap<&'a str, &'a [u8]>;

/// Parses the output of `git cat-file --batch`.
pub fn parse_batch(mut batch: &[u8]) -> Result<Blobs<'_>, Refusal> {
    let mut blobs = Blobs::new();
    while !batch.is_empty() {
        let malformed =
            || Refusal::invalid("proposal.blobs is not the output of `git cat-file --batch`.");
        let (id, content, rest) = first_blob(batch).ok_or_else(malformed)?;
        if object_id("blob", content) != id {
            return Err(Refusal::invalid(format!(
                "The blob {id:?} in proposal.blobs does not match its id."
            )));
        }
        blobs.insert(id, content);
        batch = rest;
    }
    Ok(blobs)
}

fn first_blob(batch: &[u8]) -> Option<(&str, &[u8], &[u8])> {
    let end = batch.iter().take(100).position(|it| *it == b'\n')?;
    let (id, size) = str::from_utf8(&batch[..end]).ok()?.split_once(" blob ")?;
    let (content, rest) = batch[end + 1..].split_at_checked(size.parse().ok()?)?;
    Some((id, content, rest.strip_prefix(b"\n")?))
}

pub fn tree_id(tree: &Tree) -> Result<String, Refusal> {
    let mut entries: Vec<_> = tree.iter().collect();
    // git sorts a folder as if its name ended with a slash.
    entries.sort_by_cached_key(|(name, it)| {
        format!("{name}{}", if it.mode == FOLDER { "/" } else { "" })
    });
    let mut content = Vec::new();
    for (name, entry) in entries {
        content.extend(format!("{} {name}\0", entry.mode.trim_start_matches('0')).bytes());
        content.extend(hex::decode(&entry.id).map_err(|it| Refusal::invalid(it.to_string()))?);
    }
    Ok(object_id("tree", &content))
}

fn object_id(kind: &str, content: &[u8]) -> String {
    let header = format!("{kind} {}\0", content.len());
    hex::encode(
        Sha1::new()
            .chain_update(header)
            .chain_update(content)
            .finalize(),
    )
}
