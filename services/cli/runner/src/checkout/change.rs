//! The change that git has found in a checkout, and whether it can be proposed.

use std::borrow::Cow;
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
    old_blob: Option<String>,
    #[serde(skip)]
    is_utf8: bool,
}

pub struct Change {
    pub tree: String,
    pub files: Vec<ChangedFile>,
    /// This and `blobs` are `None` if they are too large to upload.
    pub patch: Option<Vec<u8>>,
    pub blobs: Option<Vec<u8>>,
    /// The earlier contents of the files, as far as they fit into the size of an upload.
    replaced: Vec<u8>,
    /// By blob.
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
            replaced: repository.read("replaced")?.unwrap_or_default(),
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

    /// The paths whose content or mode differs between the two.
    pub fn difference(&self, other: &Self) -> Vec<String> {
        let [own, other] = [self, other].map(|it| BTreeSet::from_iter(&it.files));
        own.symmetric_difference(&other)
            .map(|it| it.path.clone())
            .collect()
    }

    /// The path of a file in which the change adds one of these texts. A text that the changed files
    /// already had can stay or move.
    pub fn find_added(&self, texts: &[String]) -> Option<&str> {
        let old = contents(&self.replaced);
        let new = contents(self.blobs.as_deref().unwrap_or_default());
        texts.iter().find_map(|text| {
            let count = |blob: &Option<String>, all: &Contents<'_>, path: &str| {
                blob.as_deref().map_or(0, |blob| {
                    let content = all.get(blob).map_or("", |it| it);
                    content.matches(text).count() + path.matches(text).count()
                })
            };
            let counts = Vec::from_iter(self.files.iter().map(|it| {
                let path = it.path.as_str();
                (
                    path,
                    count(&it.old_blob, &old, path),
                    count(&it.blob, &new, path),
                )
            }));
            let adds = counts.iter().map(|it| it.2).sum::<usize>()
                > counts.iter().map(|it| it.1).sum::<usize>();
            Some(counts.iter().find(|it| adds && it.2 > it.1)?.0)
        })
    }

    /// The path of a file whose new content matches.
    fn find(&self, matches: impl Fn(&str) -> bool) -> Option<&str> {
        let new = contents(self.blobs.as_deref()?);
        let content = |file: &ChangedFile| new.get(file.blob.as_deref()?);
        let mut files = self.files.iter();
        let file = files.find(|it| content(it).is_some_and(|it| matches(it)));
        file.map(|it| it.path.as_str())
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

type Contents<'a> = BTreeMap<&'a str, Cow<'a, str>>;

/// Reads the output of `git cat-file --batch`: for each blob a line `BLOB blob SIZE`, and its content.
fn contents(mut batch: &[u8]) -> Contents<'_> {
    let next = || {
        let (header, rest) = batch.split_at(batch.iter().position(|it| *it == b'\n')? + 1);
        let (blob, size) = str::from_utf8(header).ok()?.split_once(" blob ")?;
        let (content, rest) = rest.split_at_checked(size.trim_end().parse::<usize>().ok()? + 1)?;
        batch = rest;
        Some((blob, String::from_utf8_lossy(content)))
    };
    std::iter::from_fn(next).collect()
}

/// Reads an entry of `git diff-tree -z`: `:OLD_MODE MODE OLD_BLOB BLOB STATUS`, and a path.
fn file(entry: &[u8], path: &[u8]) -> Option<ChangedFile> {
    let [_, mode, old_blob, blob, status] =
        Vec::from_iter(str::from_utf8(entry).ok()?.split(' '))[..]
    else {
        return None;
    };
    let [mode, blob] = [mode, blob].map(|it| (status != "D").then(|| it.to_owned()));
    Some(ChangedFile {
        path: String::from_utf8_lossy(path).into_owned(),
        mode,
        blob,
        old_blob: (status != "A").then(|| old_blob.to_owned()),
        is_utf8: str::from_utf8(path).is_ok(),
    })
}
