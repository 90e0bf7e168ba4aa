//! Exits at startup if the database has a different schema version, so that the operator sees the
//! reason immediately. After a later mismatch the program keeps running and reports it (`health`),
//! because the schema may be restored or a newer version is about to replace the program.

use std::time::Duration;

use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use crate::db::{OneTrip, Pool};
use crate::health::{DatabaseProblem, MIGRATIONS, database_problem, has_had_our_schema};

/// The retry interval while the database is unavailable.
const BETWEEN_QUESTIONS: Duration = Duration::from_secs(1);

/// Returns those of the given migrations that the database has applied.
const APPLIED: &str = "
    select known.name from unnest($1::text[]) as known (name)
    where devart_private.readiness(array[known.name]) is distinct from $2";

/// A schema mismatch that prevents startup.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum OtherSchema {
    #[error(
        "the schema of the database is older than this program, which needs {needed}: the database \
         has {found}. Run devart migrate, then start this again"
    )]
    Older { found: String, needed: &'static str },
    #[error(
        "the schema of the database is newer than this program: the database has that of {found}, \
         and this is version {version}, which needs that of {known}. Start the version that \
         migrated it"
    )]
    Newer {
        found: String,
        known: &'static str,
        version: &'static str,
    },
}

impl OtherSchema {
    /// `found` is the database's newest migration, which this program does not know.
    fn newer(found: String) -> Self {
        Self::Newer {
            found,
            known: MIGRATIONS.last().copied().unwrap_or_default(),
            version: env!("CARGO_PKG_VERSION"),
        }
    }

    /// `applied` has the database's migrations, in any order.
    fn older(applied: &[String]) -> Self {
        let is_applied = |name: &&&str| applied.iter().any(|it| it == **name);
        let newest = MIGRATIONS.iter().rev().find(is_applied);
        let missing = MIGRATIONS.iter().rev().find(|name| !is_applied(name));
        Self::Older {
            found: newest.map_or_else(
                || "none, or a very old one".to_owned(),
                |name| format!("that of {name}"),
            ),
            needed: missing.copied().unwrap_or_default(),
        }
    }
}

/// Checks the schema in the background while the program starts.
pub struct StartupCheck {
    asking: JoinHandle<Option<OtherSchema>>,
    shutdown: CancellationToken,
}

impl StartupCheck {
    /// Starts the check. Cancels `shutdown` if the schema does not match.
    pub fn ask(pool: Pool, shutdown: &CancellationToken) -> Self {
        let stop = shutdown.clone();
        let asking = tokio::spawn(async move {
            let answer = stop.run_until_cancelled(other_schema(&pool)).await;
            let other = answer.flatten();
            if other.is_some() {
                stop.cancel();
            }
            other
        });
        Self {
            asking,
            shutdown: shutdown.clone(),
        }
    }

    /// Returns the result of the check. Call this after the program's work has ended.
    ///
    /// # Errors
    /// When a schema mismatch caused the shutdown.
    pub async fn outcome(self) -> Result<(), OtherSchema> {
        self.shutdown.cancel();
        match self.asking.await {
            Ok(Some(other)) => Err(other),
            _ => Ok(()),
        }
    }
}

async fn other_schema(pool: &Pool) -> Option<OtherSchema> {
    loop {
        let problem = database_problem(pool).await;
        // Another probe in this process may already have seen the right schema.
        if has_had_our_schema() {
            return None;
        }
        match problem {
            Some(DatabaseProblem::OlderSchema) => return Some(older_schema(pool).await),
            Some(DatabaseProblem::NewerSchema(found)) => return Some(OtherSchema::newer(found)),
            _ => tokio::time::sleep(BETWEEN_QUESTIONS).await,
        }
    }
}

async fn older_schema(pool: &Pool) -> OtherSchema {
    let applied: Result<Vec<String>, sqlx::Error> = sqlx::query_scalar(APPLIED)
        .bind(MIGRATIONS)
        .bind(DatabaseProblem::OlderSchema.to_string())
        .fetch_all(OneTrip::Alone(pool))
        .await;
    // The function is missing if the database was never migrated or is far behind.
    OtherSchema::older(&applied.unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn schema_mismatch_names_the_current_and_required_migrations() {
        let (newest, rest) = MIGRATIONS.split_last().expect("files");
        let (before, _) = rest.split_last().expect("several files");
        let applied: Vec<String> = rest.iter().map(|name| (*name).to_owned()).collect();
        let said = OtherSchema::older(&applied).to_string();
        assert!(said.contains(&format!("needs {newest}")), "{said}");
        assert!(said.contains(&format!("has that of {before}")), "{said}");
        let said = OtherSchema::older(&[]).to_string();
        assert!(said.contains(&format!("needs {newest}")), "{said}");
        assert!(said.contains("devart migrate"), "{said}");
        let said = OtherSchema::newer("9999_x.sql".to_owned()).to_string();
        assert!(said.contains(&format!("that of {newest}")), "{said}");
        assert!(said.contains("has that of 9999_x.sql"), "{said}");
    }
}
