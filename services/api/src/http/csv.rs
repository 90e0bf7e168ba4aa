//! A list as CSV: fetched in a few large pages while it is read, so that a slow reader keeps little
//! memory and no connection to the database.

use std::{fmt, io};

use axum::body::Body;
use axum::extract::FromRequestParts;
use axum::http::header;
use axum::http::request::Parts;
use axum::response::{IntoResponse, Response};
use futures::{StreamExt, stream};
use serde::Deserialize;
use serde::de::{DeserializeOwned, Deserializer, MapAccess, Visitor};
use serde_json::Value;
use serde_json::value::RawValue;
use utoipa::IntoParams;

use super::url::parse_query;
use crate::data::page::Page;
use crate::error::{ApiError, ApiResult};

/// What is longer ends there.
const MOST_ROWS: usize = 100_000;

/// With these a cell would be a formula to those who open it: also in the width of East Asian
/// letters, and behind what is not to be seen, which some programs leave out.
const FORMULA: [char; 8] = ['=', '+', '-', '@', '＝', '＋', '－', '＠'];

/// The parameters that every export has.
#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct CsvOptions {
    /// Begin with a byte order mark, which Excel needs to read the file as UTF-8.
    bom: Option<bool>,
}

/// The query string of an export: the filter of its list, and the options.
pub struct CsvQuery<T>(pub T, pub CsvOptions);

impl<S: Send + Sync, T: DeserializeOwned> FromRequestParts<S> for CsvQuery<T> {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> ApiResult<Self> {
        let query = parts.uri.query().unwrap_or_default();
        let filter: Vec<&str> = query
            .split('&')
            .filter(|it| !it.starts_with("bom="))
            .collect();
        Ok(Self(parse_query(&filter.join("&"))?, parse_query(query)?))
    }
}

/// A list that is read from its beginning.
pub trait Export: Send + 'static {
    /// What it lists.
    type Row: Send;

    /// The page after the one that was given last.
    fn next_page(&mut self) -> impl Future<Output = ApiResult<Page<Self::Row>>> + Send;
}

/// The whole list, after the names of its columns; nothing where there is no row. What fails on the
/// way breaks the answer off.
///
/// # Errors
/// Those of the first page.
pub async fn answer<E: Export>(mut list: E, options: CsvOptions) -> ApiResult<Response> {
    let first = list.next_page().await?;
    let names = first.items.first().map(|row| names(row)).transpose()?;
    let mut beginning = names.unwrap_or_default() + &lines(&first.items)?;
    if options.bom == Some(true) && !beginning.is_empty() {
        beginning.insert(0, '\u{feff}');
    }
    let rest = Rest {
        list,
        rows: first.items.len(),
        has_more: first.next_cursor.is_some(),
    };
    let rest = stream::try_unfold(rest, |mut rest| async move {
        let text = rest.next_lines().await.map_err(broken_off)?;
        Ok::<_, io::Error>(text.map(|text| (text, rest)))
    });
    let text = stream::once(async move { Ok::<_, io::Error>(beginning) }).chain(rest);
    let content_type = [(header::CONTENT_TYPE, "text/csv; charset=utf-8")];
    Ok((content_type, Body::from_stream(text)).into_response())
}

/// What is still to be read.
struct Rest<E> {
    list: E,
    /// How many were read.
    rows: usize,
    has_more: bool,
}

impl<E: Export> Rest<E> {
    /// The lines of the next page.
    async fn next_lines(&mut self) -> ApiResult<Option<String>> {
        if !self.has_more || self.rows >= MOST_ROWS {
            return Ok(None);
        }
        let mut page = self.list.next_page().await?;
        page.items.truncate(MOST_ROWS - self.rows);
        self.rows += page.items.len();
        self.has_more = page.next_cursor.is_some();
        lines(&page.items).map(Some)
    }
}

fn broken_off(error: ApiError) -> io::Error {
    io::Error::other(error.document().to_string())
}

/// The members of a JSON object, in their order.
struct Members(Vec<(String, Value)>);

impl<'de> Deserialize<'de> for Members {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct InOrder;

        impl<'de> Visitor<'de> for InOrder {
            type Value = Members;

            fn expecting(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
                formatter.write_str("an object")
            }

            fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Members, A::Error> {
                let mut members = Vec::new();
                while let Some(member) = map.next_entry()? {
                    members.push(member);
                }
                Ok(Members(members))
            }
        }

        deserializer.deserialize_map(InOrder)
    }
}

fn members(row: &RawValue) -> ApiResult<Vec<(String, Value)>> {
    let Members(members) = serde_json::from_str(row.get()).map_err(|_| ApiError::internal())?;
    Ok(members)
}

fn names(row: &RawValue) -> ApiResult<String> {
    Ok(line(members(row)?.into_iter().map(|(name, _)| name)))
}

fn lines(rows: &[Box<RawValue>]) -> ApiResult<String> {
    let lines = rows.iter().map(|row| {
        let members = members(row)?;
        Ok(line(members.into_iter().map(|(_, value)| cell(value))))
    });
    lines.collect()
}

/// As RFC 4180 has it.
fn line(cells: impl Iterator<Item = String>) -> String {
    let quoted = cells.map(|cell| match cell.contains(['"', ',', '\r', '\n']) {
        true => format!("\"{}\"", cell.replace('"', "\"\"")),
        false => cell,
    });
    quoted.collect::<Vec<_>>().join(",") + "\r\n"
}

fn cell(value: Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) if is_formula(&text) => format!("'{text}"),
        Value::String(text) => text,
        other => other.to_string(),
    }
}

fn is_formula(text: &str) -> bool {
    let is_unseen =
        |letter: char| letter.is_whitespace() || letter.is_control() || letter == '\u{feff}';
    text.trim_start_matches(is_unseen).starts_with(FORMULA)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(json: &str) -> Box<RawValue> {
        RawValue::from_string(json.to_owned()).expect("JSON")
    }

    #[test]
    fn members_keep_their_order_and_their_digits() {
        let row = row(r#"{"z": 0.100000, "a": null, "m": [1, 2]}"#);
        assert_eq!(names(&row), Ok("z,a,m\r\n".to_owned()));
        let lines = lines(&[row]);
        assert_eq!(lines, Ok("0.100000,,\"[1,2]\"\r\n".to_owned()));
    }

    #[test]
    fn no_text_is_a_formula_or_another_cell() {
        let rows = [row(r#"{"a": "=1+1", "b": "x\"y", "c": -5}"#)];
        let written = lines(&rows);
        assert_eq!(written, Ok("'=1+1,\"x\"\"y\",-5\r\n".to_owned()));
        for text in ["\t=1", "\n=1", " \u{feff}@a", "＝1", "-1"] {
            assert_eq!(cell(text.into()), format!("'{text}"));
        }
        for text in ["a=1", " a", "", "\t"] {
            assert_eq!(cell(text.into()), text);
        }
    }
}
