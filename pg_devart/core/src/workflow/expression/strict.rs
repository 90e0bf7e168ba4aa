//! The checks of a strict evaluation, in which a missing value must not make a condition true.
//!
//! A workflow treats a member of null and a missing attribute as null, and skips null in sums and
//! comparisons, because a task may have been skipped. In a policy, each of these is an error.

use serde_json::{Number, Value};

use super::operand::Operand;
use super::{ExpressionError, number};

/// Rejects an ordering of null, and one of two numbers as text whose alphabetical order is not
/// their numerical one.
pub fn check_order(left: &Operand, right: &Operand) -> Result<(), ExpressionError> {
    let fail = |problem: &str| Err(ExpressionError::Fails(problem.to_owned()));
    if left.is_null() || right.is_null() {
        return fail("null cannot be compared");
    }
    let number = |it: &Operand| {
        it.text()
            .filter(|it| it.len() <= 64)?
            .parse::<Number>()
            .ok()
    };
    match number(left).zip(number(right)) {
        Some((one, other)) if number::compare(&one, &other) != left.text().cmp(&right.text()) => {
            fail("numbers are compared as text. Convert them with | float")
        }
        _ => Ok(()),
    }
}

/// Rejects the input of a filter or slice for which a workflow would make up a result.
pub fn check_input(name: &str, value: &Operand) -> Result<(), ExpressionError> {
    let is_valid = match name {
        // Jinja takes null for these too.
        "default" | "d" | "bool" | "attr" | "string" | "lower" | "upper" | "trim" | "replace"
        | "map" | "select" | "reject" | "selectattr" | "rejectattr" => true,
        _ if value.is_null() => return Err(ExpressionError::NoValue),
        "items" => value.json().is_some_and(Value::is_object),
        "a slice" => value.is_list() || value.text().is_some(),
        _ => true,
    };
    match is_valid {
        true => Ok(()),
        false => Err(ExpressionError::Fails(format!(
            "{name} does not apply to {}",
            value.kind()
        ))),
    }
}

/// Checks the values that `selectattr` or `rejectattr` has read for a test. A search for a value
/// may pass over other elements, such as a lookup's "not found", unless none has the attribute.
pub fn check_attribute(
    path: &str,
    test: Option<&str>,
    values: &[Option<Operand>],
) -> Result<(), ExpressionError> {
    let is_valid = match test {
        Some("defined" | "undefined" | "none") => true,
        Some("eq" | "equalto" | "==" | "in") if values.iter().any(Option::is_some) => true,
        _ => values.iter().all(Option::is_some),
    };
    match is_valid {
        true => Ok(()),
        false => Err(missing_attribute(path)),
    }
}

pub fn missing_attribute(path: &str) -> ExpressionError {
    ExpressionError::Fails(format!("an element has no {path:.100}"))
}
