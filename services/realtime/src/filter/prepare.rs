//! Prepares filters: looks up their columns, and has Postgres parse their values once.

use std::sync::Arc;

use anyhow::{Context, anyhow, ensure};
use devart_kit::db::{self, OneTrip, Pool};
use sqlx::AssertSqlSafe;

use super::condition::{Condition, Operator};
use super::{Filter, Prepared, Test};
use crate::as_caller::literal;
use crate::followed::{Column, Followed};

/// A condition that Postgres must evaluate.
#[derive(Debug, PartialEq, Eq, Hash)]
pub struct Asked {
    sql_type: String,
    /// An SQL expression over `typed.value`.
    condition: String,
}

impl Asked {
    /// The type of the condition's column.
    pub fn sql_type(&self) -> &str {
        &self.sql_type
    }

    /// Evaluates each condition for each value. All conditions must have the same type.
    ///
    /// # Errors
    /// When the query fails or times out.
    pub async fn ask(
        asked: &[Arc<Self>],
        pool: &Pool,
        values: &[Option<&str>],
    ) -> sqlx::Result<Vec<Vec<bool>>> {
        let Some(sql_type) = asked.first().map(|it| &it.sql_type) else {
            return Ok(Vec::new());
        };
        let conditions = asked.iter();
        let conditions = conditions.map(|it| format!("coalesce({}, false)", it.condition));
        let conditions = conditions.collect::<Vec<_>>().join(", ");
        let question = format!(
            "select array[{conditions}] \
             from unnest($1::text[]) with ordinality as given (value, place) \
             cross join lateral (select given.value::{sql_type} as value) as typed \
             order by given.place"
        );
        db::retrying(pool, || {
            sqlx::query_scalar(AssertSqlSafe(question.clone()))
                .bind(values)
                .fetch_all(OneTrip::Alone(pool))
        })
        .await
    }
}

/// Prepares a filter for a table.
///
/// # Errors
/// When the filter is invalid for the table. The message is meant for the client.
pub async fn prepare(pool: &Pool, filter: &str, table: &Followed) -> anyhow::Result<Filter> {
    let mut tests = Vec::new();
    for condition in Condition::read_all(filter)? {
        let column = table.column(&condition.column);
        let column =
            column.with_context(|| format!("there is no column {:?}", condition.column))?;
        let test = test(pool, &condition, column).await?;
        tests.push(Prepared {
            column: condition.column,
            test,
        });
    }
    Ok(Filter::new(tests))
}

async fn test(pool: &Pool, condition: &Condition, column: &Column) -> anyhow::Result<Test> {
    let wanted = !condition.is_negated;
    match condition.operator {
        Operator::Is if condition.values[0].eq_ignore_ascii_case("null") => Ok(Test::Null(wanted)),
        Operator::Eq | Operator::In | Operator::Neq if column.is_equal_by_text => {
            let values = canonical(pool, &condition.values, &column.sql_type).await;
            let values = values.map_err(|error| unfit(error, condition))?;
            let is_among = condition.operator != Operator::Neq;
            Ok(Test::Among(values, is_among == wanted))
        }
        _ => {
            let asked = [Arc::new(asked(condition, &column.sql_type)?)];
            // A trial run detects an invalid pattern or a value of the wrong type.
            let sample = match condition.operator {
                Operator::Is | Operator::Like | Operator::Ilike => None,
                _ => condition.values.first().map(String::as_str),
            };
            let judged = Asked::ask(&asked, pool, &[None, sample]).await;
            let judged = judged.map_err(|error| unfit(error, condition))?;
            let [asked] = asked;
            Ok(Test::Asked(asked, judged[0][0]))
        }
    }
}

/// Converts values to Postgres' canonical text form.
async fn canonical(pool: &Pool, values: &[String], sql_type: &str) -> sqlx::Result<Vec<String>> {
    let question = format!(
        "select format('%s', given.value::{sql_type}) \
         from unnest($1::text[]) with ordinality as given (value, place) order by given.place"
    );
    db::retrying(pool, || {
        sqlx::query_scalar(AssertSqlSafe(question.clone()))
            .bind(values)
            .fetch_all(OneTrip::Alone(pool))
    })
    .await
}

/// The database is unavailable, so the request may still be valid.
#[derive(Debug, thiserror::Error)]
#[error("the database is temporarily unavailable; join again")]
pub struct Away;

/// Converts a Postgres error about a condition into an error for the client.
fn unfit(error: sqlx::Error, condition: &Condition) -> anyhow::Error {
    tracing::debug!(%error, "a filter is refused: {error}");
    let code = error.as_database_error().and_then(|it| it.code());
    let is_refusal = |code: &str| code.starts_with("22") || code.starts_with("42");
    match code.as_deref().is_some_and(is_refusal) {
        true => anyhow!(
            "the condition on column {:?} is not valid for its type",
            condition.column
        ),
        false => Away.into(),
    }
}

fn asked(condition: &Condition, sql_type: &str) -> anyhow::Result<Asked> {
    let typed = |value: &String| format!("{}::{sql_type}", literal(value));
    let first = condition.values.first();
    let compared = |operator: &str| first.map(|it| format!("typed.value {operator} {}", typed(it)));
    let matched =
        |operator: &str| first.map(|it| format!("typed.value::text {operator} {}", literal(it)));
    let holds = match condition.operator {
        Operator::Eq => compared("="),
        Operator::Neq => compared("<>"),
        Operator::Lt => compared("<"),
        Operator::Lte => compared("<="),
        Operator::Gt => compared(">"),
        Operator::Gte => compared(">="),
        Operator::IsDistinct => compared("is distinct from"),
        Operator::Like => matched("like"),
        Operator::Ilike => matched("ilike"),
        Operator::Match => matched("~"),
        Operator::Imatch => matched("~*"),
        Operator::In => {
            let values: Vec<_> = condition.values.iter().map(typed).collect();
            Some(format!(
                "typed.value = any (array[{}]::{sql_type}[])",
                values.join(", ")
            ))
        }
        Operator::Is => {
            let value = condition.values[0].to_lowercase();
            ensure!(
                ["true", "false", "unknown"].contains(&value.as_str()),
                "the is operator requires null, true, false or unknown"
            );
            Some(format!("typed.value is {value}"))
        }
    };
    let holds = holds.context("a value is missing")?;
    Ok(Asked {
        sql_type: sql_type.to_owned(),
        condition: match condition.is_negated {
            true => format!("not ({holds})"),
            false => holds,
        },
    })
}
