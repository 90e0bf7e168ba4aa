//! The change that git has found in a checkout, and whether it can be proposed.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, Result, bail, ensure};
use serde::Serialize;

use super::repository::{CONFLICT_LABEL, MERGE_LABEL};
use super::{Checkout, Repository};
use crate::obstacle::Obstacle;

pub const PATCH_FILE: &str = "proposal.patch";
pub const BLOBS_FILE: &str = "proposal.blobs";

/// A deleted file has no mode and no blob.
#[derive(PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct ChangedFile {
    path: String,
    mode: Option<String>,
    blob: Option<String>,
    #[serde(skip)]
    is_utf8: bool,
}

pub struct Change {
    pub tree: String,
    pub files: Vec<ChangedFile>,
    /// This and `blobs` are `None` if they are too large to upload.
    pub patch: Option<Vec<u8>>,
    pub blobs: Option<Vec<u8>>,
    /// By blob, in the order of `blobs`.
    sizes: BTreeMap<String, usize>,
}

impl Change {
    pub fn read(repository: &Repository) -> Result<Self> {
        let too_many = || Obstacle::Permanent("the change has too many files to list".to_owned());
        let listed = repository.read("files")?.ok_or_else(too_many)?;
        let fields = Vec::from_iter(listed.split(|it| *it == 0));
        let files = fields
            .as_chunks::<2>()
            .0
            .iter()
            .map(|it| file(it[0], it[1]));
        let size = |line: &str| {
            let (blob, size) = line.split_once(' ')?;
            Some((blob.to_owned(), size.parse().ok()?))
        };
        let sizes: Option<_> = repository.text("sizes")?.lines().map(size).collect();
        Ok(Self {
            tree: repository.text("tree")?,
            files: files
                .collect::<Option<_>>()
                .context("git's list of changes is invalid")?,
            patch: repository.read(PATCH_FILE)?,
            blobs: repository.read(BLOBS_FILE)?,
            sizes: sizes.context("git lacks the content of a changed file")?,
        })
    }

    /// Fails with the reason why it cannot be proposed.
    pub fn check(&self, checkout: &Checkout) -> Result<()> {
        let advice = "Add generated files to .gitignore, or ask for a smaller change";
        let (count, bytes) = (self.files.len(), self.sizes.values().sum::<usize>());
        ensure!(
            count <= checkout.max_files,
            "it has {count} files, and the limit is {}. Most are in {}. {advice}",
            checkout.max_files,
            self.largest(|_| 1)
        );
        let size = |file: &ChangedFile| self.sizes.get(file.blob.as_ref()?).copied();
        ensure!(
            bytes as u64 <= checkout.max_bytes && self.blobs.is_some(),
            "its files have {bytes} bytes, and the limit is {}. Most are in {}. {advice}",
            checkout.max_bytes,
            self.largest(|it| size(it).unwrap_or(0))
        );
        if let Some(file) = self.files.iter().find(|it| !it.is_utf8) {
            bail!("the name {:?} is not UTF-8", file.path);
        }
        let is_marker = |line: &str| {
            line.starts_with(">>>")
                && [CONFLICT_LABEL, MERGE_LABEL]
                    .iter()
                    .any(|it| line.contains(it))
        };
        if let Some(path) = self.find(|text| text.lines().any(is_marker)) {
            bail!("{path:?} still has conflict markers");
        }
        Ok(())
    }

    pub fn paths(&self) -> impl Iterator<Item = &str> {
        self.files.iter().map(|it| it.path.as_str())
    }

    /// The paths whose content or mode differs between the two.
    pub fn difference(&self, other: &Self) -> Vec<String> {
        let [own, other] = [self, other].map(|it| BTreeSet::from_iter(&it.files));
        own.symmetric_difference(&other)
            .map(|it| it.path.clone())
            .collect()
    }

    /// The path of a file whose name or new content has one of these texts.
    pub fn find_secret(&self, secrets: &[String]) -> Option<&str> {
        let has_secret = |text: &str| secrets.iter().any(|it| text.contains(it));
        let mut paths = self.files.iter().map(|it| it.path.as_str());
        paths
            .find(|it| has_secret(it))
            .or_else(|| self.find(has_secret))
    }

    /// The path of a file whose new content matches.
    fn find(&self, matches: impl Fn(&str) -> bool) -> Option<&str> {
        let mut rest = self.blobs.as_deref()?;
        for (blob, size) in &self.sizes {
            let header = format!("{blob} blob {size}\n").len();
            let (content, next) = rest.get(header..)?.split_at_checked(size + 1)?;
            if matches(&String::from_utf8_lossy(content)) {
                let file = self.files.iter().find(|it| it.blob.as_ref() == Some(blob));
                return file.map(|it| it.path.as_str());
            }
            rest = next;
        }
        None
    }

    /// Names the folders that weigh most, up to two levels deep.
    fn largest(&self, weight: impl Fn(&ChangedFile) -> usize) -> String {
        let mut totals = BTreeMap::<&str, usize>::new();
        for file in &self.files {
            let slash = file.path.match_indices('/').take(2).last();
            let folder = slash.map_or(file.path.as_str(), |(at, _)| &file.path[..=at]);
            *totals.entry(folder).or_default() += weight(file);
        }
        let mut totals = Vec::from_iter(totals);
        totals.sort_by_key(|it| Reverse(it.1));
        let named = totals
            .iter()
            .take(3)
            .map(|(name, total)| format!("{name} ({total})"));
        Vec::from_iter(named).join(", ")
    }
}

/// Reads an entry of `git diff-tree -z`: `:OLD_MODE MODE OLD_BLOB BLOB STATUS`, and a path.
fn file(entry: &[u8], path: &[u8]) -> Option<ChangedFile> {
    let [_, mode, _, blob, status] = Vec::from_iter(str::from_utf8(entry).ok()?.split(' '))[..]
    else {
        return None;
    };
    let [mode, blob] = [mode, blob].map(|it| (status != "D").then(|| it.to_owned()));
    Some(ChangedFile {
        path: String::from_utf8_lossy(path).into_owned(),
        mode,
        blob,
        is_utf8: str::from_utf8(path).is_ok(),
    })
}
