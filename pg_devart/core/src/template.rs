//! Rendering of task templates: `{{ variables.name }}`, `{{ tasks.key.result.field }}`.
//!
//! The caller decides what a placeholder means: a path through a JSON document, or in a workflow an
//! expression (`workflow::placeholder`). There are no statements and no loops.

use std::borrow::Cow;

use serde_json::Value;

use crate::argument_error::ArgumentError;

/// The maximum size in bytes of a template and of its output. It equals the payload limit.
const MAX_BYTES: usize = crate::json::MAX_TASK_BYTES;
/// The maximum length of a path in an error message.
const MAX_TOLD_CHARS: usize = 100;

/// How far to scan for the end of a placeholder that contains quotes or braces.
const MAX_SCANNED_BYTES: usize = 2_048;

/// Why a template could not be rendered.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TemplateError {
    /// The path of the placeholder.
    UnknownVariable(String),
    /// An expression and the reason why it failed.
    Expression(String, String),
    /// The 1-based character position of an unclosed placeholder.
    Unclosed(usize),
    /// The 1-based character position of an empty placeholder.
    Empty(usize),
    /// The template or its output is too long.
    TooLong,
}

/// Converts to an error about the argument `template`.
impl From<TemplateError> for ArgumentError {
    fn from(error: TemplateError) -> Self {
        let problem = match error {
            TemplateError::UnknownVariable(path) => {
                let path: String = path.chars().take(MAX_TOLD_CHARS).collect();
                format!("has an unknown variable: {path}")
            }
            TemplateError::Expression(text, problem) => {
                let text: String = text.chars().take(MAX_TOLD_CHARS).collect();
                format!("has the placeholder {{{{ {text} }}}}, which {problem}")
            }
            TemplateError::Unclosed(at) => format!("has a {{{{ without }}}} at character {at}"),
            TemplateError::Empty(at) => format!("has an empty placeholder at character {at}"),
            TemplateError::TooLong => {
                "must not exceed 256 KiB before or after rendering".to_owned()
            }
        };
        ArgumentError::new("template", problem)
    }
}

/// Replaces each `{{ path }}` by the value that `path` names in `variables`.
///
/// Strings are inserted as they are; numbers, booleans, arrays and objects as JSON. A path may
/// walk through objects by key and arrays by index, and may leave out a leading `variables.`.
///
/// # Errors
/// [`TemplateError`], naming the placeholder that is unknown, empty or not closed;
/// [`TemplateError::TooLong`] as soon as there is too much.
pub fn render(template: &str, variables: &Value) -> Result<String, TemplateError> {
    render_with(template, &|path| variable(path, variables))
}

fn variable<'v>(path: &str, variables: &'v Value) -> Result<Cow<'v, Value>, TemplateError> {
    let value = walk(path, variables).or_else(|| walk(path.strip_prefix("variables.")?, variables));
    let value = value.ok_or_else(|| TemplateError::UnknownVariable(path.to_owned()));
    value.map(Cow::Borrowed)
}

/// The value of a placeholder, given the text between its braces.
pub type LookUp<'l, 'v> = &'l dyn Fn(&str) -> Result<Cow<'v, Value>, TemplateError>;

/// Like [`render`], with values from `look_up`.
///
/// # Errors
/// As [`render`].
pub fn render_with(template: &str, look_up: LookUp) -> Result<String, TemplateError> {
    if template.len() > MAX_BYTES {
        return Err(TemplateError::TooLong);
    }
    let mut rendered = String::with_capacity(template.len());
    for piece in Pieces::of(template) {
        match piece? {
            Piece::Text(text) => rendered.push_str(text),
            Piece::Placeholder(path) => push_value(&mut rendered, &*look_up(path)?),
        }
        if rendered.len() > MAX_BYTES {
            return Err(TemplateError::TooLong);
        }
    }
    Ok(rendered)
}

/// Renders each string in a JSON document. A string that is exactly one placeholder becomes the
/// value itself, so numbers and lists keep their types. Object keys are not rendered.
///
/// # Errors
/// As [`render`]. The size limit applies to all strings together.
pub fn render_json(template: &Value, look_up: LookUp) -> Result<Value, TemplateError> {
    let mut left = MAX_BYTES;
    render_member(template, look_up, &mut left)
}

fn render_member(
    template: &Value,
    look_up: LookUp,
    left: &mut usize,
) -> Result<Value, TemplateError> {
    Ok(match template {
        Value::String(text) => match only_placeholder(text) {
            Some(path) => {
                let value = look_up(path)?;
                spend(left, || value.to_string().len())?;
                value.into_owned()
            }
            None => {
                let text = render_with(text, look_up)?;
                spend(left, || text.len())?;
                Value::String(text)
            }
        },
        Value::Array(items) => Value::Array(
            items
                .iter()
                .map(|item| render_member(item, look_up, left))
                .collect::<Result<_, _>>()?,
        ),
        Value::Object(members) => Value::Object(
            members
                .iter()
                .map(|(name, member)| Ok((name.clone(), render_member(member, look_up, left)?)))
                .collect::<Result<_, TemplateError>>()?,
        ),
        other => other.clone(),
    })
}

