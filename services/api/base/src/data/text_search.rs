//! Text search: a bounded scan of a filtered list, newest first.

use std::time::{Duration, Instant};

use serde::Serialize;
use sqlx::postgres::PgRow;
use sqlx::{FromRow, PgConnection, Postgres, QueryBuilder};
use uuid::Uuid;

use super::page::{Limit, Listed, Page, SearchReport, page};

const BATCH_ROWS: usize = 1_000;
const MOST_BATCHES: usize = 20;

/// The filter of a list that can be searched.
pub trait Searched: Sync {
    /// The SQL function that finds a text among ids.
    const SEARCH: &'static str;

    /// A query for the list's rows, which ends in a condition.
    fn rows(&self) -> QueryBuilder<Postgres>;

    /// Appends an array of the newest ids that pass the filter.
    fn push_ids(&self, query: &mut QueryBuilder<Postgres>, before: Option<Uuid>, rows: i32);
}

/// Returns a page of the rows that contain `text`. `timeout` is the statement timeout, and the scan
/// may use a third of it.
pub async fn search<T, F>(
    db: &mut PgConnection,
    filter: &F,
    text: &str,
    mut cursor: Option<Uuid>,
    limit: Limit,
    timeout: Duration,
) -> sqlx::Result<Page<T>>
where
    T: Listed + Serialize + for<'r> FromRow<'r, PgRow> + Send + Unpin,
    F: Searched,
{
    let deadline = Instant::now() + timeout / 3;
    let mut report = SearchReport::default();
    for _ in 0..MOST_BATCHES {
        let mut query = QueryBuilder::<Postgres>::new("select ");
        filter.push_ids(&mut query, cursor, BATCH_ROWS as i32);
        let ids: Vec<Uuid> = query.build_query_scalar().fetch_one(&mut *db).await?;
        cursor = ids.get(BATCH_ROWS - 1).copied();
        // A slow filter must not leave the scan without time.
        let left = deadline.saturating_duration_since(Instant::now());
        let left = left.max(timeout / 12);
        let mut query = QueryBuilder::<Postgres>::new(format!("select * from {}(", F::SEARCH));
        query
            .push_bind(text.to_owned())
            .push(", ")
            .push_bind(ids)
            .push(", ")
            .push_bind(limit.rows() as i32 - report.excerpts.len() as i32)
            .push(", ")
            .push_bind(i32::try_from(left.as_millis()).ok())
            .push(")");
        let found: Vec<(Uuid, Option<String>)> = query.build_query_as().fetch_all(&mut *db).await?;
        for (id, excerpt) in found {
            if let Some(excerpt) = excerpt {
                report.excerpts.insert(id, excerpt);
            } else {
                cursor = Some(id);
            }
        }
        let is_full = report.excerpts.len() as i64 == limit.rows();
        if is_full || cursor.is_none() || Instant::now() >= deadline {
            break;
        }
    }
    let ids: Vec<Uuid> = report.excerpts.keys().copied().collect();
    // The scan found one more match than the page holds. Set the cursor from the matches, because
    // rows may have been deleted since the scan.
    if ids.len() as i64 == limit.rows() {
        cursor = ids.first().copied();
    }
    let mut query = filter.rows();
    query.push(" and id = any (").push_bind(ids).push(")");
    let mut found = page::<T>(db, query, None, limit).await?;
    if let Some(last) = &found.next_cursor {
        let last = Uuid::parse_str(last).unwrap_or_default();
        report.excerpts.retain(|id, _| *id >= last);
    } else {
        report.stopped_early = cursor.is_some();
        found.next_cursor = cursor.map(|id| id.to_string());
    }
    found.search = Some(report);
    Ok(found)
}
