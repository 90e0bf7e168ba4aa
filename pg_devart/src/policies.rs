//! Validates and evaluates policies for `sql/idempotent/policies/`.

use devart_core::json::{MAX_READABLE_BYTES, MAX_TASK_BYTES};
use devart_core::policy::{self, Call, Facts, History, Policy};
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;
use serde_json::{Value, json};

use crate::error::Error;
use crate::json;
use crate::pg::raw_json::RawJsonb;

/// The limit of one definition.
const MAX_DEFINITION_BYTES: usize = 32 * 1024;

fn read_facts(plain: &RawJsonb, arguments: &str) -> Result<Facts, Error> {
    let plain = json::read("facts", plain, MAX_READABLE_BYTES + MAX_TASK_BYTES)?;
    let Value::Object(plain) = plain else {
        return Err(Error::invalid("facts", "must be an object"));
    };
    let mut facts = Facts::new(plain);
    facts.set_arguments(arguments);
    Ok(facts)
}

fn verdict(history: &mut History, definition: &Value, with_values: bool) -> Result<Value, Error> {
    let look = || {
        check_for_interrupts();
    };
    Ok(json!(history.judge(
        &Policy::read(definition)?,
        with_values,
        &look
    )))
}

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

    /// The one of `tools` that a pattern without a match was probably meant for, or null.
    #[pg_extern(immutable, parallel_safe)]
    fn intended_tool(pattern: &str, tools: Vec<String>) -> Option<String> {
        let tools = Vec::from_iter(tools.iter().map(String::as_str));
        policy::spelling::intended(pattern, &tools).map(str::to_owned)
    }

    /// Adds to each policy the members of its `definition`'s `devart_core::policy::Verdict`.
    ///
    /// `facts` has all facts but `args`, `results` and `calls`. The arrays have the fields of each
    /// earlier `devart_core::policy::Call`. Without `reached`, all calls are reached.
    ///
    /// Errors: 22023 an invalid definition.
    #[pg_extern(immutable, parallel_safe)]
    #[allow(clippy::too_many_arguments)]
    fn judge_policies(
        policies: RawJsonb,
        facts: RawJsonb,
        arguments: &str,
        tools: Option<Vec<Option<String>>>,
        outcomes: Option<Vec<Option<String>>>,
        results: Option<Vec<Option<String>>>,
        details: Option<Vec<Option<String>>>,
        reached: Option<Vec<Option<i64>>>,
        with_values: bool,
    ) -> Result<RawJsonb, ErrorReport> {
        let columns = [tools, outcomes, results, details].map(Option::unwrap_or_default);
        let call = |index: usize| {
            let [tool, outcome, result, details] =
                columns.each_ref().map(|it| it.get(index)?.as_deref());
            Call {
                tool: tool.unwrap_or_default(),
                outcome: outcome.unwrap_or_default(),
                result,
                details,
                reached: reached.as_ref().map_or(Some(0), |it| *it.get(index)?),
            }
        };
        let calls: Vec<Call> = (0..columns[0].len()).map(call).collect();
        let mut history = History::new(read_facts(&facts, arguments)?, &calls);
        let mut policies = json::read("policies", &policies, 8 * MAX_READABLE_BYTES)?;
        for entry in policies.as_array_mut().into_iter().flatten() {
            let verdict = verdict(&mut history, &entry["definition"], with_values)?;
            if let (Value::Object(entry), Value::Object(members)) = (entry, verdict) {
                entry.extend(members);
            }
        }
        Ok(RawJsonb::of(&policies))
    }

    /// A tool's recorded result as policies read it, as JSON text. Null if they cannot read it.
    #[pg_extern(immutable, parallel_safe)]
    fn result_for_policies(tool: &str, result: &str) -> Option<String> {
        Some(policy::result_value(tool, result).ok()?.to_string())
    }
}
