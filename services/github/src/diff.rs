//! Finds the lines of a file that appear in its patch. Only those can be commented on.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

/// The version of a file that a line belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum Side {
    /// The old version: deleted lines.
    Left,
    /// The new version: added and context lines.
    #[default]
    Right,
}

/// The parts of a file that a patch shows.
#[derive(Debug, Default)]
pub struct Shown(Vec<Hunk>);

#[derive(Debug, Default)]
struct Hunk {
    left: BTreeSet<u32>,
    right: BTreeSet<u32>,
}

impl Shown {
    /// Parses a patch in GitHub's format.
    pub fn by(patch: &str) -> Self {
        let mut hunks: Vec<Hunk> = Vec::new();
        let (mut old, mut new) = (0, 0);
        for line in patch.lines() {
            if let Some(begins) = beginning(line) {
                (old, new) = begins;
                hunks.push(Hunk::default());
                continue;
            }
            let Some(hunk) = hunks.last_mut() else {
                continue;
            };
            match line.as_bytes().first() {
                Some(b'-') => {
                    hunk.left.insert(old);
                    old += 1;
                }
                Some(b'+') => {
                    hunk.right.insert(new);
                    new += 1;
                }
                // "No newline at end of file"
                Some(b'\\') => {}
                _ => {
                    hunk.right.insert(new);
                    (old, new) = (old + 1, new + 1);
                }
            }
        }
        Self(hunks)
    }

    /// Whether a line is shown.
    pub fn has(&self, side: Side, line: u32) -> bool {
        self.0.iter().any(|hunk| hunk.of(side).contains(&line))
    }

    /// Whether both lines are in the same hunk, with `first` before `last`.
    pub fn has_range(&self, side: Side, first: u32, last: u32) -> bool {
        let is_in = |hunk: &Hunk| {
            let lines = hunk.of(side);
            lines.contains(&first) && lines.contains(&last)
        };
        first < last && self.0.iter().any(is_in)
    }
}

impl Hunk {
    fn of(&self, side: Side) -> &BTreeSet<u32> {
        match side {
            Side::Left => &self.left,
            Side::Right => &self.right,
        }
    }
}

/// Returns the old and new start lines of a hunk header such as `@@ -1,2 +3,4 @@ fn main`.
fn beginning(line: &str) -> Option<(u32, u32)> {
    let (old, rest) = line.strip_prefix("@@ -")?.split_once(" +")?;
    let (new, _) = rest.split_once(" @@")?;
    let first = |range: &str| range.split(',').next()?.parse().ok();
    Some((first(old)?, first(new)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    const PATCH: &str = "@@ -1,4 +1,4 @@ mod a\n one\n-two\n-three\n+2\n+3\n four\n\
                         @@ -20 +20,2 @@\n twenty\n+more\n\\ No newline at end of file";

    #[test]
    fn lines_that_a_patch_shows_can_be_commented_on() {
        let shown = Shown::by(PATCH);
        let lines = |side| {
            (0..40)
                .filter(|line| shown.has(side, *line))
                .collect::<Vec<_>>()
        };
        assert_eq!(lines(Side::Right), [1, 2, 3, 4, 20, 21]);
        assert_eq!(lines(Side::Left), [2, 3]);
    }

    #[test]
    fn range_must_be_within_one_hunk() {
        let shown = Shown::by(PATCH);
        assert!(shown.has_range(Side::Right, 1, 4));
        assert!(shown.has_range(Side::Left, 2, 3));
        for (first, last) in [(4, 20), (4, 1), (2, 2), (0, 1)] {
            assert!(
                !shown.has_range(Side::Right, first, last),
                "{first} to {last}"
            );
        }
    }

    #[test]
    fn content_resembling_a_hunk_header_is_read_as_content() {
        let shown = Shown::by("@@ -1,2 +1,2 @@\n-@@ -7 +7 @@\n+@@ -9 +9 @@\n end");
        assert!(shown.has(Side::Right, 2) && !shown.has(Side::Right, 9));
    }

    #[test]
    fn malformed_patch_shows_no_lines() {
        for patch in ["", "+a", "@@ -a +b @@\n+c", "@@ -99999999999 +1 @@\n+c"] {
            assert!(!Shown::by(patch).has(Side::Right, 1), "{patch}");
        }
    }
}
