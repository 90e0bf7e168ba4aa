//! The response to a change, in a form that can be stored for an idempotent retry.

use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use serde::Serialize;
use serde_json::Value;

use crate::error::{ApiError, ApiResult, problem};

const JSON: &str = "application/json";

/// The response to a change.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Reply {
    status: StatusCode,
    /// The body as JSON text. It is serialized right away, because few responses are stored.
    body: String,
    secrets: Vec<&'static str>,
}

impl Reply {
    /// 200 with a body.
    ///
    /// # Errors
    /// 500 when the body is not serializable.
    pub fn ok(body: &impl Serialize) -> ApiResult<Self> {
        Self::with_body(StatusCode::OK, body)
    }

    /// 201 with the created row.
    ///
    /// # Errors
    /// 500 when the body is not serializable.
    pub fn created(body: &impl Serialize) -> ApiResult<Self> {
        Self::with_body(StatusCode::CREATED, body)
    }

    /// 202 with the accepted item.
    ///
    /// # Errors
    /// 500 when the body is not serializable.
    pub fn accepted(body: &impl Serialize) -> ApiResult<Self> {
        Self::with_body(StatusCode::ACCEPTED, body)
    }

    /// 204.
    pub fn no_content() -> Self {
        Self {
            status: StatusCode::NO_CONTENT,
            body: Value::Null.to_string(),
            secrets: Vec::new(),
        }
    }

    /// An error response that still commits the transaction.
    pub fn refused(error: &ApiError) -> Self {
        Self {
            status: error.status(),
            body: error.document().to_string(),
            secrets: Vec::new(),
        }
    }

    /// Names a member that is shown this once and never stored.
    #[must_use]
    pub fn showing_once(mut self, member: &'static str) -> Self {
        self.secrets.push(member);
        self
    }

    /// The status to store for a retry.
    pub fn status(&self) -> StatusCode {
        self.status
    }

    /// The body to store for a retry, without its secrets.
    ///
    /// # Errors
    /// 500 when it is not JSON.
    pub fn storable_body(&self) -> ApiResult<Value> {
        let mut body: Value = serde_json::from_str(&self.body).map_err(not_json)?;
        for member in &self.secrets {
            body[*member] = Value::Null;
        }
        Ok(body)
    }

    /// Replays a stored response.
    pub fn replayed(status: StatusCode, body: &Value) -> Response {
        let mut response = Self {
            status,
            body: body.to_string(),
            secrets: Vec::new(),
        }
        .into_response();
        let replayed = HeaderValue::from_static("true");
        response
            .headers_mut()
            .insert("idempotency-replayed", replayed);
        response
    }

    fn with_body(status: StatusCode, body: &impl Serialize) -> ApiResult<Self> {
        let body = serde_json::to_string(body).map_err(not_json)?;
        Ok(Self {
            status,
            body,
            secrets: Vec::new(),
        })
    }
}

impl IntoResponse for Reply {
    fn into_response(self) -> Response {
        if self.status == StatusCode::NO_CONTENT {
            self.status.into_response()
        } else if self.status.is_success() {
            let content_type = [(header::CONTENT_TYPE, JSON)];
            (self.status, content_type, self.body).into_response()
        } else {
            problem(self.status, self.body)
        }
    }
}

fn not_json(error: serde_json::Error) -> ApiError {
    tracing::error!(%error, "could not serialize a response: {error}");
    ApiError::internal()
}

#[cfg(test)]
mod tests {
    use axum::http::header::CONTENT_TYPE;
    use serde_json::json;

    use super::*;
    use crate::error::PROBLEM_JSON;

    #[test]
    fn secret_is_returned_but_not_stored() {
        let reply = Reply::created(&json!({"id": 1, "api_key": "dva_x"})).expect("serializable");
        let reply = reply.showing_once("api_key");
        assert_eq!(reply.storable_body(), Ok(json!({"id": 1, "api_key": null})));
        assert!(reply.body.contains(r#""api_key":"dva_x""#));
    }

    #[test]
    fn replayed_refusal_is_still_a_problem_document() {
        let response = Reply::replayed(
            StatusCode::PAYMENT_REQUIRED,
            &json!({"code": "budget_exceeded"}),
        );
        assert_eq!(response.status(), 402);
        assert_eq!(response.headers()[CONTENT_TYPE], PROBLEM_JSON);
        assert_eq!(response.headers()["idempotency-replayed"], "true");
    }
}
