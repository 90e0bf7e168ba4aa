//! Converts Postgres text values to JSON as `to_jsonb` does: numbers, booleans, JSON, arrays and
//! rows become JSON values, and timestamps use ISO 8601.

use std::collections::HashMap;
use std::sync::Arc;

use devart_kit::db::{self, OneTrip, Pool};
use sqlx::FromRow;

use super::Column;

/// The maximum nesting depth of types.
const DEEPEST: usize = 16;

/// The JSON representation of a type's values.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Kind {
    Boolean,
    Number,
    Json,
    /// A date with a time.
    Timestamp,
    /// An array, with its element kind and delimiter.
    Array(Arc<Kind>, u8),
    Composite(Vec<(String, Arc<Kind>)>),
    /// Any other type.
    Text,
}

/// Types by their ids.
pub struct Types(HashMap<i64, Type>);

#[derive(FromRow)]
struct Type {
    id: i64,
    name: String,
    sql_name: String,
    form: String,
    delimiter: Option<String>,
    parts: Vec<i64>,
    part_names: Vec<String>,
}

/// Reads types from the catalog.
///
/// # Errors
/// When the database is unavailable.
pub async fn ask(pool: &Pool, ids: &[i64]) -> sqlx::Result<Types> {
    let types: Vec<Type> = db::retrying(pool, || {
        sqlx::query_as(include_str!("types.sql"))
            .bind(ids)
            .fetch_all(OneTrip::Alone(pool))
    })
    .await?;
    Ok(Types(types.into_iter().map(|it| (it.id, it)).collect()))
}

impl Types {
    /// Describes a column of this type.
    pub fn column(&self, id: i64) -> Column {
        let known = self.0.get(&id);
        let (type_name, sql_type) = match known {
            Some(known) => (known.name.clone(), known.sql_name.clone()),
            // The type has been dropped.
            None => ("text".to_owned(), "text".to_owned()),
        };
        Column {
            type_name,
            sql_type,
            kind: self.kind(id, DEEPEST),
        }
    }

    fn kind(&self, id: i64, depth: usize) -> Arc<Kind> {
        let Some(known) = self.0.get(&id).filter(|_| depth > 0) else {
            return Arc::new(Kind::Text);
        };
        let part = |part: &i64| self.kind(*part, depth - 1);
        Arc::new(match (known.form.as_str(), &known.parts[..]) {
            ("domain", [base]) => return part(base),
            ("array", [element]) => {
                let delimiter = known.delimiter.as_ref().and_then(|it| it.bytes().next());
                Kind::Array(part(element), delimiter.unwrap_or(b','))
            }
            ("composite", parts) => {
                let names = known.part_names.iter().cloned();
                Kind::Composite(names.zip(parts.iter().map(part)).collect())
            }
            _ => Kind::of_base(&known.name),
        })
    }
}

impl Kind {
    fn of_base(name: &str) -> Self {
        match name {
            "bool" => Self::Boolean,
            "int2" | "int4" | "int8" | "float4" | "float8" | "numeric" => Self::Number,
            "json" | "jsonb" => Self::Json,
            "timestamp" | "timestamptz" => Self::Timestamp,
            _ => Self::Text,
        }
    }

    /// Appends a value to JSON.
    pub fn write(&self, text: &str, json: &mut String) {
        match self {
            Self::Boolean => json.push_str(if text == "t" { "true" } else { "false" }),
            // NaN and the infinities are not JSON numbers, and are written as strings.
            Self::Number if text.ends_with(|last: char| last.is_ascii_digit()) => {
                json.push_str(text);
            }
            Self::Json => json.push_str(text),
            Self::Timestamp => write_text(&timestamp(text), json),
            Self::Array(element, delimiter) => {
                let begin = json.len();
                // Skip the prefix of an array with custom bounds: [0:1]={a,b}.
                let elements = text.find('{').map_or(text, |start| &text[start..]);
                let mut rest = Scanner(elements);
                if rest.array(element, *delimiter, json).is_none() {
                    json.truncate(begin);
                    write_text(text, json);
                }
            }
            Self::Composite(parts) => {
                let begin = json.len();
                if Scanner(text).composite(parts, json).is_none() {
                    json.truncate(begin);
                    write_text(text, json);
                }
            }
            Self::Number | Self::Text => write_text(text, json),
        }
    }
}

/// Appends a JSON string.
pub fn write_text(text: &str, json: &mut String) {
    json.push_str(&serde_json::to_string(text).unwrap_or_default());
}

/// 2026-12-23 23:05:01.5+00 becomes 2026-12-23T23:05:01.5+00:00.
fn timestamp(text: &str) -> String {
    let text = text.replacen(' ', "T", 1);
    match text.split_once("+00") {
        Some((moment, era)) => format!("{moment}+00:00{era}"),
        None => text,
    }
}

/// The unparsed remainder of an array or row literal.
struct Scanner<'a>(&'a str);

