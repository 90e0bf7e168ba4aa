//! A replicated table: its columns, its catalog information and each role's view of it.
//!
//! After any change to a table's definition, including its policies and grants, Postgres sends a
//! new relation message before the next row change. That replaces the data cached here.

mod kind;
mod view;

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use devart_kit::db::{self, OneTrip, Pool};
use tokio::sync::OnceCell;

pub use kind::{Kind, write_text};
pub use view::View;

use crate::pgoutput::Relation;

/// Views also expire, because role memberships affect them without changing the table.
const VIEW_LASTS: Duration = Duration::from_secs(5);

/// A table at the time of its changes.
#[derive(Debug)]
pub struct Table {
    pub relation: Relation,
    /// Column indexes by name.
    places: HashMap<String, usize>,
    shape: OnceCell<Shape>,
    /// Cached views by role.
    views: Mutex<HashMap<&'static str, (Instant, Arc<View>)>>,
}

/// A table's catalog information.
#[derive(Debug)]
pub struct Shape {
    /// In the order of the relation's columns.
    pub columns: Vec<Column>,
    /// The indexes of the primary key's columns. Empty if there is no primary key.
    pub key: Vec<usize>,
}

/// A column's type.
#[derive(Debug, Clone)]
pub struct Column {
    /// The name in pg_type.
    pub type_name: String,
    /// The name in SQL syntax.
    pub sql_type: String,
    pub kind: Arc<Kind>,
}

impl Table {
    pub fn new(relation: Relation) -> Self {
        let names = relation.columns.iter().map(|it| it.name.clone());
        Self {
            places: names.zip(0..).collect(),
            relation,
            shape: OnceCell::new(),
            views: Mutex::default(),
        }
    }

    /// Whether this is `devart.tasks`.
    pub fn is_tasks(&self) -> bool {
        self.relation.schema == "devart" && self.relation.name == "tasks"
    }

    /// The index of a column.
    pub fn place(&self, column: &str) -> Option<usize> {
        self.places.get(column).copied()
    }

    /// Returns the table's catalog information, which is read once.
    ///
    /// # Errors
    /// When the database is unavailable.
    pub async fn shape(&self, pool: &Pool) -> sqlx::Result<&Shape> {
        self.shape.get_or_try_init(|| self.ask_shape(pool)).await
    }

    async fn ask_shape(&self, pool: &Pool) -> sqlx::Result<Shape> {
        let ids = self.relation.columns.iter().map(|it| it.type_id);
        let ids: Vec<i64> = ids.map(i64::from).collect();
        let types = kind::ask(pool, &ids).await?;
        let key: Vec<String> = db::retrying(pool, || {
            sqlx::query_scalar(include_str!("key.sql"))
                .bind(i64::from(self.relation.id))
                .fetch_all(OneTrip::Alone(pool))
        })
        .await?;
        Ok(Shape {
            columns: ids.iter().map(|id| types.column(*id)).collect(),
            key: key.iter().filter_map(|name| self.place(name)).collect(),
        })
    }

    /// Returns a role's view of the table, or `None` if the table was dropped.
    ///
    /// # Errors
    /// When the database is unavailable.
    pub async fn view(&self, pool: &Pool, role: &'static str) -> sqlx::Result<Option<Arc<View>>> {
        let known = self.views().get(role).cloned();
        if let Some((_, view)) = known.filter(|(since, _)| since.elapsed() < VIEW_LASTS) {
            return Ok(Some(view));
        }
        let Some(view) = View::ask(pool, self, role).await?.map(Arc::new) else {
            return Ok(None);
        };
        let now = Instant::now();
        self.views().insert(role, (now, Arc::clone(&view)));
        Ok(Some(view))
    }

    fn views(&self) -> std::sync::MutexGuard<'_, HashMap<&'static str, (Instant, Arc<View>)>> {
        self.views.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
