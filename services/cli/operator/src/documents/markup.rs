//! Markdown, MDX and reStructuredText: their titles, front matter and headings.

use serde_json::Value;

use crate::yaml;

/// The title in the front matter, and the text without the front matter except its description.
pub fn markdown(text: &str) -> (Option<String>, String) {
    let Some((matter, body)) = front_matter(text) else {
        return (None, hash_headings(text));
    };
    let title = field(matter, "title");
    let body = hash_headings(body.trim_start_matches('\n'));
    let description = field(matter, "description").or_else(|| field(matter, "summary"));
    let content = match description {
        _ if body.trim().is_empty() => matter.to_owned(),
        Some(description) => format!("{}\n\n{body}", description.trim()),
        None => body,
    };
    (title, content)
}

/// As [`markdown`], without the `import` statements.
pub fn mdx(text: &str) -> (Option<String>, String) {
    let (title, content) = markdown(text);
    let is_import =
        |line: &str| line.starts_with("import ") && line.trim_end().ends_with(['\'', '"', ';']);
    let lines = lines(&content).filter(|(line, is_code)| *is_code || !is_import(line));
    let content: String = lines.map(|(line, _)| line).collect();
    (title, content.trim_start().to_owned())
}

/// The text with its section titles as Markdown headings. A style's level is the order in which it
/// first appears.
pub fn restructured_text(text: &str) -> String {
    let lines: Vec<&str> = text.lines().collect();
    let mut styles = Vec::new();
    let mut converted = String::new();
    let mut rest = &lines[..];
    while let [line, ..] = rest {
        let Some((style, title)) = section_title(rest) else {
            converted += &format!("{line}\n");
            rest = &rest[1..];
            continue;
        };
        if !styles.contains(&style) {
            styles.push(style);
        }
        let level = 1 + styles.iter().take_while(|it| **it != style).count();
        converted += &format!("{} {title}\n", "#".repeat(level.min(6)));
        rest = &rest[style.1..];
    }
    converted
}

/// The title that these lines start with, and its style: the character and the number of lines.
fn section_title<'t>(lines: &[&'t str]) -> Option<((char, usize), &'t str)> {
    let is_title = |line: &str| !line.trim().is_empty() && rule(line).is_none();
    match *lines {
        [over, title, under, ..] if over == under && rule(over).is_some() && is_title(title) => {
            Some(((rule(over)?, 3), title.trim()))
        }
        [title, under, ..] if is_title(title) && !title.starts_with(' ') => {
            Some(((rule(under)?, 2), title.trim()))
        }
        _ => None,
    }
}

/// The punctuation character that a line repeats.
fn rule(line: &str) -> Option<char> {
    let line = line.trim_end();
    let first = line.chars().next().filter(char::is_ascii_punctuation)?;
    (line.len() >= 3 && line.chars().all(|it| it == first)).then_some(first)
}

/// The first top-level heading outside of code.
pub fn first_heading(text: &str) -> Option<&str> {
    let mut prose = lines(text).filter(|(_, is_code)| !is_code);
    let heading = prose.find_map(|(line, _)| line.strip_prefix("# "))?.trim();
    Some(heading.trim_end_matches(" #")).filter(|it| !it.is_empty())
}

/// Rewrites headings that are underlined with `===`.
fn hash_headings(text: &str) -> String {
    let mut lines = lines(text).peekable();
    let mut converted = String::new();
    while let Some((line, is_code)) = lines.next() {
        let is_prose = !is_code && !line.trim().is_empty();
        if lines
            .next_if(|(next, _)| is_prose && rule(next) == Some('='))
            .is_some()
        {
            converted += "# ";
        }
        converted += line;
    }
    converted
}

/// Each line with its line break, and whether it belongs to a fenced code block.
fn lines(text: &str) -> impl Iterator<Item = (&str, bool)> {
    let mut fence = None;
    text.split_inclusive('\n').map(move |line| {
        let mark = ["```", "~~~"]
            .into_iter()
            .find(|it| line.trim_start().starts_with(it));
        let is_code = fence.or(mark).is_some();
        fence = if fence == mark { None } else { fence.or(mark) };
        (line, is_code)
    })
}

/// YAML between `---` lines or TOML between `+++` lines, and the text after it.
fn front_matter(text: &str) -> Option<(&str, &str)> {
    let (fence, rest) = text.trim_start().split_once('\n')?;
    let fence = Some(fence.trim_end()).filter(|it| ["---", "+++"].contains(it))?;
    let mut at = 0;
    for line in rest.split_inclusive('\n') {
        if [fence, "..."].contains(&line.trim_end()) {
            // Front matter must start with a key. Otherwise the opening line is a horizontal rule.
            let mut lines = rest[..at].lines().map(str::trim);
            let first = lines.find(|it| !it.is_empty() && !it.starts_with('#'))?;
            let key = first.split_once([':', '='])?.0.trim();
            return (!key.contains(' ')).then(|| (&rest[..at], &rest[at + line.len()..]));
        }
        at += line.len();
    }
    None
}

/// A top-level value. TOML, and YAML with an error elsewhere, are read line by line.
fn field(matter: &str, name: &str) -> Option<String> {
    if let Ok(Value::Object(members)) = yaml::read(matter).map(|it| it.value)
        && let Some((_, value)) = members
            .iter()
            .find(|(key, _)| key.eq_ignore_ascii_case(name))
    {
        return match value {
            Value::String(text) => Some(text.clone()),
            Value::Number(number) => Some(number.to_string()),
            _ => None,
        };
    }
    matter.lines().find_map(|line| {
        let value = line
            .strip_prefix(name)?
            .trim_start()
            .strip_prefix([':', '='])?;
        Some(value.trim().trim_matches(['"', '\'']).to_owned())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_title_comes_from_the_front_matter() {
        for matter in [
            "---\ntitle: \"Fees: 2026\"\ntags: [a]\n---\n",
            "---\ndate: 2026-01-31\ntitle: >-\n  Fees:\n  2026\n--- \n\n",
            "---\ntitle: Fees: 2026\n---\n",
            "+++\ntitle = \"Fees: 2026\"\n+++\n",
        ] {
            let expected = (Some("Fees: 2026".to_owned()), "text\n".to_owned());
            assert_eq!(markdown(&format!("{matter}text\n")), expected, "{matter}");
        }
        let rules = "---\nSome text here: more.\n---\ntext";
        assert_eq!(markdown(rules), (None, rules.to_owned()));
    }

    #[test]
    fn the_first_heading_is_not_in_code() {
        let (_, content) = markdown("```sh\n# comment\n```\nTitle\n=====\ntext");
        assert_eq!(first_heading(&content), Some("Title"));
    }

    #[test]
    fn mdx_loses_its_imports_outside_of_code() {
        let code = "# A\n```js\nimport b from 'b';\n```\n";
        assert_eq!(mdx(&format!("import A from './a';\n\n{code}")).1, code);
    }

    #[test]
    fn section_titles_become_headings() {
        let text = "=====\nGuide\n=====\n\nFees\n====\n\ntext\n\n----\n\nMore\n====\n";
        let expected = "# Guide\n\n## Fees\n\ntext\n\n----\n\n## More\n";
        assert_eq!(restructured_text(text), expected);
    }
}
