//! What filters ask of the values in changes, where only Postgres can say it.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use crate::filter::{Answers, Asked};
use crate::pgoutput::Row;
use crate::table::Table;
use devart_kit::db::Pool;

/// Conditions in one question: a hundred take hardly longer than one.
const AT_ONCE: usize = 100;

/// All who follow the table wait for the answers.
const PATIENCE: Duration = Duration::from_secs(1);

/// What came of asking.
#[derive(Default)]
pub struct Answered {
    pub answers: Answers,
    /// Took too long by themselves.
    pub slow: Vec<Arc<Asked>>,
    /// Their turn did not come.
    pub unasked: Vec<Arc<Asked>>,
}

/// Asks each condition, given with its column, about the values of these rows.
pub async fn ask(
    pool: &Pool,
    table: &Table,
    rows: &[&Row],
    asked: HashSet<(&str, &Arc<Asked>)>,
) -> Answered {
    let until = Instant::now() + PATIENCE;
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
            // One of them is slow, or was slowed by the others.
            for alone in portion.chunks(1) {
                if !answered.take(pool, alone, &values, until).await {
                    answered.slow.extend_from_slice(alone);
                }
            }
        }
    }
    answered
}

/// By column and its type, which another version of the table may have had.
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
    /// Asks these together; whether that is settled.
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
