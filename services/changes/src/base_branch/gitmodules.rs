//! Parses `.gitmodules`, which has the syntax of git's configuration files.

use std::collections::HashMap;

/// The path and URL of each submodule, in the order of the file. A missing URL is empty.
pub fn parse(text: &str) -> Vec<(String, String)> {
    let text = text.replace("\r\n", "\n").replace("\\\n", "");
    let mut entries: Vec<(String, String)> = Vec::new();
    let (mut places, mut current) = (HashMap::new(), None);
    for mut line in text.trim_start_matches('\u{feff}').lines().map(str::trim) {
        if let Some(rest) = line.strip_prefix('[') {
            let header;
            (header, line) = rest
                .split_once("\"]")
                .or(rest.split_once(']'))
                .unwrap_or_default();
            let (section, name) = header.split_once([' ', '\t', '.']).unwrap_or_default();
            current = section.eq_ignore_ascii_case("submodule").then(|| {
                *places.entry(name.trim_start()).or_insert_with(|| {
                    entries.push(Default::default());
                    entries.len() - 1
                })
            });
        }
        if let (Some(place), Some((key, text))) = (current, line.split_once('=')) {
            match key.trim().to_ascii_lowercase().as_str() {
                "path" => entries[place].0 = value(text),
                "url" => entries[place].1 = value(text),
                _ => {}
            }
        }
    }
    entries.retain(|(path, _)| !path.is_empty());
    entries
}

/// Resolves quotes and escapes, and removes a comment and the spaces around the value.
fn value(text: &str) -> String {
    let (mut value, mut length, mut is_quoted) = (String::new(), 0, false);
    let mut characters = text.trim_start().chars();
    while let Some(character) = characters.next() {
        match character {
            '#' | ';' if !is_quoted => break,
            '"' => is_quoted = !is_quoted,
            '\\' => value.extend(characters.next().map(|it| match it {
                'n' => '\n',
                't' => '\t',
                'b' => '\u{8}',
                other => other,
            })),
            other => value.push(other),
        }
        if is_quoted || !character.is_ascii_whitespace() {
            length = value.len();
        }
    }
    value.truncate(length);
    value
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entries_are_read_as_git_reads_them() {
        let text = "\u{feff}[submodule \"a]\"]\r\n\tpath = test data ; note\r\n\turl = old\r\n\
                    [core]\npath = other\n[Submodule \"b\"] PATH=\"c# \\\"d\\\"\"\n# url = no\n\
                    [submodule \"a]\"]\nurl = ../\\\nnew\n[submodule \"no path\"]\nurl = x";
        let expected = [("test data", "../new"), ("c# \"d\"", "")];
        assert_eq!(
            parse(text),
            expected.map(|(a, b)| (a.to_owned(), b.to_owned()))
        );
    }
}
