//! The rows and columns of a table that a role may see.

use std::collections::{HashMap, HashSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use devart_kit::db::{self, OneTrip, Pool};
use sqlx::FromRow;

use super::Table;

/// Cached visibility, by the viewers' project and role, then by the row's projected columns.
type Verdicts = HashMap<Arc<str>, HashMap<String, bool>>;

/// A role's row security condition and readable columns for one table.
#[derive(Debug)]
pub struct View {
    /// The SQL condition for visible rows. `None` if no row is visible.
    pub condition: Option<String>,
    /// The indexes of the columns that the condition reads.
    pub looks_at: Vec<usize>,
    /// Whether all viewers with the same project and roles see the same rows.
    pub by_role: bool,
    /// The indexes of the columns that the role may read.
    pub columns: HashSet<usize>,
    /// Whether the condition reads no column but `project_id`, and so has few distinct results.
    reads_only_project: bool,
    by_app_role: Mutex<Verdicts>,
}

/// The result of `devart_private.realtime_view`.
#[derive(FromRow)]
struct Answer {
    condition: Option<String>,
    looks_at: Option<Vec<String>>,
    by_role: Option<bool>,
    columns: Option<Vec<String>>,
}

impl View {
    /// Reads the view from the catalog. Returns `None` if the table was dropped.
    ///
    /// # Errors
    /// When the database is unavailable.
    pub async fn ask(pool: &Pool, table: &Table, role: &str) -> sqlx::Result<Option<Self>> {
        let answer: Answer = db::retrying(pool, || {
            sqlx::query_as("select * from devart_private.realtime_view($1, $2, $3)")
                .bind(&table.relation.schema)
                .bind(&table.relation.name)
                .bind(role)
                .fetch_one(OneTrip::Alone(pool))
        })
        .await?;
        let places = |names: &[String]| -> Vec<usize> {
            names.iter().filter_map(|name| table.place(name)).collect()
        };
        Ok(answer.columns.map(|columns| Self {
            condition: answer.condition,
            reads_only_project: answer
                .looks_at
                .iter()
                .flatten()
                .all(|it| it == "project_id"),
            looks_at: places(&answer.looks_at.unwrap_or_default()),
            by_role: answer.by_role.unwrap_or(false),
            columns: places(&columns).into_iter().collect(),
            by_app_role: Mutex::default(),
        }))
    }

    /// The cached visibility of a row for viewers with this project and role, if any.
    pub fn known(&self, app_role: &str, row: &str) -> Option<bool> {
        self.by_app_role().get(app_role)?.get(row).copied()
    }

    /// Caches a row's visibility, if it depends only on roles and the project.
    pub fn learn(&self, app_role: &Arc<str>, row: &str, sees: bool) {
        if self.by_role && self.reads_only_project {
            let mut known = self.by_app_role();
            let rows = known.entry(Arc::clone(app_role)).or_default();
            rows.insert(row.to_owned(), sees);
        }
    }

    fn by_app_role(&self) -> MutexGuard<'_, Verdicts> {
        self.by_app_role
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether the role can see no row or no column.
    pub fn is_empty(&self) -> bool {
        self.condition.is_none() || self.columns.is_empty()
    }
}
