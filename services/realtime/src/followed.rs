//! Looks up the columns of a table that a client subscribes to.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use devart_kit::db::{self, OneTrip, Pool};
use sqlx::FromRow;

/// The cache lifetime. After a restart all clients join at once and need the same lookups.
const KNOWN_FOR: Duration = Duration::from_secs(5);

/// Cached tables, by schema, table and role.
type Known = HashMap<(String, String, &'static str), (Instant, Arc<Followed>)>;

/// A short-lived cache of catalog lookups.
#[derive(Default)]
pub struct Catalog(Mutex<Known>);

impl Catalog {
    /// A cached [`Followed::ask`].
    ///
    /// # Errors
    /// When the database is unavailable.
    pub async fn ask(
        &self,
        pool: &Pool,
        schema: &str,
        table: &str,
        role: &'static str,
    ) -> sqlx::Result<Option<Arc<Followed>>> {
        let key = (schema.to_owned(), table.to_owned(), role);
        let known = self.with(|known| known.get(&key).map(|(_, followed)| Arc::clone(followed)));
        if known.is_some() {
            return Ok(known);
        }
        let followed = Followed::ask(pool, schema, table, role).await?;
        let followed = followed.map(Arc::new);
        if let Some(followed) = &followed {
            let now = (Instant::now(), Arc::clone(followed));
            self.with(|known| known.insert(key, now));
        }
        Ok(followed)
    }

    fn with<T>(&self, look: impl FnOnce(&mut Known) -> T) -> T {
        let mut known = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        known.retain(|_, (since, _)| since.elapsed() < KNOWN_FOR);
        look(&mut known)
    }
}

/// The columns of a table that a role may filter on.
pub struct Followed(Vec<Column>);

#[derive(FromRow)]
pub struct Column {
    name: String,
    /// The schema-qualified type.
    pub sql_type: String,
    /// Whether values are equal exactly when their texts are.
    pub is_equal_by_text: bool,
}

impl Followed {
    /// Queries the catalog. Returns `None` if the role may not read the table, or it is not
    /// published.
    ///
    /// # Errors
    /// When the database is unavailable.
    async fn ask(pool: &Pool, schema: &str, table: &str, role: &str) -> sqlx::Result<Option<Self>> {
        let columns: Vec<Column> = db::retrying(pool, || {
            sqlx::query_as(include_str!("followed.sql"))
                .bind(schema)
                .bind(table)
                .bind(role)
                .fetch_all(OneTrip::Alone(pool))
        })
        .await?;
        Ok((!columns.is_empty()).then_some(Self(columns)))
    }

    /// Finds a readable column.
    pub fn column(&self, name: &str) -> Option<&Column> {
        self.0.iter().find(|column| column.name == name)
    }
}
