//! Keyset pagination: reads one page of a list and the cursor of the next.
//!
//! A page is limited in rows and in bytes, and each row is serialized as it arrives, so memory use
//! does not depend on the size of the rows.

use std::collections::BTreeMap;
use std::marker::PhantomData;

use futures::TryStreamExt;
use futures::future::BoxFuture;
use serde::Serialize;
use serde_json::value::RawValue;
use sqlx::postgres::PgRow;
use sqlx::{Encode, FromRow, PgConnection, Postgres, QueryBuilder, Type};
use utoipa::ToSchema;
use uuid::Uuid;

use crate::error::{ApiError, ApiResult};

const DEFAULT_LIMIT: u32 = 50;
const MAX_LIMIT: u32 = 200;

const MAX_BYTES: usize = 1024 * 1024;

/// One page of a list.
#[derive(Debug, Serialize, ToSchema)]
pub struct Page<T> {
    /// At most `limit` items; fewer if they are large.
    #[schema(value_type = Vec<T>)]
    pub items: Vec<Box<RawValue>>,
    /// Pass it as `cursor` for the next page; null on the last one.
    pub next_cursor: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub search: Option<SearchReport>,
    #[serde(skip)]
    #[schema(ignore)]
    rows: PhantomData<T>,
}

impl<T> Page<T> {
    /// Checks that a page read with [`Limit::OF_REPORT`] is the last one.
    ///
    /// # Errors
    /// 422 when there are more rows.
    pub fn whole(self) -> ApiResult<Self> {
        match self.next_cursor {
            None => Ok(self),
            Some(_) => Err(ApiError::invalid(
                "by",
                "The report exceeds 100,000 rows or 64 MiB. Choose a shorter period or fewer groups.",
            )),
        }
    }
}

/// Only in the response to a search with `text`.
#[derive(Debug, Default, Serialize, ToSchema)]
pub struct SearchReport {
    /// The scan reached its limit before the end of the list. Continue with `next_cursor`, even if
    /// this page is empty.
    pub stopped_early: bool,
    /// The text around a match, by the item's id.
    #[schema(value_type = std::collections::BTreeMap<String, String>)]
    pub excerpts: BTreeMap<Uuid, String>,
}

/// The size limit of a page.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limit {
    rows: usize,
    /// A page ends with the row that makes it longer than this.
    bytes: usize,
}

impl Limit {
    /// For a whole report. Reports are sorted by amount, so spending between two pages would
    /// repeat some rows and skip others.
    pub const OF_REPORT: Self = Self {
        rows: 100_000,
        bytes: 64 * MAX_BYTES,
    };

    /// For an export from an SQL function, whose `max_rows` is at most 1,000.
    pub const OF_FUNCTION: Self = Self {
        rows: 999,
        bytes: 4 * MAX_BYTES,
    };

    /// For an export from a table.
    pub const OF_FILE: Self = Self {
        rows: 10_000,
        bytes: 4 * MAX_BYTES,
    };

    /// The requested limit, or the default.
    ///
    /// # Errors
    /// 400 naming `limit` when it is not 1 to 200.
    pub fn new(asked: Option<u32>) -> ApiResult<Self> {
        match asked.unwrap_or(DEFAULT_LIMIT) {
            limit @ 1..=MAX_LIMIT => Ok(Self {
                rows: limit as usize,
                bytes: MAX_BYTES,
            }),
            _ => Err(ApiError::malformed("limit must be 1 to 200").with_field("limit")),
        }
    }

    /// The number of rows to fetch. One extra row shows whether there is a next page.
    pub fn rows(self) -> i64 {
        self.rows as i64 + 1
    }
}

/// The sort order of a list. The sort key must be unique.
pub enum Order {
    NewestFirst,
    OldestFirst,
    By(&'static str),
    /// By this table's `created_at` and then by id, for a list that can be filtered by date.
    LatestFirst(&'static str),
}

impl Order {
    /// The condition for the rows after the cursor, as the SQL before and after the cursor's
    /// parameter.
    fn behind(&self) -> (String, &'static str) {
        match self {
            Self::NewestFirst => ("id < ".to_owned(), ""),
            Self::OldestFirst => ("id > ".to_owned(), ""),
            Self::By(column) => (format!("{column} > "), ""),
            Self::LatestFirst(table) => {
                let place = format!("select p.created_at, p.id from {table} p where p.id = ");
                (format!("(created_at, id) < ({place}"), " limit 1)")
            }
        }
    }

    fn sql(&self) -> String {
        match self {
            Self::NewestFirst => "id desc".to_owned(),
            Self::OldestFirst => "id asc".to_owned(),
            Self::By(column) => format!("{column} asc"),
            Self::LatestFirst(_) => "created_at desc, id desc".to_owned(),
        }
    }
}

/// A row of a paged list.
pub trait Listed {
    /// The type of the column that the list is ordered by.
    type Place: ToString + Type<Postgres> + for<'q> Encode<'q, Postgres> + Send + 'static;

    /// How the list is ordered.
    const ORDER: Order = Order::NewestFirst;

    /// The row's sort key, which is the cursor of a page that ends with it.
    fn place(&self) -> Self::Place;
}

/// The rows of `query`, which ends in a condition, that come after the cursor.
pub async fn page<T>(
    db: &mut PgConnection,
    query: QueryBuilder<Postgres>,
    cursor: Option<T::Place>,
    limit: Limit,
) -> sqlx::Result<Page<T>>
where
    T: Listed + Serialize + for<'r> FromRow<'r, PgRow> + Send + Unpin,
{
    let query = after::<T>(query, cursor, limit);
    let mut page = Filling::new(limit);
    read_while(db, query, &mut |row| page.takes(&T::from_row(row)?)).await?;
    Ok(page.finish())
}

/// Passes rows to `takes` until it returns false. Not generic, so that it is compiled once.
fn read_while<'a>(
    db: &'a mut PgConnection,
    mut query: QueryBuilder<Postgres>,
    takes: &'a mut (dyn FnMut(&PgRow) -> sqlx::Result<bool> + Send),
) -> BoxFuture<'a, sqlx::Result<()>> {
    Box::pin(async move {
        let mut rows = query.build().fetch(db);
        while let Some(row) = rows.try_next().await? {
            if !takes(&row)? {
                break;
            }
        }
        Ok(())
    })
}

