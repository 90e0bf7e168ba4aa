//! The parts of the marketplace that need a parser. Its rules are in
//! sql/idempotent/marketplace/marketplace.sql.

use std::sync::LazyLock;

use devart_core::argument_error::ArgumentError;
use devart_core::json::MAX_TASK_BYTES;
use devart_core::marketplace::{self, AGENT_SCHEMA};
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;
use serde_json::Value;

use crate::error::Error;
use crate::pg::raw_json::RawJsonb;
use crate::workflows::variables;
use crate::{json, json_schema};

static SCHEMA: LazyLock<Value> =
    LazyLock::new(|| serde_json::from_str(AGENT_SCHEMA).expect("the published schema is JSON"));

#[pg_schema]
mod devart_private {
    use super::*;

    /// Returns a bytewise sort key for a semantic version, or null if the version is invalid.
    #[pg_extern(immutable, parallel_safe)]
    fn version_precedence(version: &str) -> Option<Vec<u8>> {
        marketplace::precedence(version)
    }

    /// Validates an agent's manifest (devart_core::marketplace).
    ///
    /// Errors: 22023 with the path of the first error, such as `repository.digest`.
    #[pg_extern(immutable, parallel_safe)]
    fn check_agent_manifest(manifest: RawJsonb) -> Result<(), ErrorReport> {
        let manifest = json::read("manifest", &manifest, MAX_TASK_BYTES)?;
        json_schema::validate(&SCHEMA, &manifest).map_err(|it| Error::from(place_of(it)))?;
        marketplace::check_program(&manifest).map_err(Error::from)?;
        if let Some(schema) = manifest.get("configuration_schema") {
            variables::check_schema("configuration_schema", schema)?;
        }
        Ok(())
    }

    /// Validates an agent's configuration and fills in the schema's defaults.
    ///
    /// Errors: 22023 with the path of the invalid member, such as `configuration.model`.
    #[pg_extern(immutable, parallel_safe)]
    fn fill_configuration(
        schema: RawJsonb,
        configuration: RawJsonb,
    ) -> Result<RawJsonb, ErrorReport> {
        Ok(variables::fill("configuration", &schema, &configuration)?)
    }
}

/// Names the error by its path within the manifest, as for workflows: `repository.digest`.
fn place_of(misfit: json_schema::Misfit) -> ArgumentError {
    match misfit.path.strip_prefix('.') {
        Some(place) => ArgumentError::new(place.to_owned(), misfit.problem),
        None => ArgumentError::new("manifest", misfit.problem),
    }
}