impl Scanner<'_> {
    fn next(&mut self) -> Option<char> {
        let next = self.0.chars().next()?;
        self.0 = &self.0[next.len_utf8()..];
        Some(next)
    }

    fn skip(&mut self, expected: char) -> bool {
        let rest = self.0.strip_prefix(expected);
        self.0 = rest.unwrap_or(self.0);
        rest.is_some()
    }

    fn array(&mut self, element: &Kind, delimiter: u8, json: &mut String) -> Option<()> {
        if !self.skip('{') {
            return None;
        }
        json.push('[');
        if self.skip('}') {
            json.push(']');
            return Some(());
        }
        loop {
            if self.0.starts_with('{') {
                self.array(element, delimiter, json)?;
            } else {
                match self.value(&[char::from(delimiter), '}'])? {
                    (text, false) if text.eq_ignore_ascii_case("null") => json.push_str("null"),
                    (text, _) => element.write(&text, json),
                }
            }
            match self.next()? {
                '}' => break,
                _ => json.push(','),
            }
        }
        json.push(']');
        Some(())
    }

    fn composite(&mut self, parts: &[(String, Arc<Kind>)], json: &mut String) -> Option<()> {
        if !self.skip('(') {
            return None;
        }
        let mut separator = '{';
        for (name, kind) in parts {
            json.push(separator);
            separator = ',';
            write_text(name, json);
            json.push(':');
            match self.value(&[',', ')'])? {
                (text, false) if text.is_empty() => json.push_str("null"),
                (text, _) => kind.write(&text, json),
            }
            self.next()?;
        }
        if parts.is_empty() {
            json.push(separator);
        }
        json.push('}');
        Some(())
    }

    /// Parses a value up to one of `ends`. Also returns whether it was quoted.
    fn value(&mut self, ends: &[char]) -> Option<(String, bool)> {
        let (mut text, mut in_quotes, mut was_quoted) = (String::new(), false, false);
        loop {
            let next = self.0.chars().next()?;
            if !in_quotes && ends.contains(&next) {
                return Some((text, was_quoted));
            }
            self.next();
            match next {
                '\\' => text.push(self.next()?),
                // Row literals escape a quote by doubling it.
                '"' if in_quotes && self.skip('"') => text.push('"'),
                '"' => {
                    in_quotes = !in_quotes;
                    was_quoted = true;
                }
                _ => text.push(next),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn written(kind: &Kind, text: &str) -> String {
        let mut json = String::new();
        kind.write(text, &mut json);
        json
    }

    fn array(element: Kind) -> Kind {
        Kind::Array(Arc::new(element), b',')
    }

    #[test]
    fn values_match_to_jsonb() {
        for (kind, text, json) in [
            (Kind::Boolean, "t", "true"),
            (Kind::Number, "-12.50", "-12.50"),
            (Kind::Number, "1e+20", "1e+20"),
            (Kind::Number, "NaN", r#""NaN""#),
            (Kind::Number, "-Infinity", r#""-Infinity""#),
            (Kind::Json, r#"{"a": [1]}"#, r#"{"a": [1]}"#),
            (Kind::Text, "a \"b\"\n", r#""a \"b\"\n""#),
            (
                Kind::Timestamp,
                "2026-12-23 23:05:01.5+00",
                r#""2026-12-23T23:05:01.5+00:00""#,
            ),
            (Kind::Timestamp, "infinity", r#""infinity""#),
            (
                Kind::Timestamp,
                "0044-03-15 00:00:00+00 BC",
                r#""0044-03-15T00:00:00+00:00 BC""#,
            ),
        ] {
            assert_eq!(written(&kind, text), json);
        }
    }

    #[test]
    fn arrays_are_json_whatever_is_in_them() {
        let texts = array(Kind::Text);
        for (text, json) in [
            ("{}", "[]"),
            (
                r#"{a,"b,\"c\\",NULL,"NULL",""}"#,
                r#"["a","b,\"c\\",null,"NULL",""]"#,
            ),
            ("{{a,b},{c,d}}", r#"[["a","b"],["c","d"]]"#),
            ("[0:1]={a,b}", r#"["a","b"]"#),
            ("1 2 3", r#""1 2 3""#),
            ("{a", r#""{a""#),
        ] {
            assert_eq!(written(&texts, text), json, "{text}");
        }
        assert_eq!(written(&array(Kind::Number), "{1,NaN}"), r#"[1,"NaN"]"#);
        let documents = array(Kind::Json);
        assert_eq!(
            written(&documents, r#"{"{\"a\": \"b\"}"}"#),
            r#"[{"a": "b"}]"#
        );
    }

    #[test]
    fn rows_are_objects() {
        let parts = [
            ("a", Kind::Text),
            ("b", Kind::Number),
            ("c", array(Kind::Number)),
        ];
        let parts = parts.map(|(name, kind)| (name.to_owned(), Arc::new(kind)));
        let row = Kind::Composite(parts.into());
        assert_eq!(
            written(&row, r#"("x ""y""",,"{1,2}")"#),
            r#"{"a":"x \"y\"","b":null,"c":[1,2]}"#
        );
        assert_eq!(written(&row, "(x,1)"), r#""(x,1)""#);
    }
}
