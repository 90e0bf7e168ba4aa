//! Which lines GitHub takes remarks on: those that a patch shows.

/// Whether a patch shows this line: of the new version, or as one that was deleted.
pub fn shows(patch: &str, side: &str, line: u64) -> bool {
    numbered(patch, side).any(|(number, _)| number == line)
}

/// The number of a line in a later patch, or `None` if the line has changed.
pub fn follow(before: &str, after: &str, side: &str, line: u64) -> Option<u64> {
    let (_, text) = numbered(before, side).find(|(number, _)| *number == line)?;
    let equal = numbered(after, side).filter(|(_, it)| *it == text);
    equal
        .map(|(number, _)| number)
        .min_by_key(|it| it.abs_diff(line))
}

fn numbered<'a>(patch: &'a str, side: &str) -> impl Iterator<Item = (u64, &'a str)> {
    let (mut old, mut new) = (0, 0);
    patch.lines().filter_map(move |text| {
        if let Some((from, to)) = hunk(text) {
            (old, new) = (from, to);
            return None;
        }
        let number = match text.chars().next() {
            Some('-') => (side == "LEFT").then_some(old),
            Some('\\') => None,
            _ => (side == "RIGHT").then_some(new),
        };
        old += u64::from(!text.starts_with(['+', '\\']));
        new += u64::from(!text.starts_with(['-', '\\']));
        Some((number?, text))
    })
}

/// Where a hunk begins, in both versions.
fn hunk(text: &str) -> Option<(u64, u64)> {
    let mut words = text.strip_prefix("@@ -")?.split(' ');
    let first = |word: &str| word.split(',').next()?.parse().ok();
    Some((
        first(words.next()?)?,
        first(words.next()?.strip_prefix('+')?)?,
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn left_side_has_deleted_lines_and_right_side_the_others() {
        let patch = "@@ -4,3 +4,3 @@ def f():\n a\n-b\n+c\n d";
        let lines = |side| {
            (0..9)
                .filter(|line| shows(patch, side, *line))
                .collect::<Vec<_>>()
        };
        assert_eq!(lines("RIGHT"), [4, 5, 6]);
        assert_eq!(lines("LEFT"), [5]);
    }
}
