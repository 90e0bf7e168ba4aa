//! Refuses changes to Git LFS files, whose content the Git Data API cannot store.

use std::collections::{BTreeMap, BTreeSet};

use ignore::gitignore::{Gitignore, GitignoreBuilder};

use super::Verified;
use super::trees::{ancestors, join};
use crate::host::Host;
use crate::refusal::Refusal;

pub fn refuse_pointer(path: &str, content: &[u8]) -> Result<(), Refusal> {
    match content.len() < 1024 && content.starts_with(b"version https://git-lfs.github.com/spec/") {
        true => Err(refusal(path)),
        false => Ok(()),
    }
}

/// Refuses a file that has the attribute `filter=lfs` before or after the change.
pub async fn refuse_tracked(host: &impl Host, verified: &Verified<'_>) -> Result<(), Refusal> {
    let changes = &verified.changes;
    let folders: BTreeSet<&str> = changes.iter().flat_map(|it| ancestors(it.path)).collect();
    let (mut before, mut after) = (BTreeMap::new(), BTreeMap::new());
    for folder in folders {
        let path = join(folder, ".gitattributes");
        let old = match verified.trees.file(&path) {
            Some(entry) => host.blob(&entry.id).await?,
            None => Vec::new(),
        };
        let new = changes
            .iter()
            .find(|it| it.path == path)
            .map_or(&old[..], |it| it.content);
        after.insert(folder, patterns(new)?);
        before.insert(folder, patterns(&old)?);
    }
    match changes
        .iter()
        .find(|it| is_tracked(&before, it.path) || is_tracked(&after, it.path))
    {
        Some(change) => Err(refusal(change.path)),
        None => Ok(()),
    }
}

fn is_tracked(folders: &BTreeMap<&str, Gitignore>, path: &str) -> bool {
    let relative = |folder: &str| path[folder.len()..].trim_start_matches('/');
    let mut matches = ancestors(path).map(|it| folders[it].matched(relative(it), false));
    matches
        .find(|it| !it.is_none())
        .is_some_and(|it| it.is_ignore())
}

/// Reads `.gitattributes`, whose patterns have the syntax of `.gitignore`.
fn patterns(attributes: &[u8]) -> Result<Gitignore, Refusal> {
    let mut builder = GitignoreBuilder::new(".");
    for line in String::from_utf8_lossy(attributes).lines().map(str::trim) {
        let parts = match line.strip_prefix('"') {
            Some(quoted) => quoted.split_once('"'),
            None => line.split_once([' ', '\t']),
        };
        let (pattern, attributes) = parts.unwrap_or_default();
        let is_filter =
            |it: &&str| it.trim_start_matches(['-', '!']).split('=').next() == Some("filter");
        if let Some(filter) = attributes.split_whitespace().rfind(is_filter) {
            let negation = if filter == "filter=lfs" { "" } else { "!" };
            // git skips an invalid pattern too.
            let _ = builder.add_line(
                None,
                &format!("{negation}{}", pattern.replace("[[:space:]]", " ")),
            );
        }
    }
    builder
        .build()
        .map_err(|error| Refusal::invalid(format!("Cannot read .gitattributes: {error}")))
}

fn refusal(path: &str) -> Refusal {
    Refusal::invalid(format!(
        "{path:?} is a Git LFS file, which devart cannot publish. Leave it out of the change."
    ))
}
