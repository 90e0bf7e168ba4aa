//! Templates of tasks.

use devart_core::argument_error::ArgumentError;
use devart_core::json::MAX_TASK_BYTES;
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;

use crate::error::Error;
use crate::json;
use crate::pg::raw_json::RawJsonb;

/// Replaces each `{{ path }}` in `template` with the value at that path of `variables`. The
/// template, the variables and the output are each limited to 256 KiB.
///
/// Errors: 22023 an unknown variable, an unclosed placeholder, or a size limit exceeded.
#[pg_extern(immutable, parallel_safe)]
fn render_template(template: &str, variables: RawJsonb) -> Result<String, ErrorReport> {
    let variables = json::read("variables", &variables, MAX_TASK_BYTES)?;
    devart_core::template::render(template, &variables)
        .map_err(|error| Error::from(ArgumentError::from(error)).into())
}
