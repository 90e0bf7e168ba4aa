//! Lists and reports as CSV. An export is complete, or it fails.

use std::time::Duration;
use std::{fmt, io};

use axum::body::Body;
use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{HeaderValue, header};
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

/// The response header of an export that covers only one project.
pub const ONLY_PROJECT: &str = "x-devart-only-project";

/// The time allowed for sending the last line of a failed export, because an aborted response is
/// not flushed.
const FLUSH_TIME: Duration = Duration::from_secs(1);

/// Spreadsheets treat a cell that starts with one of these characters as a formula. That includes
/// the full-width forms, and cells with leading invisible characters, which some programs skip.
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

/// A list whose cursor stays valid while rows are added.
pub trait Export: Send + 'static {
    /// The type of the list's rows.
    type Row: Send;

    /// The fields to export; all if empty.
    const COLUMNS: &'static [&'static str] = &[];

    /// Fetches the next page.
    fn next_page(&mut self) -> impl Future<Output = ApiResult<Page<Self::Row>>> + Send;
}

/// A report that was read in one query. Without `columns`, it has all fields.
///
/// # Errors
/// 422 when the report did not fit into the page.
pub fn report<T>(
    page: Page<T>,
    columns: &[&str],
    only_project: Option<String>,
    options: CsvOptions,
) -> ApiResult<Response> {
    let text = beginning(&page.whole()?.items, columns, options)?;
    Ok(response(text.into(), only_project))
}

/// A list of any length, fetched page by page so that a slow reader holds little memory and no
/// database connection. A later failure aborts the response, after a line that says so for clients
/// that keep partial files.
///
/// # Errors
/// When the first page cannot be read.
pub async fn list<E: Export>(
    mut list: E,
    only_project: Option<String>,
    options: CsvOptions,
) -> ApiResult<Response> {
    let first = list.next_page().await?;
    let text = beginning(&first.items, E::COLUMNS, options)?;
    let rest = stream::try_unfold(Rest::after(&first, list), Rest::next);
    let text = stream::once(async move { Ok::<_, io::Error>(text) }).chain(rest);
    Ok(response(Body::from_stream(text), only_project))
}

fn response(body: Body, only_project: Option<String>) -> Response {
    let mut response = ([(header::CONTENT_TYPE, "text/csv; charset=utf-8")], body).into_response();
    if let Some(name) = only_project.and_then(|it| HeaderValue::try_from(it).ok()) {
        response.headers_mut().insert(ONLY_PROJECT, name);
    }
    response
}

/// The header and the first rows.
fn beginning(rows: &[Box<RawValue>], columns: &[&str], options: CsvOptions) -> ApiResult<String> {
    let header = match (columns, rows) {
        ([], []) => return Ok(String::new()),
        ([], [first, ..]) => names(first)?,
        _ => line(columns.iter().map(|name| (*name).to_owned())),
    };
    let bom = if options.bom == Some(true) {
        "\u{feff}"
    } else {
        ""
    };
    Ok(format!("{bom}{header}{}", lines(rows, columns)?))
}

/// The part of a list that has not been sent.
enum Rest<E> {
    Pages(E),
    Failure(String),
    Nothing,
}

impl<E: Export> Rest<E> {
    fn after(page: &Page<E::Row>, list: E) -> Self {
        match page.next_cursor {
            Some(_) => Self::Pages(list),
            None => Self::Nothing,
        }
    }

    async fn next(self) -> io::Result<Option<(String, Self)>> {
        match self {
            Self::Nothing => Ok(None),
            Self::Pages(list) => Ok(Some(Self::read(list).await.unwrap_or_else(|error| {
                let why = format!("ERROR: This export is incomplete. {}", error.detail());
                (line(std::iter::once(why.clone())), Self::Failure(why))
            }))),
            Self::Failure(why) => {
                tokio::time::sleep(FLUSH_TIME).await;
                Err(io::Error::other(why))
            }
        }
    }

    async fn read(mut list: E) -> ApiResult<(String, Self)> {
        let page = list.next_page().await?;
        // The previous page showed that more rows exist. An empty page therefore suggests that the
        // caller has lost access, because policies hide rows without an error.
        if page.items.is_empty() {
            return Err(ApiError::forbidden(
                "You can no longer read the remaining rows.",
            ));
        }
        Ok((lines(&page.items, E::COLUMNS)?, Self::after(&page, list)))
    }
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

fn lines(rows: &[Box<RawValue>], columns: &[&str]) -> ApiResult<String> {
    let lines = rows.iter().map(|row| {
        let mut members = members(row)?;
        if !columns.is_empty() {
            members.retain(|(name, _)| columns.contains(&name.as_str()));
            members.sort_by_key(|(name, _)| columns.iter().position(|it| *it == name.as_str()));
        }
        Ok(line(members.into_iter().map(|(_, value)| cell(value))))
    });
    lines.collect()
}

/// Formats a line according to RFC 4180.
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
        let lines = lines(&[row], &[]);
        assert_eq!(lines, Ok("0.100000,,\"[1,2]\"\r\n".to_owned()));
    }

    #[test]
    fn text_cannot_inject_a_formula_or_cell() {
        let rows = [row(r#"{"a": "=1+1", "b": "x\"y", "c": -5}"#)];
        let written = lines(&rows, &[]);
        assert_eq!(written, Ok("'=1+1,\"x\"\"y\",-5\r\n".to_owned()));
        for text in ["\t=1", "\n=1", " \u{feff}@a", "＝1", "-1"] {
            assert_eq!(cell(text.into()), format!("'{text}"));
        }
        for text in ["a=1", " a", "", "\t"] {
            assert_eq!(cell(text.into()), text);
        }
    }
}
