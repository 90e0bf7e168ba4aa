//! Prints the API's objects as a table, as a list of fields, or as JSON.

use clap::Args;
use devart_common::output;
use rust_decimal::Decimal;
use serde_json::Value;
use unicode_width::UnicodeWidthStr;

/// The longest cell, in characters.
const LONGEST: usize = 80;

/// Whether to print JSON.
#[derive(Debug, Clone, Copy, Default, Args)]
pub struct Format {
    /// Print JSON
    #[arg(long)]
    pub json: bool,
}

/// A heading and the member that is shown under it.
pub type Column = (&'static str, &'static str);

impl Format {
    /// Prints a list, with ids in their short form.
    pub fn list(self, items: Vec<Value>, columns: &[Column], if_empty: &str) {
        if self.json {
            return print_json(&Value::Array(items));
        }
        if items.is_empty() {
            return say!("{if_empty}");
        }
        let mut rows: Vec<Vec<String>> = vec![columns.iter().map(|it| it.0.to_owned()).collect()];
        let row = |item: &Value| columns.iter().map(|it| cell(item, it.1)).collect();
        rows.extend(items.iter().map(row));
        let width = |column: usize| rows.iter().map(|row| row[column].width()).max();
        let widths: Vec<usize> = (0..columns.len()).filter_map(width).collect();
        for row in &rows {
            let cells = row.iter().zip(&widths);
            let cells = cells.map(|(cell, width)| cell.clone() + &" ".repeat(width - cell.width()));
            say!("{}", cells.collect::<Vec<_>>().join("  ").trim_end());
        }
    }

    /// Prints one object: a line for each field that has a value.
    pub fn fields(self, item: &Value, fields: &[Column]) {
        if self.json {
            return print_json(item);
        }
        let width = fields.iter().map(|it| it.0.len()).max().unwrap_or(0);
        let indent = format!("\n{:width$}  ", "");
        for (name, member) in fields {
            let value = text(item, member);
            if !value.is_empty() {
                say!("{name:width$}  {}", value.trim_end().replace('\n', &indent));
            }
        }
    }
}

/// Prints a value as JSON.
pub fn print_json(value: &Value) {
    output::print(&(output::json(value) + "\n"));
}

/// A string without quotes, null as the empty string, and anything else as JSON.
pub fn plain(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => text.clone(),
        other => other.to_string(),
    }
}

/// A number with the singular or the plural.
pub fn counted(count: usize, one: &str, many: &str) -> String {
    format!("{count} {}", if count == 1 { one } else { many })
}

/// An amount of money in a response.
pub fn decimal(value: &Value) -> Option<Decimal> {
    value.as_number()?.to_string().parse().ok()
}

/// An amount of money for a request, without rounding.
pub fn number(amount: Decimal) -> Value {
    amount.to_string().parse().unwrap_or_default()
}

fn cell(item: &Value, member: &str) -> String {
    let text = output::one_line(&text(item, member));
    let is_id = member == "id" || member.ends_with("_id");
    match text.chars().nth(LONGEST) {
        _ if text.is_empty() => "-".to_owned(),
        _ if is_id && text.parse::<uuid::Uuid>().is_ok() => text[text.len() - 8..].to_owned(),
        Some(_) => text.chars().take(LONGEST - 1).chain(['…']).collect(),
        None => text,
    }
}

/// Formats a member for display. Its name determines whether it is money or a time.
fn text(item: &Value, member: &str) -> String {
    let value = &item[member];
    if let Some(usd) = decimal(value).filter(|_| member.ends_with("_usd")) {
        let period = item["period"].as_str();
        return match period.filter(|it| member == "budget_usd" && *it != "none") {
            Some(period) => format!("${}/{period}", usd.normalize()),
            None => format!("${}", usd.normalize()),
        };
    }
    let is_time = member.ends_with("_at") || matches!(member, "at" | "window_end");
    match value {
        Value::String(at) if is_time && at.ends_with('Z') => {
            format!("{} UTC", at.get(..19).unwrap_or(at).replace('T', " "))
        }
        Value::String(text) => text.replace('\t', "    ").replace("\r\n", "\n"),
        Value::Array(items) if items.iter().all(Value::is_string) => {
            items.iter().map(plain).collect::<Vec<_>>().join(",")
        }
        Value::Array(keys) if member == "keys" => {
            let ids: Vec<String> = keys.iter().map(|key| plain(&key["key_id"])).collect();
            ids.join(",")
        }
        Value::Object(members) if members.is_empty() => String::new(),
        other => plain(other),
    }
}
