//! Which rows a client wants of a table: `status=eq.TODO,priority=in.(HIGH,CRITICAL)`.
//!
//! Values are compared as Postgres compares them, by the type of their column. Where that is the
//! same as comparing their text it happens here (`Test::Among`, `Test::Null`), else Postgres is
//! asked, once for all who ask the same.

mod condition;
mod prepare;

use std::collections::HashMap;
use std::sync::Arc;

pub use prepare::{Asked, Away, prepare};

use crate::pgoutput::Value;

/// What holds for the rows that are wanted; all of it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Filter(Vec<Prepared>);

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Prepared {
    pub column: String,
    pub test: Test,
}

/// What is asked of a value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Test {
    /// Whether it is one of these, or (false) none; null is neither.
    Among(Vec<String>, bool),
    /// Whether it is null, or (false) is not.
    Null(bool),
    /// What only Postgres can say: a condition in SQL, with the column's type; and what holds for
    /// null.
    Asked(Arc<Asked>, bool),
}

/// What Postgres said, by condition and value; nothing of what it was not asked about.
pub type Answers = HashMap<Arc<Asked>, HashMap<String, bool>>;

impl Filter {
    pub fn new(tests: Vec<Prepared>) -> Self {
        Self(tests)
    }

    /// What Postgres has to be asked, with the column.
    pub fn asked(&self) -> impl Iterator<Item = (&str, &Arc<Asked>)> {
        self.0.iter().filter_map(|it| match &it.test {
            Test::Asked(asked, _) => Some((it.column.as_str(), asked)),
            _ => None,
        })
    }

    /// Whether a row is wanted. `value`: of a column, none when the table has lost it. `unknown`:
    /// what to make of a value that did not come.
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
    fn null_is_neither_among_values_nor_not() {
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
