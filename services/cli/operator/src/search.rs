//! The options that search a list by text and time.

use std::time::Instant;

use anyhow::{Context, Result};
use clap::Args;
use serde_json::{Value, json};
use time::format_description::well_known::Rfc3339;
use time::{Duration, OffsetDateTime};
use uuid::Uuid;

use crate::remote::{PAGE, Remote};
use crate::table::{Column, plain};

/// How long a command continues a search that the API stopped early.
const SEARCH_SECONDS: u64 = 20;

/// A text to find, and a time range.
#[derive(Debug, Args)]
pub struct TextSearch {
    /// Only those that contain this word or phrase, in any case
    #[arg(long)]
    text: Option<String>,
    /// Only from this time on: an age (30m, 12h, 7d), a date in UTC or an RFC 3339 time
    #[arg(long, value_name = "TIME", value_parser = moment)]
    since: Option<String>,
    /// Only before this time
    #[arg(long, value_name = "TIME", value_parser = moment)]
    until: Option<String>,
    /// Continue a search that stopped at this id
    #[arg(long, value_name = "ID")]
    before: Option<Uuid>,
}

impl TextSearch {
    /// These columns, and the excerpt if there is a text to find.
    pub fn columns(&self, columns: &[Column]) -> Vec<Column> {
        let excerpt = self.text.is_some().then_some(("MATCH", "excerpt"));
        columns.iter().copied().chain(excerpt).collect()
    }

    /// Like [`Remote::list`]. Says on standard error if the search is incomplete.
    pub async fn list(&self, remote: &Remote, path: &str, mut filter: Value) -> Result<Vec<Value>> {
        filter["text"] = json!(self.text);
        filter["since"] = json!(self.since);
        filter["until"] = json!(self.until);
        filter["cursor"] = json!(self.before);
        if self.text.is_none() {
            return remote.list(path, &filter).await;
        }
        let limit = filter["limit"].as_u64().unwrap_or(u64::MAX) as usize;
        let (start, mut items) = (Instant::now(), Vec::new());
        loop {
            filter["limit"] = PAGE.min(limit - items.len()).into();
            let page = remote.get_filtered(path, &filter).await?;
            let found = page["items"].as_array();
            for item in found.with_context(|| format!("{path} returned no list"))? {
                let mut item = item.clone();
                item["excerpt"] = page["search"]["excerpts"][plain(&item["id"])].clone();
                items.push(item);
            }
            let Some(cursor) = page["next_cursor"].as_str() else {
                return Ok(items);
            };
            if items.len() >= limit || start.elapsed().as_secs() >= SEARCH_SECONDS {
                warn!("The search stopped early. For older matches, add --before {cursor}");
                return Ok(items);
            }
            filter["cursor"] = cursor.into();
        }
    }
}

/// A time for clap, as RFC 3339.
pub fn moment(text: &str) -> Result<String, String> {
    let ago = |(unit, seconds): (char, i64)| {
        let count: u32 = text.strip_suffix(unit)?.parse().ok()?;
        OffsetDateTime::now_utc().checked_sub(Duration::seconds(i64::from(count) * seconds))
    };
    let units = [('m', 60), ('h', 3_600), ('d', 86_400)];
    OffsetDateTime::parse(text, &Rfc3339)
        .or_else(|_| OffsetDateTime::parse(&format!("{text}T00:00:00Z"), &Rfc3339))
        .ok()
        .or_else(|| units.into_iter().find_map(ago))
        .and_then(|at| at.format(&Rfc3339).ok())
        .ok_or_else(|| "write it like 30m, 12h, 7d, 2026-03-01 or 2026-03-01T12:00:00Z".to_owned())
}
