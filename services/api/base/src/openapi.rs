//! The error responses that endpoints declare in the OpenAPI document.

use std::collections::BTreeMap;

use serde::Serialize;
use utoipa::openapi::{ContentBuilder, Ref, RefOr, Response, ResponseBuilder};
use utoipa::{IntoResponses, ToSchema};

use crate::error::PROBLEM_JSON;

/// A refused or failed request (RFC 9457).
#[derive(Debug, Serialize, ToSchema)]
pub struct Problem {
    #[schema(example = "about:blank")]
    pub r#type: String,
    #[schema(example = "Unprocessable Entity")]
    pub title: String,
    #[schema(example = 422)]
    pub status: u16,
    /// A stable, machine-readable code.
    #[schema(example = "invalid_argument")]
    pub code: String,
    /// A human-readable explanation.
    #[schema(example = "title must be 1 to 500 characters long")]
    pub detail: String,
    /// The request field that caused the error, if there is one.
    #[schema(example = "title")]
    pub field: Option<String>,
}

/// The error responses that any endpoint may return.
pub struct Problems;

impl IntoResponses for Problems {
    fn responses() -> BTreeMap<String, RefOr<Response>> {
        [
            ("400", "Malformed request"),
            ("401", "Not authenticated"),
            ("403", "Not allowed"),
            ("404", "Not found, or not visible to the caller"),
            ("405", "Method not allowed"),
            ("408", "The request took too long"),
            ("409", "Conflict with the current state, lease or version"),
            ("413", "The body is too large"),
            ("414", "The URL is too long"),
            ("415", "The body is not declared as JSON"),
            ("422", "A field has an invalid value"),
            ("429", "Too many requests"),
            ("431", "The headers are too many or too large"),
            ("500", "Internal server error"),
            (
                "503",
                "The database is unavailable, or there are too many connections",
            ),
        ]
        .into_iter()
        .map(|(status, description)| (status.to_owned(), RefOr::T(problem(description))))
        .collect()
    }
}

/// The errors that occur before a handler runs, for endpoints that have no others.
pub struct ProblemsOnTheWay;

impl IntoResponses for ProblemsOnTheWay {
    fn responses() -> BTreeMap<String, RefOr<Response>> {
        let mut problems = Problems::responses();
        problems.retain(|status, _| ["405", "408", "414", "431"].contains(&status.as_str()));
        problems
    }
}

/// The error for work that is stopped or paused.
pub struct Stopped;

impl IntoResponses for Stopped {
    fn responses() -> BTreeMap<String, RefOr<Response>> {
        let refusal = problem("Stopped or paused");
        BTreeMap::from([("402".to_owned(), RefOr::T(refusal))])
    }
}

fn problem(description: &str) -> Response {
    let schema = RefOr::Ref(Ref::from_schema_name(Problem::name()));
    let content = ContentBuilder::new().schema(Some(schema)).build();
    ResponseBuilder::new()
        .description(description)
        .content(PROBLEM_JSON, content)
        .build()
}
