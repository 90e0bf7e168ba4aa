//! Removes the colors from the output of commands.

/// Also removes the other sequences that compilers and test runners use for style. Those that move
/// the cursor stay, so that printing shows them as escapes.
pub fn without_colors(text: &str) -> String {
    let (mut plain, mut rest) = (String::with_capacity(text.len()), text);
    while let Some((before, after)) = rest.split_once('\x1b') {
        plain.push_str(before);
        rest = after_style(after).unwrap_or_else(|| {
            plain.push('\x1b');
            after
        });
    }
    plain + rest
}

/// `text` follows an escape character.
fn after_style(text: &str) -> Option<&str> {
    if let Some(link) = text.strip_prefix("]8;") {
        let end = link.trim_start_matches(|it: char| !it.is_control());
        return end.strip_prefix('\x07').or(end.strip_prefix("\x1b\\"));
    }
    let is_parameter = |it: char| it.is_ascii_digit() || matches!(it, ';' | ':');
    let color = || {
        let end = text.strip_prefix('[')?.trim_start_matches(is_parameter);
        end.strip_prefix('m')
    };
    // gcc and grep follow a color with the first two, and `tput sgr0` begins with the last.
    let others = ["[K", "[0K", "(B"].iter();
    color().or_else(|| others.into_iter().find_map(|it| text.strip_prefix(it)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn styles_are_removed_and_other_escapes_stay() {
        for (text, expected) in [
            ("\x1b[1;31mFAILED\x1b[0m é", "FAILED é"),
            (
                "\x1b[38:5:1m\x1b[Ka\x1b[m\x1b[K \x1b[32mok\x1b(B\x1b[m",
                "a ok",
            ),
            ("\x1b]8;;https://a.example\x1b\\dev\x1b]8;;\x07", "dev"),
            (
                "a\x1b[2Kb\x1b[1A\x1b]8;;c\nd\x1b",
                "a\x1b[2Kb\x1b[1A\x1b]8;;c\nd\x1b",
            ),
        ] {
            assert_eq!(without_colors(text), expected);
        }
    }
}
