//! Validates and evaluates policies for `sql/idempotent/policies/`.

use devart_core::json::{MAX_READABLE_BYTES, MAX_TASK_BYTES};
use devart_core::policy::{self, Facts, Policy};
use devart_core::workflow::Work;
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;
use serde_json::{Value, json};

use crate::error::Error;
use crate::json;
use crate::pg::raw_json::RawJsonb;

/// The limit of one definition.
const MAX_DEFINITION_BYTES: usize = 32 * 1024;

#[pg_schema]
mod devart_private {
    use super::*;

    /// Validates a policy's definition, and returns what it reads (`devart_core::policy::Reads`).
    ///
    /// Errors: 22023 with the path of the first error, such as `total.max`.
    #[pg_extern(immutable, parallel_safe)]
    fn check_policy(definition: RawJsonb) -> Result<RawJsonb, ErrorReport> {
        let definition = json::read("definition", &definition, MAX_DEFINITION_BYTES)?;
        let reads = Policy::read(&definition).and_then(|policy| policy.reads());
        Ok(RawJsonb::of(&json!(reads.map_err(Error::from)?)))
    }

    /// Returns the verdict (`devart_core::policy::Verdict`) of each definition, in their order.
    ///
    /// `facts` has all facts but `args` and `results`. The two arrays pair each earlier result,
    /// oldest first, with its tool. A null result means that the tool's results are too large.
    ///
    /// Errors: 22023 an invalid definition.
    #[pg_extern(immutable, parallel_safe)]
    fn evaluate_policies(
        definitions: RawJsonb,
        facts: RawJsonb,
        arguments: &str,
        result_tools: Vec<Option<String>>,
        results: Vec<Option<String>>,
    ) -> Result<RawJsonb, ErrorReport> {
        let definitions = json::read("definitions", &definitions, 4 * MAX_READABLE_BYTES)?;
        let plain = json::read("facts", &facts, MAX_READABLE_BYTES + MAX_TASK_BYTES)?;
        let mut facts = Facts::new(match plain {
            Value::Object(members) => members,
            _ => return Err(Error::invalid("facts", "must be an object").into()),
        });
        facts.set_arguments(arguments);
        for (tool, result) in result_tools.iter().zip(&results) {
            check_for_interrupts!();
            facts.add_result(tool.as_deref().unwrap_or_default(), result.as_deref());
        }
        let look = || {
            check_for_interrupts!();
        };
        let mut verdicts = Vec::new();
        for definition in definitions.as_array().into_iter().flatten() {
            let policy = Policy::read(definition).map_err(Error::from)?;
            verdicts.push(policy.judge(&mut facts, &Work::of_a_call(&look)));
        }
        Ok(RawJsonb::of(&json!(verdicts)))
    }

    /// A tool's recorded result as policies read it, as JSON text. Null if they cannot read it.
    #[pg_extern(immutable, parallel_safe)]
    fn result_for_policies(tool: &str, result: &str) -> Option<String> {
        Some(policy::result_value(tool, result).ok()?.to_string())
    }
}
