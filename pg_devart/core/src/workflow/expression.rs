//! Expressions for conditions and fan-outs, in Jinja syntax.
//!
//! minijinja parses them, but they are evaluated here. minijinja's values are lazy, so neither its
//! fuel limit nor a Postgres timeout would bound their cost. No tables are involved.
//!
//! The functions in this file are the entry points. They use the files in `expression/`:
//!
//! 1. `syntax.rs` parses the text and rejects unsupported constructs, and `parameters.rs` the
//!    arguments that would be ignored.
//! 2. `kinds.rs` infers the result types when a workflow is validated.
//! 3. `evaluation.rs` evaluates at run time. It calls `filter.rs`, `test.rs`, `number.rs` and
//!    `date.rs` on the values of `operand.rs`.
//!
//! Policies use `strict_value`, for which `strict.rs` turns missing values into errors.
//!
//! Invariants:
//!
//! - Every operation is charged to the `Work` budget, and no value is lazy.
//! - A new filter must be added to `filter::NAMES`, and to `kinds.rs` unless it returns a list.
//!   Its arguments belong in `parameters.rs`.

mod date;
mod equality;
mod evaluation;
mod filter;
mod kinds;
mod number;
mod operand;
mod parameters;
mod strict;
mod syntax;
mod test;

use std::borrow::Cow;
use std::collections::BTreeSet;

use serde_json::Value;

use super::names::Scope;
use super::work::{TooMuchWork, Work};
use evaluation::Evaluation;
use kinds::Kinds;
use operand::Operand;

/// Why an expression is invalid or failed. The message is meant to follow the expression's name.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ExpressionError {
    #[error("must not be longer than {} characters", syntax::MAX_CHARS)]
    TooLong,
    #[error("is not a valid expression: {0}")]
    Syntax(String),
    #[error("reads an undefined value")]
    Missing,
    /// Unlike `Missing`, `default` does not catch it.
    #[error("passes an undefined value as an argument")]
    MissingArgument,
    /// Where a workflow would go on with null.
    #[error("uses null, or an element of an empty list")]
    NoValue,
    #[error("reads a field of text that is not a JSON object or list")]
    PlainText,
    #[error("reads a field of text that has different JSON in several code fences")]
    SeveralFences,
    #[error("must evaluate to {wanted}, not {found}")]
    Gives {
        wanted: &'static str,
        found: &'static str,
    },
    #[error("might not evaluate to true or false: use a comparison, such as x == true")]
    Unsure,
    #[error("produces {found} elements, but max_items is {most}")]
    TooMany { found: usize, most: usize },
    #[error("produces a number that is undefined or too large")]
    NoNumber,
    #[error("is too expensive to evaluate")]
    TooMuchWork,
    #[error("fails: {0}")]
    Fails(String),
}

impl From<TooMuchWork> for ExpressionError {
    fn from(_: TooMuchWork) -> Self {
        ExpressionError::TooMuchWork
    }
}

/// Returns the paths that an expression reads, such as `variables.name` or `tasks.review.result`.
///
/// # Errors
/// When the expression is invalid or too long.
pub fn paths(text: &str) -> Result<BTreeSet<String>, ExpressionError> {
    let mut paths = BTreeSet::new();
    syntax::paths(&syntax::parse(text)?, &mut paths);
    Ok(paths.iter().map(|segments| segments.join(".")).collect())
}

/// Checks an expression for [`strict_value`], and returns the paths that it reads. Each is split
/// into its segments, which may contain dots.
///
/// # Errors
/// When the expression is invalid or too long.
pub fn strict_paths(text: &str) -> Result<BTreeSet<Vec<String>>, ExpressionError> {
    let mut paths = BTreeSet::new();
    syntax::paths(&syntax::parse(text)?, &mut paths);
    Ok(paths)
}