fn after<T: Listed>(
    mut query: QueryBuilder<Postgres>,
    cursor: Option<T::Place>,
    limit: Limit,
) -> QueryBuilder<Postgres> {
    if let Some(cursor) = cursor {
        let (before, after) = T::ORDER.behind();
        query
            .push(" and ")
            .push(before)
            .push_bind(cursor)
            .push(after);
    }
    query
        .push(format_args!(" order by {} limit ", T::ORDER.sql()))
        .push_bind(limit.rows());
    query
}

/// A page that is being filled.
struct Filling<T: Listed> {
    limit: Limit,
    items: Vec<Box<RawValue>>,
    bytes: usize,
    /// The sort key of the last row added.
    last: Option<T::Place>,
    has_more: bool,
}

impl<T: Listed + Serialize> Filling<T> {
    fn new(limit: Limit) -> Self {
        Self {
            limit,
            items: Vec::new(),
            bytes: 0,
            last: None,
            has_more: false,
        }
    }

    /// Adds the row to the page. Returns false if the page is already full.
    fn takes(&mut self, row: &T) -> sqlx::Result<bool> {
        self.has_more = self.items.len() == self.limit.rows || self.bytes > self.limit.bytes;
        if self.has_more {
            return Ok(false);
        }
        let item = serde_json::value::to_raw_value(row)
            .map_err(|error| sqlx::Error::Encode(error.into()))?;
        self.bytes += item.get().len();
        self.items.push(item);
        self.last = Some(row.place());
        Ok(true)
    }

    fn finish(self) -> Page<T> {
        let last = self.last.filter(|_| self.has_more);
        Page {
            items: self.items,
            next_cursor: last.map(|place| place.to_string()),
            search: None,
            rows: PhantomData,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Serialize)]
    struct Row(i64);

    #[derive(Serialize)]
    struct Large(String);

    impl Listed for Large {
        type Place = i64;

        fn place(&self) -> i64 {
            7
        }
    }

    fn page_of<T: Listed + Serialize>(rows: &[T], limit: Limit) -> Page<T> {
        let mut page = Filling::new(limit);
        for row in rows {
            if !page.takes(row).expect("serializable") {
                break;
            }
        }
        page.finish()
    }

    fn texts<T>(page: &Page<T>) -> Vec<&str> {
        page.items.iter().map(|item| item.get()).collect()
    }

    impl Listed for Row {
        type Place = i64;

        fn place(&self) -> i64 {
            self.0
        }
    }

    struct Named;

    impl Listed for Named {
        type Place = String;
        const ORDER: Order = Order::By("key");

        fn place(&self) -> String {
            "a".to_owned()
        }
    }

    fn limit(asked: Option<u32>) -> Limit {
        Limit::new(asked).expect("valid")
    }

    #[test]
    fn the_extra_row_becomes_a_cursor() {
        let page = page_of(&[Row(9), Row(8), Row(7)], limit(Some(2)));
        assert_eq!(texts(&page), ["9", "8"]);
        assert_eq!(page.next_cursor.as_deref(), Some("8"));
    }

    #[test]
    fn the_last_page_has_no_cursor() {
        for rows in [&[][..], &[Row(1)], &[Row(2), Row(1)]] {
            let page = page_of(rows, limit(Some(2)));
            assert_eq!(page.items.len(), rows.len());
            assert_eq!(page.next_cursor, None);
        }
    }

    #[test]
    fn a_page_ends_early_where_its_rows_are_large() {
        let large = || Large("x".repeat(MAX_BYTES));
        let page = page_of(&[large(), large()], limit(None));
        assert_eq!(
            (page.items.len(), page.next_cursor.as_deref()),
            (1, Some("7"))
        );
    }

    #[test]
    fn export_page_holds_a_thousand_rows() {
        let rows: Vec<_> = (0..1_000).map(Row).collect();
        assert_eq!(page_of(&rows, Limit::OF_FILE).next_cursor, None);
    }

    #[test]
    fn limits_are_bounded() {
        assert!(Limit::new(Some(0)).is_err());
        assert!(Limit::new(Some(201)).is_err());
        assert_eq!(limit(Some(200)).rows(), 201);
    }

    #[test]
    fn page_continues_after_its_cursor_in_list_order() {
        let query = || QueryBuilder::new("select from t where true");
        assert_eq!(
            after::<Row>(query(), Some(8), limit(None)).into_string(),
            "select from t where true and id < $1 order by id desc limit $2"
        );
        assert_eq!(
            after::<Named>(query(), None, limit(None)).into_string(),
            "select from t where true order by key asc limit $1"
        );
    }
}
