//! The shortest way to turn one sequence into another, by Myers' algorithm.

use std::ops::Range;

/// Beyond so many removals and insertions, all between the first and the last counts as replaced.
const MOST_EDITS: usize = 1000;

/// Returns the ranges of the old sequence that are replaced, each with its range in the new one.
/// `is_same` compares an old element with a new one, by their indexes.
pub fn between(
    [old, new]: [usize; 2],
    is_same: impl Fn(usize, usize) -> bool,
) -> Vec<[Range<usize>; 2]> {
    // After so many edits, of which so many are removals, the furthest index in the old sequence.
    let mut furthest: Vec<Vec<usize>> = Vec::new();
    for edits in 0..=MOST_EDITS {
        let mut row = Vec::new();
        for removals in 0..=edits {
            let mut at = furthest.last().map_or(0, |it| last_edit(it, removals).1);
            let in_new = |at: usize| at + edits - 2 * removals;
            while at < old && in_new(at) < new && is_same(at, in_new(at)) {
                at += 1;
            }
            if at >= old && in_new(at) >= new {
                return trace(&furthest, removals);
            }
            row.push(at);
        }
        furthest.push(row);
    }
    let shorter = old.min(new);
    let start = (0..shorter).take_while(|at| is_same(*at, *at)).count();
    let from_end = (1..=shorter - start).take_while(|by| is_same(old - by, new - by));
    let end = from_end.count();
    vec![[start..old - end, start..new - end]]
}

/// Whether the best last edit is a removal, and the index in the old sequence after it.
fn last_edit(before: &[usize], removals: usize) -> (bool, usize) {
    let removal = removals.checked_sub(1).map(|it| (true, before[it] + 1));
    let insertion = before.get(removals).map(|it| (false, *it));
    let both = removal.into_iter().chain(insertion);
    both.max_by_key(|it| it.1).unwrap_or_default()
}

fn trace(furthest: &[Vec<usize>], mut removals: usize) -> Vec<[Range<usize>; 2]> {
    let mut found: Vec<[Range<usize>; 2]> = Vec::new();
    for (earlier, row) in furthest.iter().enumerate().rev() {
        let (is_removal, at) = last_edit(row, removals);
        let ends = [at, at + earlier + 1 - 2 * removals];
        let old = ends[0] - usize::from(is_removal)..ends[0];
        let new = ends[1] - usize::from(!is_removal)..ends[1];
        removals -= usize::from(is_removal);
        match found.last_mut() {
            Some(next) if [next[0].start, next[1].start] == ends => {
                (next[0].start, next[1].start) = (old.start, new.start);
            }
            _ => found.push([old, new]),
        }
    }
    found.reverse();
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_edits_give_the_new_sequence_and_keep_a_subsequence_whole() {
        let bits = |number: u32| Vec::from_iter((0..number.ilog2()).map(|it| number >> it & 1));
        for (old, new) in (1..64).flat_map(|old| (1..64).map(move |new| (bits(old), bits(new)))) {
            let edits = between([old.len(), new.len()], |one, other| old[one] == new[other]);
            let mut edited = old.clone();
            for [removed, added] in edits.iter().rev().cloned() {
                edited.splice(removed, new[added].iter().copied());
            }
            assert_eq!(edited, new, "{old:?}");
            let mut rest = new.iter();
            let is_subsequence = old.iter().all(|one| rest.any(|other| one == other));
            assert_eq!(edits.iter().all(|it| it[0].is_empty()), is_subsequence);
        }
    }
}
