//! Checks whether a viewer may see a row, by evaluating its table's policies on the replicated row.
//!
//! The row is not read from the table: replication reports a commit shortly before it is visible to
//! other sessions, and a deleted row cannot be read at all.

use std::sync::Arc;
use std::time::Instant;

use devart_kit::db::Pool;
use sqlx::Row;

use crate::as_caller::{self, literal, quoted};
use crate::pgoutput::{self, Value};
use crate::table::{Kind, Shape, Table, View, write_text};
use crate::viewer::{PEOPLES_STANDING, Viewer};

/// The number of a group's viewers to try, since one may have lost its role or session.
pub const MOST_TRIES: usize = 3;

/// The visibility of the rows could not be determined.
#[derive(Debug)]
pub struct Unjudged;

/// The columns of a row that the view's condition reads, as JSON. `None` if any value is unknown.
pub fn projected(table: &Table, shape: &Shape, view: &View, row: &pgoutput::Row) -> Option<String> {
    let mut json = String::from("{");
    for place in &view.looks_at {
        if json.len() > 1 {
            json.push(',');
        }
        write_text(&table.relation.columns.get(*place)?.name, &mut json);
        json.push(':');
        match row.get(*place)? {
            Value::Unknown => return None,
            Value::Null => json.push_str("null"),
            Value::Text(text) if *shape.columns[*place].kind == Kind::Json => json.push_str(text),
            // Passed as text, which the type's input function parses.
            Value::Text(text) => write_text(text, &mut json),
        }
    }
    json.push('}');
    Some(json)
}

/// The result of one row security query.
enum Answer {
    /// The visibility of each row.
    Seen(Vec<bool>),
    /// The condition raises an error for one of the rows.
    BadRow(sqlx::Error),
    /// The condition raises an error for any row.
    Never(sqlx::Error),
}

/// Checks rows of one table for a group of viewers that see the same rows.
pub struct Judge<'a> {
    pub pool: &'a Pool,
    pub table: &'a Table,
    pub shape: &'a Shape,
    pub view: &'a View,
    pub viewers: &'a [Arc<Viewer>],
}

impl Judge<'_> {
    /// Returns the visibility of each row (see `projected`). A row for which a policy raises an
    /// error is hidden, without affecting the other rows.
    ///
    /// # Errors
    /// When the visibility cannot be determined.
    pub async fn judge(&self, rows: &[String]) -> Result<Vec<bool>, Unjudged> {
        let mut seen = vec![false; rows.len()];
        let mut open: Vec<_> = std::iter::once(0..rows.len()).collect();
        while let Some(range) = open.pop() {
            let name = &self.table.relation.name;
            match self.ask(&rows[range.clone()]).await? {
                Answer::Seen(answers) => seen[range].copy_from_slice(&answers),
                Answer::BadRow(_) if range.len() > 1 => {
                    let middle = range.start + range.len() / 2;
                    open.extend([range.start..middle, middle..range.end]);
                }
                Answer::BadRow(error) => {
                    tracing::warn!(%error, "withholding a row of {name}: a policy failed: {error}");
                }
                Answer::Never(error) => {
                    tracing::warn!(%error, "withholding rows of {name}: a policy failed: {error}");
                    break;
                }
            }
        }
        Ok(seen)
    }

    /// Tries the viewers in turn. A viewer whose role has changed does not represent the group, so
    /// it is skipped.
    async fn ask(&self, rows: &[String]) -> Result<Answer, Unjudged> {
        let Some(condition) = &self.view.condition else {
            return Ok(Answer::Seen(vec![false; rows.len()]));
        };
        let from = from(self.table, self.shape, self.view, rows);
        for viewer in self.viewers {
            let began_at = Instant::now();
            let standing = match viewer.caller.role() {
                "anon" => "''",
                "authenticated" => PEOPLES_STANDING,
                _ => "select devart.current_project()::text",
            };
            let question = format!(
                "select ({standing}), string_agg(case when {condition} then '1' else '0' end, '' \
                 order by \"~place\") {from}"
            );
            let answer = as_caller::ask(self.pool, &viewer.caller, &question).await;
            metrics::histogram!("devart_realtime_check_seconds").record(began_at.elapsed());
            let answer = answer.and_then(|row| Ok((row.try_get(0)?, row.try_get(1)?)));
            let (app_role, seen): (String, String) = match answer {
                Ok(answer) => answer,
                Err(error) if as_caller::is_end_of_session(&error) => continue,
                Err(error) if as_caller::project_refusal(&error).is_some() => continue,
                Err(error) => return verdict(error),
            };
            if app_role == viewer.app_role && seen.len() == rows.len() {
                let seen = seen.bytes().map(|it| it == b'1');
                return Ok(Answer::Seen(seen.collect()));
            }
        }
        Err(Unjudged)
    }
}

/// Classifies an error by whether the same query would fail again.
fn verdict(error: sqlx::Error) -> Result<Answer, Unjudged> {
    let code = error.as_database_error().and_then(|it| it.code());
    let class = code.as_ref().and_then(|code| code.get(..2));
    match class {
        Some("22") => Ok(Answer::BadRow(error)),
        // A function that may not be called, or a condition that needs more than the row.
        Some("42") => Ok(Answer::Never(error)),
        _ => {
            tracing::warn!(%error, "cannot check access to a row: {error}");
            Err(Unjudged)
        }
    }
}

/// A FROM clause that presents the rows under the table's name, with only the columns that the
/// condition reads. A reference to any other column is an error, which hides the rows.
fn from(table: &Table, shape: &Shape, view: &View, rows: &[String]) -> String {
    let columns = view.looks_at.iter().map(|place| {
        let (name, sql_type) = (
            &table.relation.columns[*place].name,
            &shape.columns[*place].sql_type,
        );
        format!("{} {sql_type}", quoted(name))
    });
    let mut columns: Vec<_> = columns.collect();
    if columns.is_empty() {
        columns.push("\"~none\" text".to_owned());
    }
    format!(
        "from json_array_elements({}::json) with ordinality as \"~rows\" (\"~row\", \"~place\") \
         cross join lateral json_to_record(\"~row\") as {} ({})",
        literal(&format!("[{}]", rows.join(","))),
        quoted(&table.relation.name),
        columns.join(", ")
    )
}
