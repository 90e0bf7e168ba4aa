//! Finds moved files. As in git, a new file counts as moved if it shares at least half of its
//! content with a deleted one.

use std::cmp::Reverse;
use std::collections::HashMap;
use std::time::Instant;

use futures::future::try_join_all;

use super::{DIFF_TIMEOUT, text_lines};
use crate::host::Entry;
use crate::host::Host;
use crate::proposal::{CONCURRENT_READS, Change};
use crate::refusal::Refusal;

/// A larger file counts as moved only if it is unchanged.
const LARGEST_FILE: usize = 1 << 20;
/// The limit on the deleted files that are read for the search.
const LARGEST_TOTAL: usize = 20 << 20;

/// The index of a change, and its old or new content.
type Content = (usize, Vec<u8>);

/// The index of each moved file's deletion, by the index of its addition.
#[derive(Default)]
struct Moves(HashMap<usize, usize>);

impl Moves {
    fn is_source(&self, index: usize) -> bool {
        self.0.values().any(|it| *it == index)
    }

    /// Ignores the pair if either file already has one.
    fn offer(&mut self, from: usize, to: usize) {
        if !self.0.contains_key(&to) && !self.is_source(from) {
            self.0.insert(to, from);
        }
    }
}

/// Pairs each change with its source: the deleted file that it was moved from, or else itself.
pub(super) async fn pair<'a>(
    host: &impl Host,
    changes: &'a [Change<'a>],
) -> Result<Vec<(&'a Change<'a>, &'a Change<'a>)>, Refusal> {
    let mut moves = exact_moves(changes);
    let (deleted, added) = candidates(changes, &moves);
    let mut old = Vec::new();
    for batch in deleted.chunks(CONCURRENT_READS) {
        let mut reads = Vec::new();
        for (_, entry) in batch {
            reads.push(host.blob(&entry.id));
        }
        let contents = try_join_all(reads).await?;
        old.extend(batch.iter().map(|it| it.0).zip(contents));
    }
    let found = tokio::task::spawn_blocking(move || similar_pairs(&old, &added)).await;
    let found = found.map_err(|it| Refusal::invalid(format!("Cannot find moved files: {it}")))?;
    for (from, to) in found {
        moves.offer(from, to);
    }
    Ok((0..changes.len())
        .filter(|it| !moves.is_source(*it))
        .map(|to| (&changes[*moves.0.get(&to).unwrap_or(&to)], &changes[to]))
        .collect())
}

fn exact_moves(changes: &[Change<'_>]) -> Moves {
    let mut moves = Moves::default();
    let all = || changes.iter().enumerate();
    for (to, added) in all().filter(|(_, it)| it.old.is_none() && !it.content.is_empty()) {
        for (from, _) in all().filter(|(_, it)| it.new.is_none() && it.old == added.new) {
            moves.offer(from, to);
        }
    }
    moves
}

/// The remaining deleted and added files that are worth comparing.
fn candidates(changes: &[Change<'_>], moves: &Moves) -> (Vec<(usize, Entry)>, Vec<Content>) {
    let fits = |it: &Entry| it.is_regular_file() && (1..=LARGEST_FILE).contains(&it.size);
    let (mut deleted, mut added) = (Vec::new(), Vec::new());
    for (index, change) in changes.iter().enumerate() {
        match (&change.old, &change.new) {
            (Some(old), None) if fits(old) && !moves.is_source(index) => {
                deleted.push((index, old.clone()));
            }
            (None, Some(new)) if fits(new) && !moves.0.contains_key(&index) => {
                added.push((index, change.content.to_vec()));
            }
            _ => (),
        }
    }
    let mut total = 0;
    deleted.retain(|(_, old)| {
        let sizes = old.size / 2..=old.size * 2;
        let may_match = added.iter().any(|(_, new)| sizes.contains(&new.len()));
        total += if may_match { old.size } else { 0 };
        may_match && total <= LARGEST_TOTAL
    });
    (deleted, added)
}

/// The most similar pairs come first. After the timeout, the remaining files stay unpaired.
fn similar_pairs(deleted: &[Content], added: &[Content]) -> Vec<(usize, usize)> {
    let old_lines: Vec<_> = deleted.iter().map(|it| bytes_by_line(&it.1)).collect();
    let deadline = Instant::now() + DIFF_TIMEOUT;
    let mut pairs = Vec::new();
    for (to, new) in added {
        if deleted.is_empty() || Instant::now() > deadline {
            break;
        }
        let new_lines = bytes_by_line(new);
        for ((from, old), lines) in deleted.iter().zip(&old_lines) {
            let shared: usize = lines
                .iter()
                .filter_map(|(line, bytes)| new_lines.get(line).map(|it| *it.min(bytes)))
                .sum();
            let permille = shared * 1000 / old.len().max(new.len());
            pairs.extend((permille >= 500).then_some((Reverse(permille), *from, *to)));
        }
    }
    pairs.sort_unstable();
    pairs.into_iter().map(|(_, from, to)| (from, to)).collect()
}

/// The bytes that all copies of each line take. A binary file has no lines.
fn bytes_by_line(content: &[u8]) -> HashMap<&[u8], usize> {
    let mut bytes = HashMap::new();
    for line in text_lines(content) {
        *bytes.entry(line).or_default() += line.len();
    }
    bytes
}
