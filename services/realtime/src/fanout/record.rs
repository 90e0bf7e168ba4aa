//! Serializes a change for clients.

use std::fmt::Write;

use time::OffsetDateTime;

use super::audience::Shown;
use crate::pgoutput::{Change, Row, Value};
use crate::protocol::Happening;
use crate::table::{Shape, Table, View, write_text};
use crate::wal::{Told, moment};

/// A larger change is sent without its large values, as in Supabase.
const MOST_BYTES: usize = 1024 * 1024;
const SMALL_VALUE_BYTES: usize = 64;

/// A recipient's view of a table, which determines the columns that it is sent.
pub struct Projection<'a> {
    pub table: &'a Table,
    pub shape: &'a Shape,
    pub view: &'a View,
    /// The selected columns, or `None` for all.
    pub select: Option<&'a [String]>,
}

impl Projection<'_> {
    /// The message's `data` field, as JSON.
    pub fn data(&self, told: &Told, happening: Happening, shown: Shown) -> String {
        let data = self.data_up_to(told, happening, shown, usize::MAX);
        match data.len() > MOST_BYTES {
            true => self.data_up_to(told, happening, shown, SMALL_VALUE_BYTES),
            false => data,
        }
    }

    fn data_up_to(
        &self,
        told: &Told,
        happening: Happening,
        shown: Shown,
        longest: usize,
    ) -> String {
        let mut json = String::from("{\"schema\":");
        write_text(&self.table.relation.schema, &mut json);
        json.push_str(",\"table\":");
        write_text(&self.table.relation.name, &mut json);
        let committed_at = timestamp(moment(told.transaction.committed_at));
        // Writing to a string does not fail.
        let _ = write!(
            json,
            ",\"type\":\"{}\",\"commit_timestamp\":\"{committed_at}\",\"columns\":",
            happening.as_str()
        );
        self.write_columns(&mut json);
        let (new, old) = match &told.change {
            Change::Insert(new) => (Some(new), None),
            Change::Update { old, new } => (Some(new), Some(old.as_ref().unwrap_or(new))),
            Change::Delete(old) => (None, Some(old)),
        };
        if let Some(new) = new.filter(|_| happening != Happening::Delete) {
            json.push_str(",\"record\":");
            self.write_row(new, false, longest, &mut json);
        }
        if let Some(old) = old {
            json.push_str(",\"old_record\":");
            self.write_row(old, shown != Shown::Whole, longest, &mut json);
        }
        json.push_str(match longest {
            usize::MAX => ",\"errors\":null}",
            _ => ",\"errors\":[\"Error 413: Payload Too Large\"]}",
        });
        json
    }

    fn write_columns(&self, json: &mut String) {
        let mut separator = '[';
        for (place, column) in self.table.relation.columns.iter().enumerate() {
            if self.reads(place) {
                json.push(separator);
                separator = ',';
                json.push_str("{\"name\":");
                write_text(&column.name, json);
                json.push_str(",\"type\":");
                write_text(&self.shape.columns[place].type_name, json);
                json.push('}');
            }
        }
        json.push_str(if separator == '[' { "[]" } else { "]" });
    }

    fn write_row(&self, row: &Row, only_key: bool, longest: usize, json: &mut String) {
        let mut separator = '{';
        for (place, value) in row.iter().enumerate() {
            let is_wanted = self.reads(place) && (!only_key || self.shape.key.contains(&place));
            let is_too_long = matches!(value, Value::Text(text) if text.len() > longest);
            if !is_wanted || is_too_long || *value == Value::Unknown {
                continue;
            }
            json.push(separator);
            separator = ',';
            write_text(&self.table.relation.columns[place].name, json);
            json.push(':');
            match value {
                Value::Text(text) => self.shape.columns[place].kind.write(text, json),
                _ => json.push_str("null"),
            }
        }
        json.push_str(if separator == '{' { "{}" } else { "}" });
    }

    /// Whether a column is sent: it must be readable, and either selected or part of the key.
    fn reads(&self, place: usize) -> bool {
        let is_wanted = |select: &[String]| {
            let name = &self.table.relation.columns[place].name;
            select.contains(name) || self.shape.key.contains(&place)
        };
        self.view.columns.contains(&place) && self.select.is_none_or(is_wanted)
    }
}

/// Formats a timestamp with milliseconds, as JavaScript does.
fn timestamp(at: OffsetDateTime) -> String {
    let (date, (hour, minute, second, millisecond)) = (at.date(), at.to_hms_milli());
    format!("{date}T{hour:02}:{minute:02}:{second:02}.{millisecond:03}Z")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timestamps_use_the_javascript_format() {
        let at = OffsetDateTime::UNIX_EPOCH + time::Duration::milliseconds(3_723_004);
        assert_eq!(timestamp(at), "1970-01-01T01:02:03.004Z");
    }
}
