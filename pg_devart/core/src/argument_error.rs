//! The error for an invalid argument. It keeps the argument's name separate from the message.

use std::borrow::Cow;
use std::fmt;

use serde_json::json;

/// An invalid argument. It displays as `field` followed by `problem`, or as `problem` alone if that
/// starts with a capital letter.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ArgumentError {
    /// The argument's name, or the path to a member of it: `usage.input_token`.
    pub field: Cow<'static, str>,
    /// The rest of the sentence (`must not be negative`), or a full sentence.
    pub problem: Cow<'static, str>,
}

impl ArgumentError {
    pub fn new(field: impl Into<Cow<'static, str>>, problem: impl Into<Cow<'static, str>>) -> Self {
        ArgumentError {
            field: field.into(),
            problem: problem.into(),
        }
    }

    /// Returns the machine-readable DETAIL of the Postgres error: `{"field": "<name>"}`.
    pub fn detail(&self) -> String {
        json!({"field": self.field}).to_string()
    }
}

impl fmt::Display for ArgumentError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.problem.starts_with(|c: char| c.is_ascii_uppercase()) {
            formatter.write_str(&self.problem)
        } else {
            write!(formatter, "{} {}", self.field, self.problem)
        }
    }
}

impl std::error::Error for ArgumentError {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn error_message_begins_with_the_field_name() {
        let error = ArgumentError::new("ttl", "must be more than 0");
        assert_eq!(error.to_string(), "ttl must be more than 0");
        assert_eq!(error.detail(), r#"{"field":"ttl"}"#);
    }

    #[test]
    fn a_full_sentence_has_its_field_only_in_the_detail() {
        let error = ArgumentError::new("task_id", "No task has the id 7.");
        assert_eq!(error.to_string(), "No task has the id 7.");
        assert_eq!(error.detail(), r#"{"field":"task_id"}"#);
    }

    #[test]
    fn a_name_that_a_caller_chose_cannot_break_the_detail() {
        let error = ArgumentError::new(r#"usage.a"b"#.to_owned(), "must be a number");
        assert_eq!(error.detail(), r#"{"field":"usage.a\"b"}"#);
    }
}
