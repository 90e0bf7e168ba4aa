//! Native support for approvals: evaluates preconditions and checks for stops.

use devart_core::workflow::Work;
use devart_core::workflow::expression::{self, ExpressionError};
use pgrx::datum::Uuid;
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;

use crate::error::Error;
use crate::json;
use crate::pg::raw_json::RawJsonb;
use crate::stops;

/// The root names that a precondition may read (sql/idempotent/approvals/approval_use.sql).
const FACTS: [&str; 3] = ["task", "services", "now"];

#[pg_schema]
mod devart_private {
    use super::*;

    /// Rejects a precondition that is not a valid expression, can never be true, or reads a name
    /// outside `FACTS`.
    ///
    /// Errors: 22023.
    #[pg_extern(immutable, parallel_safe)]
    fn check_precondition(condition: &str) {
        if let Err(problem) = about_facts(condition) {
            Error::invalid("preconditions", problem).raise();
        }
    }

    /// Why a precondition does not hold; null when it does.
    #[pg_extern(immutable, parallel_safe)]
    fn precondition_problem(
        condition: &str,
        facts: RawJsonb,
    ) -> Result<Option<String>, ErrorReport> {
        let facts = json::read("facts", &facts, devart_core::json::MAX_READABLE_BYTES)?;
        let look = || {
            check_for_interrupts();
        };
        let work = Work::of_a_call(&look);
        Ok(match expression::condition(condition, &facts, &work) {
            Ok(true) => None,
            Ok(false) => Some("it is false".to_owned()),
            Err(error) => Some(error.to_string()),
        })
    }

    /// Registers the start of an external action that changes no devart row. Raises if the work is
    /// stopped or paused, either now or before this transaction commits.
    ///
    /// Errors: 55000 with the code stopped or paused.
    #[pg_extern(volatile, parallel_unsafe)]
    fn begin_action(agent_id: Option<Uuid>, task_id: Option<Uuid>) {
        if let Err(error) = stops::require_none_about(agent_id, task_id) {
            error.raise();
        }
    }
}

fn about_facts(condition: &str) -> Result<(), String> {
    let told = |error: ExpressionError| format!("have an expression that {error}");
    let paths = expression::paths(condition).map_err(told)?;
    let is_fact = |path: &&String| FACTS.contains(&path.split('.').next().unwrap_or_default());
    match paths.iter().find(|path| !is_fact(path)) {
        Some(path) => {
            let path: String = path.chars().take(100).collect();
            Err(format!(
                "may refer only to task, services and now, not to {path}"
            ))
        }
        None => expression::check_precondition(condition).map_err(told),
    }
}
