//! Equality across types, for a strict evaluation. A model can write the id 7001 as "7001", and a
//! tool takes both for the same.

use serde_json::{Number, Value};

use super::{ExpressionError, number};

/// Whether a number equals a value of another type.
///
/// # Errors
/// When only some tools would convert the value to that number, as with "07001" or true.
pub fn equals_number(value: &Value, number: &Number) -> Result<bool, ExpressionError> {
    let (converted, kind) = match value {
        Value::String(text) => match number::in_text(text) {
            Some(spelled) => return Ok(number::compare(&spelled, number).is_eq()),
            None => (
                text.trim().replace('_', "").parse().ok(),
                "text that spells it in another way",
            ),
        },
        Value::Bool(flag) => (Some(f64::from(*flag)), "true or false"),
        _ => return Ok(false),
    };
    match converted.is_some() && converted == number.as_f64() {
        true => Err(ExpressionError::Fails(format!(
            "a number is compared with {kind}"
        ))),
        false => Ok(false),
    }
}

/// Whether a value is this boolean.
///
/// # Errors
/// When a tool could convert the value to it, as Pydantic does with "true" or "yes".
pub fn equals_flag(value: &Value, flag: bool) -> Result<bool, ExpressionError> {
    let spellings = match flag {
        true => ["true", "t", "yes", "y", "on", "1"],
        false => ["false", "f", "no", "n", "off", "0"],
    };
    match value {
        Value::Number(number) => equals_number(&Value::Bool(flag), number),
        Value::String(text) if spellings.iter().any(|it| text.eq_ignore_ascii_case(it)) => Err(
            ExpressionError::Fails(format!("{flag} is compared with text")),
        ),
        _ => Ok(*value == flag),
    }
}

/// Replaces numbers with their text, so that 7001, 7001.0 and "7001" have the same JSON text.
pub fn normalize(value: &mut Value) {
    match value {
        Value::Number(number) => *value = Value::String(number::shortest_text(number)),
        Value::Array(items) => items.iter_mut().for_each(normalize),
        Value::Object(members) => {
            members.sort_keys();
            members.values_mut().for_each(normalize);
        }
        _ => (),
    }
}
