//! Derives the diff that an approver reads. It ignores `.gitattributes`, which could hide a file.

mod renames;

use std::time::{Duration, Instant};

use devart_core::coding::test_files::edits_test_settings;
use futures::future::try_join_all;
use serde::Serialize;
use similar::{Algorithm, DiffOp, DiffTag, capture_diff_slices_deadline, group_diff_ops};

use super::{CONCURRENT_READS, Change, Verified, lfs};
use crate::host::Host;
use crate::refusal::Refusal;

/// In base64, a larger blob would exceed the size limit for responses.
const LARGEST_OLD_FILE: usize = 10 << 20;
const LARGEST_DIFF: usize = 64 << 20;
/// The lines of a larger deleted file are counted, but not shown.
const LARGEST_SHOWN_DELETION: usize = 256 << 10;
/// After this time, a file gets a correct diff that may not be the shortest.
const DIFF_TIMEOUT: Duration = Duration::from_secs(2);
const CONTEXT_LINES: usize = 3;

#[derive(Default, Serialize)]
pub struct DiffFile {
    path: String,
    previous_path: Option<String>,
    status: &'static str,
    old_mode: Option<String>,
    mode: Option<String>,
    size: usize,
    additions: usize,
    deletions: usize,
    patch: Option<String>,
    omitted: Option<&'static str>,
    blob: Option<String>,
    was_binary: bool,
    is_not_utf8: bool,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    edits_test_settings: bool,
}

pub async fn derive(host: &impl Host, verified: &Verified<'_>) -> Result<Vec<DiffFile>, Refusal> {
    lfs::refuse_tracked(host, verified).await?;
    let mut files = Vec::new();
    let pairs = renames::pair(host, &verified.changes).await?;
    for batch in pairs.chunks(CONCURRENT_READS) {
        files.extend(try_join_all(batch.iter().map(|(from, to)| describe(host, from, to))).await?);
        if files
            .iter()
            .flat_map(|it| &it.patch)
            .map(String::len)
            .sum::<usize>()
            > LARGEST_DIFF
        {
            return Err(Refusal::invalid(
                "The diff exceeds 64 MiB. Split the change.",
            ));
        }
    }
    Ok(files)
}

async fn describe(
    host: &impl Host,
    from: &Change<'_>,
    to: &Change<'_>,
) -> Result<DiffFile, Refusal> {
    lfs::refuse_pointer(to.path, to.content)?;
    let (old, new) = (from.old.as_ref(), to.new.as_ref());
    let file = DiffFile {
        path: to.path.to_owned(),
        previous_path: (from.path != to.path).then(|| from.path.to_owned()),
        status: match (old, new) {
            (None, _) => "added",
            (_, None) => "deleted",
            _ if from.path != to.path => "renamed",
            _ => "modified",
        },
        old_mode: old.map(|it| it.mode.clone()),
        mode: new.map(|it| it.mode.clone()),
        size: new.or(old).map_or(0, |it| it.size),
        blob: new.map(|it| it.id.clone()),
        ..DiffFile::default()
    };
    let before = match old {
        None => Vec::new(),
        Some(old) if new.is_some_and(|it| it.id == old.id) => return Ok(file),
        Some(old) if old.size <= LARGEST_OLD_FILE => host.blob(&old.id).await?,
        // Policies would get a wrong count of deleted lines.
        Some(_) => {
            return Err(Refusal::invalid(format!(
                "{:?} has more than 10 MiB in the parent commit, which is too large to compare. Leave \
             it out of the change.",
                to.path
            )));
        }
    };
    lfs::refuse_pointer(to.path, &before)?;
    let after = to.content.to_vec();
    let compared = tokio::task::spawn_blocking(move || file.compare(before, after)).await;
    compared.map_err(|error| Refusal::invalid(format!("Cannot compare {:?}: {error}", to.path)))
}

