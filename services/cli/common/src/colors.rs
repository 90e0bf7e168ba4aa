//! Removes the colors from the output of commands.

use anstream::adapter::strip_str;

/// Also removes the other escape sequences. Any other control character stays, so that printing
/// shows it, and ends an unfinished sequence, which thus cannot hide the rest of the output.
pub fn without_colors(text: &str) -> String {
    let is_kept = |it: char| it.is_control() && !matches!(it, '\x1b' | '\x07');
    let mut kept = text.matches(is_kept);
    text.split(is_kept)
        .flat_map(|it| strip_str(it).chain(kept.next()))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn escape_sequences_are_removed_within_each_line() {
        for (text, expected) in [
            ("\x1b[1;31mFAILED\x1b[0m é", "FAILED é"),
            (
                "\x1b[38:5:1m\x1b[Ka\x1b[m\x1b[K \x1b[32mok\x1b(B\x1b[m",
                "a ok",
            ),
            ("\x1b]8;;https://a.example\x1b\\dev\x1b]8;;\x07", "dev"),
            ("a\x1b[2Kb\x1b[1A\x1b]8;;c\nd\x1b", "ab\nd"),
            ("\x1b[1ma\0\x08b\r\n", "a\0\x08b\r\n"),
        ] {
            assert_eq!(without_colors(text), expected);
        }
    }
}
