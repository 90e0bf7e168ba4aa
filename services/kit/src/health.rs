//! Whether the database can serve this program.

use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;

use crate::db::{OneTrip, Pool};

/// The timeout for the database probe, so that it fails instead of hanging.
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);

/// The files of `sql/incremental` at build time. The database must have applied all of them.
pub(crate) const MIGRATIONS: &[&str] = include!(concat!(env!("OUT_DIR"), "/migrations.rs"));

/// Undefined function and undefined schema: the database was never migrated, or is far behind.
const NOT_MIGRATED: [&str; 2] = ["42883", "3F000"];
const DISK_FULL: &str = "53100";

/// The prefix of the database's message. The name of the unknown migration follows it.
const NEWER: &str = "the schema of the database is newer than this program: it has ";

/// Set when a statement fails because the disk is full, and cleared when a probe finds space.
static DISK_IS_FULL: AtomicBool = AtomicBool::new(false);

/// Whether the schema has matched this program at any time since it started.
static HAS_HAD_OURS: AtomicBool = AtomicBool::new(false);

/// Whether any probe of this process has found the program's schema.
pub(crate) fn has_had_our_schema() -> bool {
    HAS_HAD_OURS.load(Relaxed)
}

/// Reports a statement's SQLSTATE to the readiness check.
pub fn note_refusal(sqlstate: &str) {
    if sqlstate == DISK_FULL {
        DISK_IS_FULL.store(true, Relaxed);
    }
}

/// Why the database cannot serve a program.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum DatabaseProblem {
    /// The database is unreachable, or the probe failed.
    #[error("the database is not responding")]
    Away,
    /// The database lacks a migration that the program was built with.
    #[error("the schema of the database is older than this program: run devart migrate")]
    OlderSchema,
    /// The database has this migration from a newer version. A running program continues.
    #[error(
        "the schema of the database is newer than this program: it has {0}. Start the version that \
         migrated it"
    )]
    NewerSchema(String),
    /// The schema matches, but the database cannot be written.
    #[error("{0}")]
    ReadOnly(String),
}

impl DatabaseProblem {
    /// Parses the result of `devart_private.readiness`.
    fn told(sentence: String) -> Self {
        if sentence == Self::OlderSchema.to_string() {
            return Self::OlderSchema;
        }
        match sentence.strip_prefix(NEWER) {
            Some(file) => Self::NewerSchema(file.to_owned()),
            None => Self::ReadOnly(sentence),
        }
    }
}

/// Returns the reason why the database cannot serve this program, or `None` if it can.
pub async fn database_problem(pool: &Pool) -> Option<DatabaseProblem> {
    let problem = tokio::time::timeout(PROBE_TIMEOUT, probe(pool))
        .await
        .unwrap_or(Some(DatabaseProblem::Away));
    if let Some(DatabaseProblem::ReadOnly(_)) | None = problem {
        HAS_HAD_OURS.store(true, Relaxed);
    }
    problem
}

async fn probe(pool: &Pool) -> Option<DatabaseProblem> {
    let problem: sqlx::Result<Option<String>> =
        sqlx::query_scalar("select devart_private.readiness($1)")
            .bind(MIGRATIONS)
            .fetch_one(OneTrip::Alone(pool))
            .await;
    match problem {
        Ok(None) if DISK_IS_FULL.load(Relaxed) => disk_problem(pool).await,
        Ok(problem) => problem.map(DatabaseProblem::told),
        Err(error) if is_not_migrated(&error) => Some(DatabaseProblem::OlderSchema),
        Err(_) => Some(DatabaseProblem::Away),
    }
}

/// Runs only after a disk-full error, because the check writes half a megabyte.
async fn disk_problem(pool: &Pool) -> Option<DatabaseProblem> {
    let can_grow = sqlx::query_scalar("select devart_private.can_grow()");
    if let Ok(true) = can_grow.fetch_one(OneTrip::Alone(pool)).await {
        DISK_IS_FULL.store(false, Relaxed);
        return None;
    }
    let sentence = "the disk of the database is full";
    Some(DatabaseProblem::ReadOnly(sentence.to_owned()))
}

fn is_not_migrated(error: &sqlx::Error) -> bool {
    let code = error.as_database_error().and_then(|error| error.code());
    code.is_some_and(|code| NOT_MIGRATED.contains(&&*code))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_schema_of_this_program_is_known() {
        assert_eq!(MIGRATIONS.first(), Some(&"0001_roles.sql"));
        assert!(MIGRATIONS.is_sorted());
    }

    #[test]
    fn schema_mismatch_error_of_the_database_is_recognized() {
        let sql = include_str!("../../../sql/idempotent/system/readiness.sql");
        let sentence = DatabaseProblem::OlderSchema.to_string();
        assert!(sql.contains(&format!("then '{sentence}'")));
        assert_eq!(
            DatabaseProblem::told(sentence),
            DatabaseProblem::OlderSchema
        );
        assert!(sql.contains(&format!("then '{NEWER}'")));
        let newer = DatabaseProblem::NewerSchema("9999_x.sql".to_owned());
        assert!(newer.to_string().starts_with(NEWER));
        assert_eq!(DatabaseProblem::told(format!("{NEWER}9999_x.sql")), newer);
    }
}
