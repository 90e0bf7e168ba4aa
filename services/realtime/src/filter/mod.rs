//! Row filters, such as `status=eq.TODO,priority=in.(HIGH,CRITICAL)`.
//!
//! Values are compared as in Postgres, by their column's type. Where that equals a text comparison
//! it is done here (`Test::Among`, `Test::Null`). Otherwise Postgres evaluates each distinct
//! condition once for all clients.

mod condition;
mod prepare;

use std::collections::HashMap;
use std::sync::Arc;

pub use prepare::{Asked, Away, prepare};

use crate::pgoutput::Value;

/// The conditions that a row must all satisfy.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Filter(Vec<Prepared>);

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Prepared {
    pub column: String,
    pub test: Test,
}

/// A test of one column's value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Test {
    /// The value is in the list (true) or not in it (false). Null never matches.
    Among(Vec<String>, bool),
    /// The value is null (true) or not null (false).
    Null(bool),
    /// An SQL condition that Postgres must evaluate, and its result for null.
    Asked(Arc<Asked>, bool),
}

/// Postgres' results, by condition and value. Values that were not evaluated are absent.
pub type Answers = HashMap<Arc<Asked>, HashMap<String, bool>>;

impl Filter {
    pub fn new(tests: Vec<Prepared>) -> Self {
        Self(tests)
    }

    /// The conditions that Postgres must evaluate, with their columns.
    pub fn asked(&self) -> impl Iterator<Item = (&str, &Arc<Asked>)> {
        self.0.iter().filter_map(|it| match &it.test {
            Test::Asked(asked, _) => Some((it.column.as_str(), asked)),
            _ => None,
        })
    }

    /// Whether a row matches. `value` returns a column's value, or `None` if the column was
    /// dropped. `unknown` is the result for a value that was not replicated.
    pub fn matches<'a>(
        &self,
        value: impl Fn(&str) -> Option<&'a Value>,
        answers: &Answers,
        unknown: bool,
    ) -> bool {
        self.0.iter().all(|prepared| match value(&prepared.column) {
            None => false,
            Some(Value::Unknown) => unknown,
            Some(value) => prepared.test.holds_for(value, answers),
        })
    }
}

impl Test {
    fn holds_for(&self, value: &Value, answers: &Answers) -> bool {
        match (self, value) {
            (Self::Null(wanted), value) => (*value == Value::Null) == *wanted,
            (Self::Among(values, wanted), Value::Text(text)) => {
                values.iter().any(|it| it == text.as_str()) == *wanted
            }
            (Self::Among(..), _) => false,
            (Self::Asked(asked, _), Value::Text(text)) => {
                let answer = answers.get(asked).and_then(|it| it.get(text.as_str()));
                answer.copied().unwrap_or(false)
            }
            (Self::Asked(_, for_null), _) => *for_null,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn null_matches_neither_in_nor_not_in() {
        let among = |wanted| Test::Among(vec!["TODO".to_owned()], wanted);
        let text = |text: &str| Value::Text(text.into());
        for (test, value, holds) in [
            (among(true), text("TODO"), true),
            (among(true), text("DONE"), false),
            (among(true), Value::Null, false),
            (among(false), text("TODO"), false),
            (among(false), text("DONE"), true),
            (among(false), Value::Null, false),
            (Test::Null(true), Value::Null, true),
            (Test::Null(false), Value::Null, false),
            (Test::Null(false), text(""), true),
        ] {
            assert_eq!(
                test.holds_for(&value, &Answers::new()),
                holds,
                "{test:?} {value:?}"
            );
        }
    }
}
