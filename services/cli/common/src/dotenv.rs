//! Reads `.env` and the other environment files, as python-dotenv and Docker Compose do. A bare `$`
//! is literal, as passwords need it to be; only `${NAME}` is expanded.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Context, Result, bail, ensure};

use crate::text_file;

type Values = BTreeMap<String, String>;

/// Reads a file; a missing file is empty. Errors name the file and the line, and show no value.
pub fn read(path: &Path) -> Result<Values> {
    let exists = path.try_exists();
    if !exists.with_context(|| format!("reading {}", path.display()))? {
        return Ok(Values::new());
    }
    parse(&text_file::read(path)?).with_context(|| path.display().to_string())
}

pub(crate) fn parse(text: &str) -> Result<Values> {
    let mut values = Values::new();
    let mut rest = text.trim_start();
    while !rest.is_empty() {
        let line = 1 + text[..text.len() - rest.len()].matches('\n').count();
        let after = entry(rest, &mut values).with_context(|| format!("line {line}"))?;
        rest = after.trim_start();
    }
    Ok(values)
}

/// Reads the comment or assignment that the text starts with. Returns the text after it.
fn entry<'t>(text: &'t str, values: &mut Values) -> Result<&'t str> {
    let (line, next_lines) = first_line(text);
    if line.starts_with('#') {
        return Ok(next_lines);
    }
    let (name, has_value) = match line.split_once('=') {
        Some((name, _)) => (name, true),
        None => (without_comment(line), false),
    };
    let after_name = &text[name.len()..];
    let name = match name.split_whitespace().collect::<Vec<_>>()[..] {
        [name] | ["export", name] if is_name(name) => name,
        _ => bail!("expected NAME=value, or a comment that starts with #"),
    };
    if !has_value {
        return Ok(next_lines);
    }
    let (value, rest) = value(&after_name[1..], values).with_context(|| name.to_owned())?;
    values.insert(name.to_owned(), value);
    Ok(rest)
}

fn is_name(text: &str) -> bool {
    !text.is_empty()
        && text
            .chars()
            .all(|it| it.is_ascii_alphanumeric() || "_.-".contains(it))
}

fn value<'t>(text: &'t str, values: &Values) -> Result<(String, &'t str)> {
    let start = text.trim_start_matches([' ', '\t']);
    let (value, rest) = if let Some(inside) = start.strip_prefix('\'') {
        single_quoted(inside)?
    } else if let Some(inside) = start.strip_prefix('"') {
        let (value, rest) = double_quoted(inside)?;
        (expand(&value, values)?, rest)
    } else {
        ensure!(
            !start.starts_with(['“', '„', '‘']),
            "the value is in typographic quotes; use \" or '"
        );
        let (line, rest) = first_line(text);
        return Ok((expand(without_comment(line).trim(), values)?, rest));
    };
    let (trailing, rest) = first_line(rest);
    ensure!(
        trailing.trim().is_empty() || trailing.trim_start().starts_with('#'),
        "there is text after the closing quote"
    );
    Ok((value, rest))
}

fn first_line(text: &str) -> (&str, &str) {
    text.split_once('\n').unwrap_or((text, ""))
}

/// Removes a trailing comment, which starts at a `#` that follows white space.
fn without_comment(line: &str) -> &str {
    let mut marks = line.match_indices('#').map(|(at, _)| at);
    let start = marks.find(|at| line[..*at].ends_with(char::is_whitespace));
    &line[..start.unwrap_or(line.len())]
}

/// Reads a single-quoted value. It is literal, except for a quote escaped as in a shell: `'\''`.
fn single_quoted(mut text: &str) -> Result<(String, &str)> {
    let mut value = String::new();
    loop {
        let (part, rest) = text.split_once('\'').context("the closing ' is missing")?;
        value.push_str(part);
        match rest.strip_prefix(r"\''") {
            Some(rest) => text = rest,
            None => return Ok((value, rest)),
        }
        value.push('\'');
    }
}

fn double_quoted(text: &str) -> Result<(String, &str)> {
    let mut value = String::new();
    let mut characters = text.chars();
    while let Some(character) = characters.next() {
        match character {
            '"' => return Ok((value, characters.as_str())),
            '\\' => match characters.next() {
                Some('n') => value.push('\n'),
                Some('r') => value.push('\r'),
                Some('t') => value.push('\t'),
                Some(escaped @ ('"' | '\\')) => value.push(escaped),
                other => value.extend(['\\'].into_iter().chain(other)),
            },
            _ => value.push(character),
        }
    }
    bail!("the closing \" is missing")
}

/// Replaces `${NAME}` and `${NAME:-default}` from earlier lines, or else from the environment.
fn expand(mut text: &str, values: &Values) -> Result<String> {
    let mut expanded = String::new();
    while let Some((before, rest)) = text.split_once("${")
        && let Some((reference, rest)) = rest.split_once('}')
    {
        let (name, default) = reference
            .split_once(":-")
            .map_or((reference, None), |it| (it.0, Some(it.1)));
        let value = values
            .get(name)
            .cloned()
            .or_else(|| std::env::var(name).ok());
        let value = value.filter(|it| !it.is_empty() || default.is_none());
        let value = value.or(default.map(str::to_owned)).context(
            "the value has a ${...} whose variable is not set; for literal text use single quotes",
        )?;
        expanded.extend([before, &value]);
        text = rest;
    }
    Ok(expanded + text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_read_as_dotenv_libraries_read_them() {
        for (text, expected) in [
            ("A=http://x  # note", "http://x"),
            ("A=http://x/#part", "http://x/#part"),
            ("A= # nothing", ""),
            ("export\tA = two words ", "two words"),
            ("A=\"a # b\" # note", "a # b"),
            ("A='a # $b ${c}'# note", "a # $b ${c}"),
            (r"A='it'\''s'", "it's"),
            ("A=it's", "it's"),
            (r#"A="say \"hi\"\n\d""#, "say \"hi\"\n\\d"),
            ("A=\"one\nB=two\"\nC=3", "one\nB=two"),
            ("A=pa$$word=", "pa$$word="),
            (
                "HOST=x\nA=http://${HOST}:${DEVART_UNSET:-80}",
                "http://x:80",
            ),
            ("# A=0\nB\nA=1\n\n  A=2", "2"),
        ] {
            assert_eq!(parse(text).expect(text)["A"], expected, "{text}");
        }
    }

    #[test]
    fn a_line_that_cannot_be_read_is_named_without_its_value() {
        for (line, cause) in [
            ("A: secret", "expected NAME=value"),
            ("A=\"secret", "closing \" is missing"),
            ("A='secret' more", "after the closing quote"),
            ("A=${secret}", "not set"),
            ("A=“secret”", "typographic quotes"),
        ] {
            let error = format!("{:#}", parse(&format!("B=1\n\n{line}")).expect_err(line));
            assert!(
                error.starts_with("line 3") && error.contains(cause),
                "{error}"
            );
            assert!(!error.contains("secret"), "{error}");
        }
    }
}