impl DiffFile {
    fn compare(mut self, before: Vec<u8>, after: Vec<u8>) -> Self {
        let [was_utf8, is_utf8] = [&before, &after].map(|it| str::from_utf8(it).is_ok());
        let (before, after) = (&decoded(before), &decoded(after));
        self.was_binary = is_binary(before) && !is_binary(after) && self.mode.is_some();
        self.is_not_utf8 = !(is_binary(after) || is_utf8 && (was_utf8 || is_binary(before)));
        let (old, new) = (text_lines(before), text_lines(after));
        let deadline = Some(Instant::now() + DIFF_TIMEOUT);
        let operations = capture_diff_slices_deadline(Algorithm::Myers, &old, &new, deadline);
        let hunks = group_diff_ops(operations, CONTEXT_LINES);
        let patch: String = hunks.iter().map(|it| self.hunk(it, &old, &new)).collect();
        if is_binary(after) || is_binary(before) && after.is_empty() {
            self.omitted = Some("binary");
        } else if self.mode.is_none() && before.len() > LARGEST_SHOWN_DELETION {
            self.omitted = Some("too_large");
        } else if !patch.is_empty() {
            self.edits_test_settings = edits_test_settings(&self.path, &patch);
            self.patch = Some(patch);
        }
        self
    }

    /// Formats a hunk and counts its lines.
    fn hunk(&mut self, operations: &[DiffOp], old: &[&[u8]], new: &[&[u8]]) -> String {
        let (mut text, mut old_count, mut new_count) = (String::new(), 0, 0);
        for (tag, removed, added) in operations.iter().map(DiffOp::as_tag_tuple) {
            old_count += removed.len();
            new_count += added.len();
            if tag == DiffTag::Equal {
                text.extend(removed.map(|it| line(' ', old[it])));
            } else {
                self.deletions += removed.len();
                self.additions += added.len();
                text.extend(removed.map(|it| line('-', old[it])));
                text.extend(added.map(|it| line('+', new[it])));
            }
        }
        // Only a hunk at the top of the file starts without context.
        let (old_start, new_start) = match operations.first() {
            Some(DiffOp::Equal {
                old_index,
                new_index,
                ..
            }) => (*old_index, *new_index),
            _ => (0, 0),
        };
        let range = |start: usize, count: usize| format!("{},{count}", start + count.min(1));
        format!(
            "@@ -{} +{} @@\n{text}",
            range(old_start, old_count),
            range(new_start, new_count)
        )
    }
}

fn line(sign: char, content: &[u8]) -> String {
    // Postgres cannot store NUL in a text.
    let text = String::from_utf8_lossy(content).replace('\0', "\u{2400}");
    let end = if text.ends_with('\n') {
        ""
    } else {
        "\n\\ No newline at end of file\n"
    };
    format!("{sign}{text}{end}")
}

/// Converts UTF-16 text, which would otherwise count as binary, to UTF-8.
fn decoded(content: Vec<u8>) -> Vec<u8> {
    let marked = encoding_rs::Encoding::for_bom(&content).filter(|_| is_binary(&content));
    // The byte order mark stays, so that a diff shows its removal.
    let text = marked.and_then(|(encoding, _)| {
        let text = encoding.decode_without_bom_handling_and_without_replacement(&content)?;
        Some(text.into_owned())
    });
    text.map_or(content, String::into_bytes)
}

fn text_lines(content: &[u8]) -> Vec<&[u8]> {
    match is_binary(content) {
        true => Vec::new(),
        false => content.split_inclusive(|it| *it == b'\n').collect(),
    }
}

/// Stricter than git's test, under which one NUL in a comment would hide a script.
fn is_binary(content: &[u8]) -> bool {
    let controls = || {
        content
            .iter()
            .filter(|it| it.is_ascii_control() && !it.is_ascii_whitespace())
    };
    content.contains(&0) && !content.starts_with(b"#!") && controls().count() * 20 > content.len()
}
