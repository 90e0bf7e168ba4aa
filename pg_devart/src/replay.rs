//! The comparisons of `devart_core::replay`, for `sql/idempotent/replay/`.

use devart_core::replay::contexts::{self, Context};
use devart_core::replay::{arguments, calls, items, messages, misses, repeats, requests};
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;
use serde_json::json;

use crate::error::Error;
use crate::json;
use crate::pg::raw_json::RawJsonb;

/// The limit of what SQL loads for one comparison.
const MAX_RECORD_BYTES: usize = 64 << 20;

/// Reads an argument as the type that a comparison takes.
macro_rules! typed {
    ($argument:ident) => {{
        let name = stringify!($argument);
        serde_json::from_value(json::read(name, &$argument, MAX_RECORD_BYTES)?)
            .map_err(|problem| Error::invalid(name, problem.to_string()))?
    }};
}

#[pg_schema]
mod devart_private {
    use super::*;

    /// Returns a `requests::Difference`.
    #[pg_extern(immutable, parallel_safe)]
    fn change_of_request(
        recorded: &str,
        response: &str,
        request: &str,
        periods: RawJsonb,
    ) -> Result<RawJsonb, ErrorReport> {
        let record = requests::Record {
            request: recorded,
            response,
        };
        let difference = requests::compare(record, request, typed!(periods));
        Ok(RawJsonb::of(&json!(difference)))
    }

    #[pg_extern(immutable, parallel_safe)]
    fn differs_only_in_time(
        recorded: &str,
        request: &str,
        periods: RawJsonb,
    ) -> Result<bool, ErrorReport> {
        let periods = typed!(periods);
        Ok(requests::differs_only_in_time(recorded, request, periods))
    }

    /// Returns a `misses::Cause`.
    #[pg_extern(immutable, parallel_safe)]
    fn cause_of_miss(recorded: &str, request: &str, list: &str) -> RawJsonb {
        RawJsonb::of(&json!(misses::first_difference(recorded, request, list)))
    }

    /// The text of a request's last user message.
    #[pg_extern(immutable, parallel_safe)]
    fn user_message_in(request: &str) -> Option<String> {
        messages::user_message(request)
    }

    /// Whether a request's last user message contains that of an earlier request.
    #[pg_extern(immutable, parallel_safe)]
    fn contains_user_message(request: &str, earlier: &str) -> bool {
        messages::contains_message(request, earlier)
    }

    /// The names of a request's tools.
    #[pg_extern(immutable, parallel_safe)]
    fn tools_offered_in(request: &str) -> Vec<String> {
        requests::tool_names(request)
    }

    /// An excerpt of a text that begins shortly before it first differs from another.
    #[pg_extern(immutable, parallel_safe)]
    fn differing_excerpt(own: &str, other: &str) -> String {
        messages::differing_part(own, Some(other))
    }

    /// The number of fields that two tool calls have in common.
    #[pg_extern(immutable, parallel_safe)]
    fn shared_arguments(one: &str, other: &str) -> i32 {
        i32::try_from(arguments::shared(one, other)).unwrap_or(i32::MAX)
    }

    /// Whether two calls of a tool have a text or number in common within the same argument.
    #[pg_extern(immutable, parallel_safe)]
    fn arguments_share_value(one: &str, other: &str) -> bool {
        arguments::share_value(one, other)
    }

    /// Whether two calls differ in a value that only the request before each of them names.
    #[pg_extern(immutable, parallel_safe)]
    fn are_different_items(one: &str, other: &str, request: &str, other_request: &str) -> bool {
        items::are_different([one, other], [request, other_request])
    }

    /// Whether calls of two tools may be one call before and after a rename.
    #[pg_extern(immutable, parallel_safe)]
    fn arguments_resemble(one: &str, other: &str) -> bool {
        arguments::resemble(one, other)
    }

    /// Whether two tool calls have different values at one of the paths in a JSON array.
    #[pg_extern(immutable, parallel_safe)]
    fn arguments_differ_at(one: &str, other: &str, paths: RawJsonb) -> Result<bool, ErrorReport> {
        let paths: Vec<String> = typed!(paths);
        Ok(arguments::differ_at(one, other, &paths))
    }

    /// Whether a call is the one that a user was shown beside a run, apart from what varies.
    #[pg_extern(immutable, parallel_safe)]
    fn arguments_are_variant(run: &str, shown: &str, call: &str, is_approved: bool) -> bool {
        arguments::is_variant(run, shown, call, is_approved)
    }

    /// Returns an array of `arguments::Changed`.
    #[pg_extern(immutable, parallel_safe)]
    fn differing_arguments(earlier: &str, later: &str) -> RawJsonb {
        RawJsonb::of(&json!(arguments::differing(earlier, later)))
    }

    /// The fields that have different values in two contexts.
    #[pg_extern(immutable, parallel_safe)]
    fn difference_of_contexts(
        recorded: RawJsonb,
        context: RawJsonb,
    ) -> Result<Vec<String>, ErrorReport> {
        let recorded: Context = typed!(recorded);
        let fields = contexts::differing_fields(&recorded, &typed!(context));
        Ok(fields.into_iter().map(str::to_owned).collect())
    }

    /// Returns the `calls::Verdict` for a `calls::Record` and a `calls::Call`.
    #[pg_extern(immutable, parallel_safe)]
    fn compare_tool_calls(recorded: RawJsonb, call: RawJsonb) -> Result<RawJsonb, ErrorReport> {
        let verdict = calls::compare(&typed!(recorded), &typed!(call));
        Ok(RawJsonb::of(&json!(verdict)))
    }

    /// Takes a `repeats::Call` and an array of `repeats::Twin`.
    #[pg_extern(immutable, parallel_safe)]
    fn repeats_a_twin(call: RawJsonb, twins: RawJsonb) -> Result<bool, ErrorReport> {
        let twins: Vec<repeats::Twin> = typed!(twins);
        Ok(repeats::is_repeated(&typed!(call), &twins))
    }

    /// A call's number within its task, given its number within its attempt.
    #[pg_extern(immutable, parallel_safe)]
    fn number_after_skipped(number: i32, skipped: Vec<Option<i32>>) -> i32 {
        calls::number_in_task(number, skipped.into_iter().flatten().collect())
    }
}