/// Checks that a condition evaluates to a boolean for all inputs, so that no run gets another type.
/// `sample` describes the types of the variables (`names::sample`).
///
/// # Errors
/// When the expression is invalid or can return another type.
pub fn check_condition(text: &str, sample: &Value) -> Result<(), ExpressionError> {
    match could_give(text, sample, Kinds::FLAG, "true or false")?.is_only(Kinds::FLAG) {
        true => Ok(()),
        false => Err(ExpressionError::Unsure),
    }
}

/// The paths from whose values, or parts of them, a valid expression reads a field of this name.
pub fn paths_to_field(text: &str, field: &str) -> BTreeSet<Vec<String>> {
    let mut paths = BTreeSet::new();
    if let Ok(expression) = syntax::parse(text) {
        syntax::paths_to_field(&expression, field, &mut paths);
    }
    paths
}

/// Checks that a precondition can evaluate to a boolean. At run time, any other result counts as
/// not met.
///
/// # Errors
/// When the expression is invalid or can never return a boolean.
pub fn check_precondition(text: &str) -> Result<(), ExpressionError> {
    could_give(text, &Value::Null, Kinds::FLAG, "true or false").map(|_| ())
}

/// Checks that an expression can evaluate to a list.
///
/// # Errors
/// When the expression is invalid or can never return a list.
pub fn check_list(text: &str, sample: &Value) -> Result<(), ExpressionError> {
    could_give(text, sample, Kinds::LIST, "a list").map(|_| ())
}

/// Returns the possible result types, or an error if `wanted` is not among them.
fn could_give(
    text: &str,
    sample: &Value,
    wanted: Kinds,
    name: &'static str,
) -> Result<Kinds, ExpressionError> {
    let given = kinds::given(&syntax::parse(text)?, sample);
    match given.has(wanted) {
        true => Ok(given),
        false => Err(ExpressionError::Gives {
            wanted: name,
            found: given.name(),
        }),
    }
}

/// Evaluates a condition.
///
/// # Errors
/// When evaluation fails or the result is not a boolean.
pub fn condition(text: &str, context: &Value, work: &Work) -> Result<bool, ExpressionError> {
    let value = Evaluation::new(Scope::of(context), work).evaluate(&syntax::parse(text)?)?;
    let flag = value.json().and_then(Value::as_bool);
    flag.ok_or_else(|| ExpressionError::Gives {
        wanted: "true or false",
        found: value.kind(),
    })
}

/// Evaluates an expression to a list of at most `most` elements. With `refuses_plain_text`, a field
/// of text without JSON is an error despite `default`.
///
/// # Errors
/// When evaluation fails, or the result is not a list or is too long.
pub fn list<'c>(
    text: &str,
    context: &'c Value,
    most: usize,
    refuses_plain_text: bool,
    work: &'c Work,
) -> Result<Vec<Cow<'c, Value>>, ExpressionError> {
    let mut evaluation = Evaluation::new(Scope::of(context), work);
    evaluation.refuses_plain_text = refuses_plain_text;
    let value = evaluation.evaluate(&syntax::parse(text)?)?;
    if !value.is_list() {
        return Err(ExpressionError::Gives {
            wanted: "a list",
            found: value.kind(),
        });
    }
    let elements = value.elements(work)?;
    if elements.len() > most {
        let found = elements.len();
        return Err(ExpressionError::TooMany { found, most });
    }
    let elements = elements.into_iter().map(|element| match element {
        Operand::Json(value) => Ok(value),
        made => Ok(Cow::Owned(made.into_json(work)?)),
    });
    elements.collect()
}

/// The value of an expression, of any kind.
///
/// # Errors
/// When it cannot be evaluated.
pub fn value<'c>(text: &str, scope: Scope<'c>, work: &'c Work) -> Result<Value, ExpressionError> {
    let value = Evaluation::new(scope, work).evaluate(&syntax::parse(text)?)?;
    Ok(value.into_json(work)?)
}

/// As [`value`], but a missing or null value is an error where a workflow would skip it.
///
/// # Errors
/// When it cannot be evaluated.
pub fn strict_value(text: &str, context: &Value, work: &Work) -> Result<Value, ExpressionError> {
    let mut evaluation = Evaluation::new(Scope::of(context), work);
    evaluation.is_strict = true;
    let value = evaluation.evaluate(&syntax::parse(text)?)?;
    Ok(value.into_json(work)?)
}

