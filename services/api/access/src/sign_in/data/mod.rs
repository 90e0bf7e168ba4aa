//! What the embedded issuer asks the database. Called as the login role: who comes with a password,
//! a link or a code is nobody yet.

pub mod accounts;
pub mod devices;
pub mod github;
pub mod links;
pub mod oidc;
pub mod sessions;

use devart_api_base::error::{ApiError, ApiResult};
use serde::de::DeserializeOwned;
use serde_json::Value;

/// Reads an answer: what was asked for, or why not. A refusal is no error of the database, which
/// would take back what was decided with it.
fn granted<T: DeserializeOwned>(answer: Value) -> ApiResult<T> {
    if let Some(code) = answer["refused"].as_str() {
        return Err(ApiError::sign_in(code));
    }
    serde_json::from_value(answer).map_err(|error| {
        tracing::error!(%error, "could not parse a database response: {error}");
        ApiError::internal()
    })
}
