//! Evaluates in Postgres the filter conditions that cannot be decided by comparing text.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use crate::filter::{Answers, Asked};
use crate::pgoutput::Row;
use crate::table::Table;
use devart_kit::db::{self, Pool};

/// Conditions per query. A hundred take barely longer than one.
const AT_ONCE: usize = 100;

/// The total time limit, because all subscribers of the table wait for the results.
const TIMEOUT: Duration = Duration::from_secs(1);

/// The results of evaluating conditions.
#[derive(Default)]
pub struct Answered {
    pub answers: Answers,
    /// Conditions that timed out or failed when evaluated alone.
    pub slow: Vec<Arc<Asked>>,
    /// Conditions that were skipped because of the time limit or an unavailable database.
    pub unasked: Vec<Arc<Asked>>,
}

/// Evaluates each condition on its column's values in these rows.
pub async fn ask(
    pool: &Pool,
    table: &Table,
    rows: &[&Row],
    asked: HashSet<(&str, &Arc<Asked>)>,
) -> Answered {
    let until = Instant::now() + TIMEOUT;
    let mut answered = Answered::default();
    for ((column, _), asked) in together(asked) {
        let Some(place) = table.place(column) else {
            continue;
        };
        let values = rows.iter().filter_map(|row| row.get(place)?.text());
        let values: HashSet<&str> = values.collect();
        let values: Vec<Option<&str>> = values.into_iter().map(Some).collect();
        for portion in asked.chunks(AT_ONCE) {
            if answered.take(pool, portion, &values, until).await {
                continue;
            }
            // The batch failed. Evaluate its conditions one by one to find the slow ones.
            for alone in portion.chunks(1) {
                if !answered.take(pool, alone, &values, until).await {
                    answered.slow.extend_from_slice(alone);
                }
            }
        }
    }
    answered
}

/// Groups conditions by column and type. The type may differ between versions of the table.
fn together<'a>(
    asked: HashSet<(&'a str, &'a Arc<Asked>)>,
) -> HashMap<(&'a str, &'a str), Vec<Arc<Asked>>> {
    let mut found: HashMap<_, Vec<_>> = HashMap::new();
    for (column, asked) in asked {
        let same = found.entry((column, asked.sql_type())).or_default();
        same.push(Arc::clone(asked));
    }
    found
}

impl Answered {
    /// Evaluates conditions in one query, or skips them after `until`. Returns false if they
    /// make the query fail.
    async fn take(
        &mut self,
        pool: &Pool,
        asked: &[Arc<Asked>],
        values: &[Option<&str>],
        until: Instant,
    ) -> bool {
        if Instant::now() > until {
            self.unasked.extend_from_slice(asked);
            return true;
        }
        let holds = match Asked::ask(asked, pool, values).await {
            Ok(holds) => holds,
            Err(error)
                if db::is_connection_error(&error) || error.as_database_error().is_none() =>
            {
                tracing::warn!(%error, "cannot evaluate clients' filters: {error}");
                self.unasked.extend_from_slice(asked);
                return true;
            }
            Err(error) => {
                tracing::debug!(%error, "clients' filters cannot be asked: {error}");
                return false;
            }
        };
        for (value, holds) in values.iter().flatten().zip(holds) {
            for (asked, holds) in asked.iter().zip(holds) {
                let known = self.answers.entry(Arc::clone(asked)).or_default();
                known.insert((*value).to_owned(), holds);
            }
        }
        true
    }
}
