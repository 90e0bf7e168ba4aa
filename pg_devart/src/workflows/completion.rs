//! The decisions of `devart_core::workflow::completion`, for
//! `sql/idempotent/workflows/run_progress.sql`. Each returns a single value, so PL/pgSQL calls it
//! without starting a statement.

use devart_core::workflow::completion::{Action, Effect, Node, Outcome, Ready, Rule, Tasks};
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;
use serde_json::json;

use crate::error::Error;
use crate::pg::raw_json::RawJsonb;

#[pg_schema]
mod devart_private {
    use super::*;

    /// Returns a node's outcome, `done` or `failed`, or null while it keeps running.
    #[pg_extern(immutable, parallel_safe)]
    fn judge_node_tasks(
        items: Option<i32>,
        min_success: Option<i32>,
        failed: i32,
        has_unfinished: bool,
    ) -> Option<String> {
        let tasks = Tasks {
            items,
            min_success,
            failed,
            has_unfinished,
        };
        tasks.outcome().map(|it| it.as_str().to_owned())
    }

    /// Returns a node's `status` and `cascades`, and the `effect` on its run. The effect `over`
    /// comes with the run's `failure`.
    ///
    /// Errors: 22023 invalid `outcome`.
    #[pg_extern(immutable, parallel_safe)]
    fn judge_node_end(
        key: &str,
        when_unmet: &str,
        when_exhausted: &str,
        compensates_for: Option<&str>,
        outcome: &str,
        reason: Option<&str>,
    ) -> Result<RawJsonb, ErrorReport> {
        let outcome = Outcome::named(outcome)
            .ok_or_else(|| Error::invalid("outcome", "is not an outcome of a node"))?;
        let node = Node {
            key,
            when_unmet: Rule::named(when_unmet),
            when_exhausted: Rule::named(when_exhausted),
            compensates_for,
        };
        let end = node.end(outcome, reason);
        let (effect, failure) = match &end.effect {
            Effect::Continue => ("ends", None),
            Effect::SkipSuccessors => ("cascades", None),
            Effect::Compensate => ("compensates", None),
            Effect::FailRun(failure) => ("over", Some(failure)),
        };
        Ok(RawJsonb::of(&json!({
            "status": end.status, "cascades": end.cascades, "effect": effect, "failure": failure
        })))
    }

    /// Returns `begin`, `stay_blocked` or `complete_run` for a node whose predecessors have all
    /// ended. `compensates` is null for the end node, which has no template.
    #[pg_extern(immutable, parallel_safe)]
    fn judge_ready_node(compensates: Option<bool>, is_run_failing: bool) -> String {
        let ready = compensates.map_or(Ready::EndNode, |compensates| Ready::Template {
            compensates,
        });
        let action = match ready.action(is_run_failing) {
            Action::Begin => "begin",
            Action::StayBlocked => "stay_blocked",
            Action::CompleteRun => "complete_run",
        };
        action.to_owned()
    }
}
