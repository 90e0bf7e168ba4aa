//! The embedded issuer's queries. They run as the login role, because a client that presents a
//! password, a link or a code is not authenticated yet.

pub mod accounts;
pub mod devices;
pub mod github;
pub mod links;
pub mod oidc;
pub mod sessions;

use devart_api_base::error::{ApiError, ApiResult};
use serde::de::DeserializeOwned;
use serde_json::Value;

/// Parses a function's result, or converts its refusal to an error. Refusals are returned instead
/// of raised, because an exception would roll back the changes made with them.
fn granted<T: DeserializeOwned>(answer: Value) -> ApiResult<T> {
    if let Some(code) = answer["refused"].as_str() {
        return Err(ApiError::sign_in(code));
    }
    serde_json::from_value(answer).map_err(|error| {
        tracing::error!(%error, "could not parse a database response: {error}");
        ApiError::internal()
    })
}
