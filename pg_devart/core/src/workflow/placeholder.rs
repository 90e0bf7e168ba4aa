//! Placeholders in workflow templates. Each contains a path, or an expression as in conditions.

use std::borrow::Cow;

use serde_json::Value;

use super::expression::{self, ExpressionError};
use super::names::Scope;
use super::work::{VISIT, Work};
use crate::template::{self, TemplateError};

const ROOTS: [&str; 5] = ["variables", "tasks", "run", "item", "index"];

/// The paths that a placeholder reads.
///
/// # Errors
/// When it is neither a path nor an expression.
pub fn paths(text: &str) -> Result<Vec<String>, TemplateError> {
    if is_path(text) {
        return Ok(vec![text.to_owned()]);
    }
    let paths = expression::paths(text).map_err(|error| failure(text, &error))?;
    Ok(paths.into_iter().collect())
}

/// Returns the value of a placeholder.
///
/// # Errors
/// When the path does not exist or the expression fails.
pub fn value<'c>(
    text: &str,
    scope: Scope<'c>,
    work: &'c Work,
) -> Result<Cow<'c, Value>, TemplateError> {
    let at_path = scope.read(text.split('.'));
    // An existing key takes precedence over parsing the text as an expression.
    if let Some(value) = at_path.filter(|value| !value.is_null()) {
        return Ok(Cow::Borrowed(value));
    }
    let parsing = work.spend(VISIT * text.len());
    parsing.map_err(|error| failure(text, &error.into()))?;
    if is_path(text) {
        return match expression::at_path(text, scope, work) {
            Ok(value) => Ok(Cow::Owned(value)),
            Err(ExpressionError::Missing) => Err(TemplateError::UnknownVariable(text.to_owned())),
            Err(error) => Err(failure(text, &error)),
        };
    }
    match (expression::value(text, scope, work), at_path) {
        (Ok(value), _) => Ok(Cow::Owned(value)),
        (Err(ExpressionError::Syntax(_)), Some(null)) => Ok(Cow::Borrowed(null)),
        (Err(error), _) => Err(failure(text, &error)),
    }
}

/// The length of a template's text and constants, which it has whatever values it reads.
///
/// # Errors
/// When the template is invalid, or too long to be rendered.
pub fn least_bytes(text: &str) -> Result<usize, TemplateError> {
    let work = Work::of_a_call(&|| ());
    let scope = Scope {
        context: &Value::Null,
        element: None,
        decoded: &[],
    };
    let look_up = |text: &str| {
        let constant = paths(text)?.is_empty().then(|| value(text, scope, &work));
        Ok(constant
            .and_then(Result::ok)
            .unwrap_or_else(|| Cow::Owned("".into())))
    };
    template::render_with(text, &look_up).map(|it| it.len())
}

/// Whether the text is a path and not an expression. Keys may contain operator characters or
/// spaces, as in `content-type` or `first name`.
fn is_path(text: &str) -> bool {
    if text
        .chars()
        .all(|it| it.is_alphanumeric() || "._-".contains(it))
    {
        return true;
    }
    if text.contains(['|', '[', '(', '"', '~']) || text.starts_with('\'') {
        return false;
    }
    let mut words = text.split_whitespace();
    let has_root = |path: &String| ROOTS.contains(&path.split('.').next().unwrap_or_default());
    match expression::paths(text) {
        Ok(paths) => words.count() == 1 && !paths.iter().all(has_root),
        Err(_) => words.all(|word| word.contains(char::is_alphanumeric)),
    }
}

fn failure(text: &str, error: &ExpressionError) -> TemplateError {
    TemplateError::Expression(text.to_owned(), error.to_string())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::argument_error::ArgumentError;

    fn render(template: Value) -> Result<Value, String> {
        let context = json!({"variables": {"n": 2}, "tasks": {
            "skipped": {"result": null},
            "a": {"result": {
                "files": ["x.rs", "y.rs"], "content-type": "text", "first name": "Ada", "a/b": 1,
                "it's": 3, "price (USD)": 4,
            }},
        }});
        let (index, item) = (json!(0), json!({"name": "one"}));
        let scope = Scope {
            context: &context,
            element: Some((&index, &item)),
            decoded: &[],
        };
        let work = Work::of_a_call(&|| ());
        let rendered = template::render_json(&template, &|text| value(text, scope, &work));
        rendered.map_err(|error| ArgumentError::from(error).to_string())
    }

    #[test]
    fn a_placeholder_is_evaluated_like_a_condition() {
        for (template, expected) in [
            (
                "{{ tasks.a.result.files | join(', ') }}",
                json!("x.rs, y.rs"),
            ),
            ("{{ tasks.a.result.files[0] }}", json!("x.rs")),
            ("{{ tasks.a.result.files[-1:] }}", json!(["y.rs"])),
            ("{{ tasks.a.result.note | default('none') }}", json!("none")),
            (
                "{{ tasks.skipped.result.note | default('none') }}",
                json!("none"),
            ),
            ("{{ variables.note|default('none') }}", json!("none")),
            ("{{ 'many' if variables.n > 1 else 'one' }}", json!("many")),
            ("{{ index+1 }}: {{ item.name | upper }}", json!("1: ONE")),
            ("{{ {'a': {'n': variables.n}} }}", json!({"a": {"n": 2}})),
            ("{{ '{{' }} name {{ '}}' }}", json!("{{ name }}")),
            ("{{ '{{ name }}' }}", json!("{{ name }}")),
        ] {
            assert_eq!(render(json!(template)), Ok(expected), "{template}");
        }
    }

    #[test]
    fn paths_with_unusual_keys_and_statements_render_as_before() {
        for (template, expected) in [
            ("{{ tasks.a.result.content-type }}", json!("text")),
            ("{{ tasks.a.result.first name }}", json!("Ada")),
            ("{{ tasks.a.result.a/b }}", json!(1)),
            ("{{ tasks.a.result.it's }} it's", json!("3 it's")),
            ("{{ tasks.a.result.price (USD) }}", json!(4)),
            ("{{ tasks.a.result.files.1 }}", json!("y.rs")),
            ("{{ tasks.skipped.result.a/b }}", json!(null)),
            ("{% if x %}a{% endif %}", json!("{% if x %}a{% endif %}")),
        ] {
            assert_eq!(render(json!(template)), Ok(expected), "{template}");
        }
    }

    #[test]
    fn invalid_expression_is_detected_statically() {
        let read = paths("tasks.a.result.files | join(variables.comma)");
        assert_eq!(
            read.expect("valid"),
            ["tasks.a.result.files", "variables.comma"]
        );
        for text in [
            "tasks.a.result | jion",
            "tasks.a.result.n +",
            "item.split(',')",
            "item.name | replace('a', 'b', 1)",
            "tasks.a.result.files | join(d=', ')",
            "variables.n | int(0)",
        ] {
            assert!(
                matches!(paths(text), Err(TemplateError::Expression(..))),
                "{text}"
            );
        }
        let refusal = render(json!("{{ tasks.a.result.files[7] }}")).expect_err("missing");
        assert!(
            refusal.contains("{{ tasks.a.result.files[7] }}"),
            "{refusal}"
        );
    }
}
