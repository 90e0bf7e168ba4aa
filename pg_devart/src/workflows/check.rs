//! Validates a workflow before it is stored.

use devart_core::json::MAX_READABLE_BYTES;
use devart_core::workflow::{self, Checked};
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;
use serde_json::json;

use super::variables;
use crate::error::Error;
use crate::json;
use crate::pg::raw_json::RawJsonb;

#[pg_schema]
mod devart_private {
    use super::*;

    /// Validates a workflow definition (devart_core::workflow) and returns its templates in
    /// topological order.
    ///
    /// Errors: 22023 with the path of the first error, such as `templates.review.condition`.
    #[pg_extern(immutable, parallel_safe)]
    fn check_workflow(definition: RawJsonb) -> Result<RawJsonb, ErrorReport> {
        let definition = json::read("definition", &definition, MAX_READABLE_BYTES)?;
        let definition = workflow::read(&definition).map_err(Error::from)?;
        if let Some(schema) = &definition.variables_schema {
            variables::check_schema("variables_schema", schema)?;
            variables::check_defaults("variables_schema", schema)?;
        }
        let Checked { templates, .. } = workflow::check(definition).map_err(Error::from)?;
        Ok(RawJsonb::of(&json!(templates)))
    }
}
