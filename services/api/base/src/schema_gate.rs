//! Blocks requests while the database's schema is older than this program.
//!
//! The process starts without a database, and exits if the first check finds a different schema
//! version (`devart_kit::startup_check`). After that it never exits for this reason. With a newer
//! schema it keeps serving. With an older one it serves only health checks, which report the
//! reason, until the schema is migrated.

use std::time::Duration;

use devart_kit::db::Pool;
use devart_kit::health::{DatabaseProblem, database_problem};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use crate::error::{ApiError, ApiResult};

/// How often the schema is checked while the gate is closed, and while it is open.
const INTERVAL_CLOSED: Duration = Duration::from_secs(1);
const INTERVAL_OPEN: Duration = Duration::from_secs(10);

/// How long a request waits for the database's first answer.
const TIMEOUT: Duration = Duration::from_secs(2);

/// The last known state of the schema.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Schema {
    /// The database has not answered yet.
    Unknown,
    Ours,
    Older,
}

/// Open while the last check found this program's schema.
pub struct SchemaGate(watch::Sender<Schema>);

impl Default for SchemaGate {
    fn default() -> Self {
        Self(watch::Sender::new(Schema::Unknown))
    }
}

impl SchemaGate {
    /// Checks the database, opens or closes the gate, and returns the problem, if any.
    pub async fn ask(&self, pool: &Pool) -> Option<DatabaseProblem> {
        let problem = database_problem(pool).await;
        self.learn(problem.as_ref());
        problem
    }

    fn learn(&self, problem: Option<&DatabaseProblem>) {
        let schema = match problem {
            // Neither an outage nor a newer schema changes the gate.
            Some(DatabaseProblem::Away | DatabaseProblem::NewerSchema(_)) => return,
            Some(DatabaseProblem::OlderSchema) => Schema::Older,
            Some(DatabaseProblem::ReadOnly(_)) | None => Schema::Ours,
        };
        let before = self.0.send_replace(schema);
        if schema == Schema::Older && before != schema {
            tracing::error!("refusing all requests: {}", DatabaseProblem::OlderSchema);
        }
        if schema == Schema::Ours && before == Schema::Older {
            tracing::info!("the database was migrated: requests are served");
        }
    }

    /// Repeats the check until shutdown.
    pub async fn keep_asking(&self, pool: &Pool, shutdown: &CancellationToken) {
        let mut interval = Duration::ZERO;
        while shutdown
            .run_until_cancelled(tokio::time::sleep(interval))
            .await
            .is_some()
        {
            self.ask(pool).await;
            interval = match *self.0.borrow() {
                Schema::Ours => INTERVAL_OPEN,
                Schema::Unknown | Schema::Older => INTERVAL_CLOSED,
            };
        }
    }

    /// Waits until the database has the schema of this program.
    pub async fn open(&self) {
        let mut schema = self.0.subscribe();
        let _ = schema.wait_for(|schema| *schema == Schema::Ours).await;
    }

    /// Admits a request, or returns 503 with the reason.
    pub async fn pass(&self) -> ApiResult<()> {
        match self.known().await {
            Schema::Ours => Ok(()),
            Schema::Unknown => Err(ApiError::unavailable()),
            Schema::Older => {
                let reason = DatabaseProblem::OlderSchema.to_string();
                Err(ApiError::unavailable_because(reason))
            }
        }
    }

    /// Returns the state, waiting briefly if the first check has not finished.
    async fn known(&self) -> Schema {
        let schema = *self.0.borrow();
        if schema != Schema::Unknown {
            return schema;
        }
        let mut schema = self.0.subscribe();
        let known = schema.wait_for(|schema| *schema != Schema::Unknown);
        let _ = tokio::time::timeout(TIMEOUT, known).await;
        *self.0.borrow()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn gate_is_open_for_a_matching_schema_and_ignores_outages() {
        let gate = SchemaGate::default();
        let read_only = DatabaseProblem::ReadOnly("it is a standby".to_owned());
        let newer = DatabaseProblem::NewerSchema("9999_x.sql".to_owned());
        for (problem, is_open) in [
            (Some(DatabaseProblem::OlderSchema), false),
            (Some(DatabaseProblem::Away), false),
            (Some(newer.clone()), false),
            (None, true),
            (Some(DatabaseProblem::Away), true),
            (Some(newer), true),
            (Some(DatabaseProblem::OlderSchema), false),
            (Some(read_only), true),
        ] {
            gate.learn(problem.as_ref());
            assert_eq!(gate.pass().await.is_ok(), is_open, "{problem:?}");
        }
    }

    #[tokio::test]
    async fn the_first_requests_wait_for_the_databases_first_answer() {
        let gate = SchemaGate::default();
        let (passed, ()) = tokio::join!(gate.pass(), async { gate.learn(None) });
        assert!(passed.is_ok());
    }
}
