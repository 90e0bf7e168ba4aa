//! Parses the filter syntax of clients.

use anyhow::{Context, bail, ensure};

/// Real filters are shorter, and longer ones would delay all subscribers of the table.
const MOST_CONDITIONS: usize = 20;
const MOST_BYTES: usize = 4096;

/// One part of a filter: `column=not.op.value`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Condition {
    pub column: String,
    pub is_negated: bool,
    pub operator: Operator,
    /// A single value, or the list of an `in`.
    pub values: Vec<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Operator {
    Eq,
    Neq,
    Lt,
    Lte,
    Gt,
    Gte,
    In,
    Like,
    Ilike,
    Is,
    Match,
    Imatch,
    IsDistinct,
}

const OPERATORS: [(&str, Operator); 13] = [
    ("eq", Operator::Eq),
    ("neq", Operator::Neq),
    ("lt", Operator::Lt),
    ("lte", Operator::Lte),
    ("gt", Operator::Gt),
    ("gte", Operator::Gte),
    ("in", Operator::In),
    ("like", Operator::Like),
    ("ilike", Operator::Ilike),
    ("is", Operator::Is),
    ("match", Operator::Match),
    ("imatch", Operator::Imatch),
    ("isdistinct", Operator::IsDistinct),
];

impl Condition {
    /// Parses a filter.
    ///
    /// # Errors
    /// When the syntax is invalid. The message is meant for the client.
    pub fn read_all(filter: &str) -> anyhow::Result<Vec<Self>> {
        ensure!(
            filter.len() <= MOST_BYTES,
            "a filter may have at most {MOST_BYTES} bytes"
        );
        let mut conditions = Vec::new();
        let mut rest = Some(filter);
        while let Some(text) = rest {
            ensure!(
                conditions.len() < MOST_CONDITIONS,
                "a filter may have at most {MOST_CONDITIONS} conditions"
            );
            let (condition, others) = Self::read(text).with_context(|| {
                format!("the filter {filter:?} must have the form column=operator.value")
            })?;
            conditions.push(condition);
            rest = others;
        }
        Ok(conditions)
    }

    /// Parses one condition. Also returns the text after the following comma, if any.
    fn read(text: &str) -> anyhow::Result<(Self, Option<&str>)> {
        let (column, is_negated, operator, rest) = beginning(text).context("no operator")?;
        let (values, rest) = match operator {
            Operator::In => list(rest)?,
            _ => {
                let (value, rest) = value(rest, |rest| {
                    rest.strip_prefix(',')
                        .is_some_and(|it| beginning(it).is_some())
                })?;
                (vec![value], rest)
            }
        };
        let others = match rest {
            "" => None,
            rest => Some(
                rest.strip_prefix(',')
                    .context("unexpected text after the value")?,
            ),
        };
        let condition = Self {
            column: column.to_owned(),
            is_negated,
            operator,
            values,
        };
        Ok((condition, others))
    }
}

/// Parses `column=not.op.` and returns it with the remaining text.
fn beginning(text: &str) -> Option<(&str, bool, Operator, &str)> {
    let (column, rest) = text.split_once('=')?;
    let (rest, is_negated) = match rest.strip_prefix("not.") {
        Some(rest) => (rest, true),
        None => (rest, false),
    };
    let (name, rest) = rest.split_once('.')?;
    let (_, operator) = OPERATORS.iter().find(|(known, _)| *known == name)?;
    (!column.is_empty() && !column.contains(',')).then_some((column, is_negated, *operator, rest))
}

/// Parses `(a,"b")` and returns it with the remaining text.
fn list(text: &str) -> anyhow::Result<(Vec<String>, &str)> {
    let mut rest = text
        .strip_prefix('(')
        .context("the in operator requires values in parentheses")?;
    let mut values = Vec::new();
    if let Some(rest) = rest.strip_prefix(')') {
        return Ok((values, rest));
    }
    loop {
        let (next, behind) = value(rest, |rest| rest.starts_with([',', ')']))?;
        values.push(next);
        match (behind.strip_prefix(')'), behind.strip_prefix(',')) {
            (Some(behind), _) => return Ok((values, behind)),
            (_, Some(behind)) => rest = behind,
            _ => bail!("the in operator is missing a closing parenthesis"),
        }
    }
}

/// Parses a quoted value, or an unquoted one up to where `ends` matches.
fn value(text: &str, ends: impl Fn(&str) -> bool) -> anyhow::Result<(String, &str)> {
    let Some(quoted) = text.strip_prefix('"') else {
        let mut places = text.char_indices().map(|(place, _)| place);
        let end = places
            .find(|place| ends(&text[*place..]))
            .unwrap_or(text.len());
        return Ok((text[..end].to_owned(), &text[end..]));
    };
    let mut value = String::new();
    let mut letters = quoted.chars();
    loop {
        match letters.next().context("a quote is not closed")? {
            '"' => return Ok((value, letters.as_str())),
            '\\' => value.push(letters.next().context("a quote is not closed")?),
            letter => value.push(letter),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(filter: &str) -> Vec<(String, bool, Operator, Vec<String>)> {
        let conditions = Condition::read_all(filter).expect(filter);
        let parts = |it: Condition| (it.column, it.is_negated, it.operator, it.values);
        conditions.into_iter().map(parts).collect()
    }

    fn one(
        column: &str,
        is_negated: bool,
        operator: Operator,
        values: &[&str],
    ) -> (String, bool, Operator, Vec<String>) {
        let values = values.iter().map(|it| (*it).to_owned()).collect();
        (column.to_owned(), is_negated, operator, values)
    }

    #[test]
    fn filters_are_read() {
        for (filter, conditions) in [
            (
                "status=eq.TODO",
                vec![one("status", false, Operator::Eq, &["TODO"])],
            ),
            ("a=eq.", vec![one("a", false, Operator::Eq, &[""])]),
            (
                "a=eq.x=y.z",
                vec![one("a", false, Operator::Eq, &["x=y.z"])],
            ),
            // A comma of the value's own.
            (
                "title=eq.Hello, world",
                vec![one("title", false, Operator::Eq, &["Hello, world"])],
            ),
            (
                r#"a=not.in.(x,"y,\")",z),b=gte.1.5,c=is.null"#,
                vec![
                    one("a", true, Operator::In, &["x", "y,\")", "z"]),
                    one("b", false, Operator::Gte, &["1.5"]),
                    one("c", false, Operator::Is, &["null"]),
                ],
            ),
            (
                r#"a=like."b,c=eq.d""#,
                vec![one("a", false, Operator::Like, &["b,c=eq.d"])],
            ),
        ] {
            assert_eq!(read(filter), conditions, "{filter}");
        }
    }

    #[test]
    fn invalid_filter_is_refused() {
        let long = format!("a=eq.{}", "x".repeat(MOST_BYTES));
        let many = "a=eq.1,".repeat(MOST_CONDITIONS + 1);
        for filter in [
            "",
            "status",
            "status=TODO",
            "=eq.1",
            "a=between.1",
            "a=in.x",
            "a=in.(x",
            "a=eq.\"x",
            "a=eq.\"x\"y",
            "a=in.(x)y",
            &long,
            &many,
        ] {
            assert!(Condition::read_all(filter).is_err(), "{filter}");
        }
    }
}