fn spend(left: &mut usize, bytes: impl FnOnce() -> usize) -> Result<(), TemplateError> {
    *left = left.checked_sub(bytes()).ok_or(TemplateError::TooLong)?;
    Ok(())
}

/// The texts of a template's placeholders, in their order.
///
/// # Errors
/// [`TemplateError::Unclosed`] and [`TemplateError::Empty`].
pub fn paths(template: &str) -> Result<Vec<&str>, TemplateError> {
    let pieces = Pieces::of(template).filter_map(|piece| match piece {
        Ok(Piece::Text(_)) => None,
        Ok(Piece::Placeholder(path)) => Some(Ok(path)),
        Err(error) => Some(Err(error)),
    });
    pieces.collect()
}

fn only_placeholder(text: &str) -> Option<&str> {
    let mut pieces = Pieces::of(text.trim());
    match (pieces.next(), pieces.next()) {
        (Some(Ok(Piece::Placeholder(text))), None) => Some(text),
        _ => None,
    }
}

/// The first Jinja statement in a template, such as `{% if x %}`. It is rendered as plain text.
pub fn statement(template: &str) -> Option<&str> {
    Pieces::of(template).find_map(|piece| {
        let Ok(Piece::Text(text)) = piece else {
            return None;
        };
        let text = &text[text.find("{%")?..];
        Some(&text[..text.find("%}")? + 2])
    })
}

/// Finds the `}}` that ends a placeholder: the first one outside strings and objects.
fn closing_braces(inside: &str) -> Option<usize> {
    let bytes = inside.as_bytes();
    let (mut quote, mut depth, mut at) = (None, 0_usize, 0);
    while at < bytes.len().min(MAX_SCANNED_BYTES) {
        match (quote, bytes[at]) {
            (Some(_), b'\\') => at += 1,
            (Some(open), byte) if open == byte => quote = None,
            (Some(_), _) => (),
            // An apostrophe in a key starts no string.
            (None, byte @ (b'\'' | b'"')) if at == 0 || !bytes[at - 1].is_ascii_alphanumeric() => {
                quote = Some(byte);
            }
            (None, b'{') => depth += 1,
            (None, b'}') if depth > 0 => depth -= 1,
            (None, b'}') if bytes.get(at + 1) == Some(&b'}') => return Some(at),
            (None, _) => (),
        }
        at += 1;
    }
    inside.find("}}")
}

/// The value at a path through a document: objects by key, arrays by index.
pub fn walk<'v>(path: &str, variables: &'v Value) -> Option<&'v Value> {
    path.split('.').try_fold(variables, step)
}

/// Returns an object's member by key, or an array's element by index.
pub fn step<'v>(value: &'v Value, name: &str) -> Option<&'v Value> {
    match value {
        Value::Object(fields) => fields.get(name),
        Value::Array(items) => items.get(name.parse::<usize>().ok()?),
        _ => None,
    }
}

enum Piece<'t> {
    Text(&'t str),
    /// The path, without surrounding whitespace.
    Placeholder(&'t str),
}

/// An iterator over the literal text and the placeholders of a template.
struct Pieces<'t> {
    template: &'t str,
    /// The offset of the first unread byte.
    at: usize,
}

impl<'t> Pieces<'t> {
    fn of(template: &'t str) -> Self {
        Pieces { template, at: 0 }
    }

    /// Reads the placeholder that starts at the current offset.
    fn placeholder(&mut self) -> Result<Piece<'t>, TemplateError> {
        let position = || self.template[..self.at].chars().count() + 1;
        let inside = &self.template[self.at + 2..];
        let close = closing_braces(inside).ok_or_else(|| TemplateError::Unclosed(position()))?;
        let path = inside[..close].trim();
        if path.is_empty() {
            return Err(TemplateError::Empty(position()));
        }
        self.at += 2 + close + 2;
        Ok(Piece::Placeholder(path))
    }
}

impl<'t> Iterator for Pieces<'t> {
    type Item = Result<Piece<'t>, TemplateError>;

    fn next(&mut self) -> Option<Self::Item> {
        let rest = &self.template[self.at..];
        match rest.find("{{") {
            _ if rest.is_empty() => None,
            Some(0) => {
                let piece = self.placeholder();
                if piece.is_err() {
                    self.at = self.template.len();
                }
                Some(piece)
            }
            open => {
                let text = &rest[..open.unwrap_or(rest.len())];
                self.at += text.len();
                Some(Ok(Piece::Text(text)))
            }
        }
    }
}

