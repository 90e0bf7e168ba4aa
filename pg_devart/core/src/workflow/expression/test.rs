//! Jinja tests, as in `x is none` or `items | selectattr('status', 'eq', 'DONE')`.

use minijinja::machinery::ast::CompareOpKind;
use serde_json::{Number, Value};

use super::evaluation::{Arguments, Evaluation, compares};
use super::operand::Operand;
use super::{ExpressionError, equality};

pub const NAMES: &[&str] = &[
    "defined",
    "undefined",
    "none",
    "true",
    "false",
    "boolean",
    "number",
    "integer",
    "string",
    "sequence",
    "iterable",
    "mapping",
    "odd",
    "even",
    "divisibleby",
    "startingwith",
    "endingwith",
    "in",
    "eq",
    "equalto",
    "==",
    "ne",
    "!=",
    "lt",
    "lessthan",
    "<",
    "le",
    "<=",
    "gt",
    "greaterthan",
    ">",
    "ge",
    ">=",
    "lower",
    "upper",
    "float",
];

pub fn comparison(name: &str) -> Option<CompareOpKind> {
    match name {
        "eq" | "equalto" | "==" => Some(CompareOpKind::Eq),
        "ne" | "!=" => Some(CompareOpKind::Ne),
        "lt" | "lessthan" | "<" => Some(CompareOpKind::Lt),
        "le" | "<=" => Some(CompareOpKind::Lte),
        "gt" | "greaterthan" | ">" => Some(CompareOpKind::Gt),
        "ge" | ">=" => Some(CompareOpKind::Gte),
        "in" => Some(CompareOpKind::In),
        _ => None,
    }
}

pub fn holds(
    name: &str,
    value: &Operand,
    mut arguments: Arguments,
    evaluation: &Evaluation,
) -> Result<bool, ExpressionError> {
    if let Some(comparison) = comparison(name) {
        return compares(
            comparison,
            value,
            &arguments.require(0, "other")?,
            evaluation,
        );
    }
    let json = value.json();
    let whole = value.number().and_then(Number::as_i64);
    if let Some(text) = value.text() {
        evaluation.work.spend(text.len())?;
    }
    let mut other = || arguments.require(0, "other");
    let typed = |holds: Option<bool>, wanted: &str| {
        evaluation.or_lenient(holds, false, format_args!("{name} needs {wanted}"))
    };
    Ok(match name {
        "defined" => !value.is_null(),
        "undefined" => value.is_null(),
        "none" => value.is_null(),
        "true" | "false" if evaluation.is_strict => {
            json.map_or(Ok(false), |it| equality::equals_flag(it, name == "true"))?
        }
        "true" => json == Some(&Value::Bool(true)),
        "false" => json == Some(&Value::Bool(false)),
        "boolean" => json.is_some_and(Value::is_boolean),
        "number" => value.number().is_some(),
        "integer" => whole.is_some(),
        "float" => value.number().is_some() && whole.is_none(),
        "string" => value.text().is_some(),
        "sequence" | "iterable" => value.is_list(),
        "mapping" => json.is_some_and(Value::is_object),
        "odd" => typed(whole.map(|it| it % 2 != 0), "a whole number")?,
        "even" => typed(whole.map(|it| it % 2 == 0), "a whole number")?,
        "divisibleby" => {
            let by = other()?.number().and_then(Number::as_i64);
            let rest = whole.zip(by).and_then(|(it, by)| it.checked_rem(by));
            typed(
                rest.map(|it| it == 0),
                "whole numbers, and a divisor other than 0",
            )?
        }
        "startingwith" => typed(
            pair(value, &other()?).map(|(it, with)| it.starts_with(with)),
            "text",
        )?,
        "endingwith" => typed(
            pair(value, &other()?).map(|(it, with)| it.ends_with(with)),
            "text",
        )?,
        "lower" => typed(
            value.text().map(|it| !it.contains(char::is_uppercase)),
            "text",
        )?,
        "upper" => typed(
            value.text().map(|it| !it.contains(char::is_lowercase)),
            "text",
        )?,
        _ => return Err(ExpressionError::Fails(format!("there is no test {name}"))),
    })
}

fn pair<'v>(value: &'v Operand, other: &'v Operand) -> Option<(&'v str, &'v str)> {
    value.text().zip(other.text())
}