/// The value at a path whose keys, unlike those in an expression, can contain any character but a
/// dot.
pub(super) fn at_path<'c>(
    path: &str,
    scope: Scope<'c>,
    work: &'c Work,
) -> Result<Value, ExpressionError> {
    let value = Evaluation::new(scope, work).read(path.split('.'))?;
    Ok(value.into_json(work)?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn context() -> Value {
        json!({
            "variables": {"n": 7, "price": 0.10, "name": "x", "files": ["a", "b"]},
            "tasks": {"review": {"status": "DONE", "result": {"approved": true}, "items": null}},
        })
    }

    fn refusal<T: std::fmt::Debug>(result: Result<T, ExpressionError>) -> String {
        result.expect_err("refused").to_string()
    }

    fn condition(text: &str, context: &Value) -> Result<bool, ExpressionError> {
        super::condition(text, context, &Work::of_a_call(&|| ()))
    }

    fn list(text: &str, context: &Value) -> Result<Vec<Value>, ExpressionError> {
        let work = Work::of_a_call(&|| ());
        let elements = super::list(text, context, 1_000, false, &work)?;
        Ok(elements.into_iter().map(Cow::into_owned).collect())
    }

    #[test]
    fn a_condition_compares_variables_and_results() {
        for (text, holds) in [
            ("variables.n > 5 and tasks.review.result.approved", true),
            ("tasks.review.status == 'SKIPPED'", false),
            ("variables.files | length == 2", true),
            ("'c' in variables.files", false),
            ("variables.price == 0.1", true),
        ] {
            assert_eq!(condition(text, &context()), Ok(holds), "{text}");
        }
    }

    #[test]
    fn only_true_and_false_are_conditions() {
        let told = |text| refusal(condition(text, &context()));
        assert_eq!(
            told("variables.n"),
            "must evaluate to true or false, not a number"
        );
        assert_eq!(
            told("variables.m"),
            "must evaluate to true or false, not null"
        );
        for missing in ["tasks.plan.result", "tasks.review.result.m > 1"] {
            assert_eq!(told(missing), "reads an undefined value");
        }
        assert!(told("variables.n >").starts_with("is not a valid expression: "));
    }

    #[test]
    fn invalid_condition_or_list_type_is_detected_statically() {
        let sample = json!({
            "variables": {"n": 1, "name": "text", "is_new": true, "is_old": true, "files": []},
            "given": {"is_new": true},
        });
        for (text, found) in [
            ("tasks.review.status", "a text"),
            ("tasks['review'].status ~ 'x'", "a text"),
            ("tasks.review.status and tasks.plan.status", "a text"),
            ("tasks.review.items", "a list"),
            ("tasks.review.result | length", "a number"),
            ("tasks.review.result * 2", "a number"),
            ("tasks.review.status | default('no')", "a text"),
            ("variables.name if variables.is_new else 'x'", "a text"),
            ("variables.n", "a number"),
            ("run.version", "a number"),
            ("{'a': true}", "an object"),
            ("none", "null"),
        ] {
            let told = refusal(check_condition(text, &sample));
            assert_eq!(
                told,
                format!("must evaluate to true or false, not {found}"),
                "{text}"
            );
        }
        // Of these nobody knows before they run.
        for text in [
            "tasks.review.result",
            "tasks.review.result.approved and variables.n > 1",
            "variables.is_old",
            "variables.other",
            "variables.name and variables.is_new",
            "tasks.review.result | default(false)",
            "tasks.review.result if variables.is_new else 'x'",
            "tasks.review.items | map(attribute='result') | first",
            "variables.is_new if variables.is_old",
        ] {
            let refused = check_condition(text, &sample);
            assert_eq!(refused, Err(ExpressionError::Unsure), "{text}");
            assert_eq!(check_precondition(text), Ok(()), "{text}");
        }
        for text in [
            "tasks.review.result == true",
            "tasks.review.result.approved == true and variables.n > 1",
            "tasks.review.status == 'DONE'",
            "variables.is_new",
            "variables.is_old | default(false)",
            "tasks.review.result.approved | bool or variables.is_new",
            "variables.is_new if variables.is_old else false",
            "tasks.review.result is defined",
            "not variables.name",
        ] {
            assert_eq!(check_condition(text, &sample), Ok(()), "{text}");
        }
        let told = refusal(check_list("tasks.review.status", &sample));
        assert_eq!(told, "must evaluate to a list, not a text");
        for text in [
            "tasks.review.items",
            "variables.files",
            "tasks.a.result[:2]",
        ] {
            assert_eq!(check_list(text, &sample), Ok(()), "{text}");
        }
    }

    #[test]
    fn a_list_keeps_its_elements_as_they_are() {
        let exact: Value = serde_json::from_str("[0.1000000000000000000000000001]").expect("JSON");
        let context = json!({"variables": {"amounts": exact, "n": 1}});
        let amounts = list("variables.amounts", &context).expect("a list");
        assert_eq!(Value::Array(amounts), exact);
        assert_eq!(
            list("[variables.n, 'b', {'c': 0.5}]", &context),
            Ok(vec![json!(1), json!("b"), json!({"c": 0.5})])
        );
        let told = refusal(list("variables.n", &context));
        assert_eq!(told, "must evaluate to a list, not a number");
    }

    #[test]
    fn read_paths_are_found_statically() {
        let read = paths("tasks.review.result.approved and variables.n > 2").expect("valid");
        let expected = ["tasks.review.result.approved", "variables.n"];
        assert!(read.iter().eq(expected.iter()));
    }

    #[test]
    fn common_filters_give_the_expected_results() {
        let context = json!({
            "variables": {"labels": ["b", "a", "b"]},
            "tasks": {"find": {"items": [
                {"status": "DONE", "result": {"n": 2, "files": ["x"]}},
                {"status": "FAILED", "result": null},
                {"status": "DONE", "result": {"n": 0.5, "files": ["y", "z"]}},
            ]}},
        });
        for text in [
            "tasks.find.items | selectattr('status', 'equalto', 'DONE') | list | length >= 2",
            "tasks.find.items | map(attribute='result.n') | sum == 2.5",
            "tasks.find.items | map(attribute='result.n') | max == 2",
            "tasks.find.items | map(attribute='result.files') | sum(start=[]) == ['x', 'y', 'z']",
            "tasks.find.items | map(attribute='result.files') | flatten | last == 'z'",
            "variables.labels | unique | sort | join(', ') == 'a, b'",
            "variables.labels | map('upper') | first == 'B' and variables.labels[-1] == 'b'",
            "variables.labels[:2] | length == 2 and 'x' ~ 1 == 'x1'",
            "[1, 2, 3, 4, 5] | batch(2) | list == [[1, 2], [3, 4], [5]]",
            "(tasks.find.items | first).result.m | default(7) == 7",
            "'c' not in variables.labels and variables.labels is sequence and 0.1 + 0.2 == 0.3",
            "tasks.find.items | unique(attribute='status') | join(' ', 'status') == 'DONE FAILED'",
            "tasks.find.items | unique(attribute='other') | length == 3",
            "[] | last != 'high' and '7' != 7 and '7' | int == 7",
            "1 < 2 <= 2 and not 1 > 2 and (5 if true else 6) == 5",
        ] {
            assert_eq!(condition(text, &context), Ok(true), "{text}");
        }
    }

    #[test]
    fn days_until_reads_dates_and_times_with_any_offset() {
        for text in [
            "'2026-12-01' | days_until('2026-12-31T12:00:00Z') == 30.5",
            "'2026-12-31T01:00:00+01:00' | days_until('2026-12-30') == -1",
            "'2024-02-28 06:00:00' | days_until('2024-03-01T06:00:00.250') == 2",
            "none | days_until('2026-12-31') is none",
        ] {
            assert_eq!(condition(text, &context()), Ok(true), "{text}");
        }
        for date in ["'12/01/2026'", "'2026-02-30'", "1798675200"] {
            let text = format!("{date} | days_until('2026-12-31') < 30");
            let error = refusal(condition(&text, &context()));
            assert!(error.contains("ISO 8601"), "{error}");
        }
    }

    #[test]
    fn whole_numbers_have_all_their_digits() {
        let exact: Value = serde_json::from_str("123456789012345678901").expect("JSON");
        let context = json!({"variables": {"x": exact}});
        let equal = "variables.x == 123456789012345678901 and variables.x > 5";
        assert_eq!(condition(equal, &context), Ok(true));
    }

    #[test]
    fn null_propagates_through_expressions() {
        let context = json!({"variables": {}, "tasks": {"review": {"result": null}}});
        for (text, holds) in [
            ("tasks.review.result.score > 3", false),
            ("tasks.review.result.score < 3", false),
            ("tasks.review.result.score + 1 == none", true),
            ("'a' in tasks.review.result.files", false),
            ("tasks.review.result.files | length == 0", true),
            ("tasks.review.result.score | default(5) > 3", true),
            ("not tasks.review.result.approved", true),
            ("variables.note == none", true),
            ("variables.note is defined", false),
        ] {
            assert_eq!(condition(text, &context), Ok(holds), "{text}");
        }
        let told = refusal(condition("tasks.plan.result", &context));
        assert_eq!(told, "reads an undefined value");
    }

    #[test]
    fn unknown_functions_filters_and_tests_are_refused_statically() {
        for text in [
            "range(10)",
            "variables.n | tojson",
            "variables.n is odder",
            "debug()",
        ] {
            let told = paths(text).expect_err("refused").to_string();
            assert!(told.starts_with("is not a valid expression: "), "{told}");
        }
    }

    #[test]
    fn text_size_and_evaluation_work_are_bounded() {
        let context = context();
        for text in ["not ".repeat(100_000), "(".repeat(100_000)] {
            let told = refusal(condition(&text, &context));
            assert_eq!(told, "must not be longer than 2000 characters");
        }
        for deep in [
            "not ".repeat(499) + "true",
            "(".repeat(2_000),
            "[".repeat(2_000),
            "1+".repeat(999) + "1",
            "a".to_owned() + &"|d".repeat(999),
            "variables".to_owned() + &"[0+0]".repeat(398),
        ] {
            assert!(condition(&deep, &context).is_err());
        }
    }

    /// Without the work budget, these would take from seconds to hours.
    #[test]
    fn an_expensive_expression_is_refused() {
        let rows = vec![vec![1; 100]; 20_000];
        let singles = vec![[1]; 80_000];
        let context = json!({"tasks": {"plan": {"result": {"rows": rows, "singles": singles}}}});
        let sum = "(tasks.plan.result.singles | sum(start=[]) | length) == 80000";
        assert_eq!(condition(sum, &context), Ok(true));
        for text in [
            "(([[1]*1000000]*1000000)|sum(start=[])|length) > 1",
            "'x' * 100000000 == 'y'",
        ] {
            let told = refusal(condition(text, &context));
            assert!(told.contains("cannot be used in arithmetic"), "{told}");
        }
        for text in [
            "tasks.plan.result.rows == tasks.plan.result.rows",
            "tasks.plan.result.rows | map('default', 1) | unique | sort | length == 1",
            "tasks.plan.result.rows | map('join', tasks.plan.result.rows | join) | length == 1",
            "tasks.plan.result.rows | select('in', tasks.plan.result.rows) | length == 1",
            "(tasks.plan.result.rows | join | replace('1', 'x' ~ tasks.plan.result.rows)) == ''",
        ] {
            let result = condition(text, &context);
            assert_eq!(result, Err(ExpressionError::TooMuchWork), "{text}");
        }
        let told = refusal(list("tasks.plan.result.singles", &context));
        assert_eq!(told, "produces 80000 elements, but max_items is 1000");
    }
}