fn push_value(rendered: &mut String, value: &Value) {
    match value {
        Value::String(text) => rendered.push_str(text),
        other => rendered.push_str(&other.to_string()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn placeholders_become_values() {
        let variables = json!({"name": "devart", "pr": {"number": 7, "labels": ["a", "b"]}});
        assert_eq!(
            render("{{name}}: PR #{{ pr.number }} {{pr.labels.1}}", &variables),
            Ok("devart: PR #7 b".to_owned())
        );
    }

    #[test]
    fn the_variables_prefix_is_optional() {
        assert_eq!(
            render("{{ variables.name }}", &json!({"name": "x"})),
            Ok("x".to_owned())
        );
        assert_eq!(
            render("{{ variables.name }}", &json!({"variables": {"name": "y"}})),
            Ok("y".to_owned())
        );
    }

    #[test]
    fn structures_are_inserted_as_json() {
        assert_eq!(
            render("{{ o }}", &json!({"o": {"a": [1, null, true]}})),
            Ok(r#"{"a":[1,null,true]}"#.to_owned())
        );
    }

    #[test]
    fn an_unknown_variable_is_named() {
        assert_eq!(
            render("{{ who }}", &json!({})),
            Err(TemplateError::UnknownVariable("who".to_owned()))
        );
    }

    #[test]
    fn template_error_explains_the_mistake() {
        for (error, told) in [
            (
                TemplateError::UnknownVariable("who".to_owned()),
                "template has an unknown variable: who",
            ),
            (
                TemplateError::Unclosed(3),
                "template has a {{ without }} at character 3",
            ),
            (
                TemplateError::Empty(1),
                "template has an empty placeholder at character 1",
            ),
        ] {
            let argument = ArgumentError::from(error);
            assert_eq!(argument.to_string(), told);
            assert_eq!(argument.field, "template");
        }
    }

    #[test]
    fn output_is_bounded_with_repeated_placeholders() {
        let variables = json!({"long": "x".repeat(MAX_BYTES / 2)});
        assert!(render("{{long}}{{long}}", &variables).is_ok());
        for template in ["{{long}}{{long}}.", &"{{long}}".repeat(10_000)] {
            let rendered = render(template, &variables);
            assert_eq!(rendered, Err(TemplateError::TooLong));
        }
        let template = " ".repeat(MAX_BYTES + 1);
        assert_eq!(render(&template, &variables), Err(TemplateError::TooLong));
    }

    #[test]
    fn unknown_variable_error_is_short() {
        let error = TemplateError::UnknownVariable("x".repeat(1_000));
        assert!(ArgumentError::from(error).to_string().len() < 200);
    }

    #[test]
    fn a_string_that_is_one_placeholder_becomes_the_value() {
        let variables = json!({"n": 7, "files": ["a", "b"]});
        let template = json!({
            "n": "{{ n }}", "text": "{{n}} of {{ n }}", "deep": [{"files": " {{files}} "}], "x": 1,
        });
        let rendered = render_json(&template, &|path| variable(path, &variables));
        let expected = json!({"n": 7, "text": "7 of 7", "deep": [{"files": ["a", "b"]}], "x": 1});
        assert_eq!(rendered, Ok(expected));
    }

    #[test]
    fn a_document_is_bounded_as_a_whole() {
        let variables = json!({"long": "x".repeat(MAX_BYTES / 2)});
        let template = json!(["{{ long }}", "{{ long }}", "{{ long }}"]);
        let rendered = render_json(&template, &|path| variable(path, &variables));
        assert_eq!(rendered, Err(TemplateError::TooLong));
    }

    #[test]
    fn the_paths_of_a_template_are_known_before_there_are_values() {
        assert_eq!(paths("a {{ b.c }} d {{e}}"), Ok(vec!["b.c", "e"]));
        assert_eq!(paths("{{ b"), Err(TemplateError::Unclosed(1)));
    }

    #[test]
    fn inserted_values_are_not_rendered_again() {
        assert_eq!(
            render("{{ a }}", &json!({"a": "{{ b }}", "b": "secret"})),
            Ok("{{ b }}".to_owned())
        );
    }

    #[test]
    fn unclosed_and_empty_placeholder_errors_have_a_position() {
        assert_eq!(
            render("é {{ a", &json!({})),
            Err(TemplateError::Unclosed(3))
        );
        assert_eq!(render("{{}}", &json!({})), Err(TemplateError::Empty(1)));
        assert_eq!(
            render("no braces } {", &json!({})),
            Ok("no braces } {".to_owned())
        );
    }
}
