//! Adds the members that Supabase Auth's clients read to problem documents.

use axum::body::{Body, to_bytes};
use axum::extract::Request;
use axum::http::{HeaderName, HeaderValue, header};
use axum::middleware::Next;
use axum::response::Response;
use serde_json::Value;

/// With this header clients take the code of an error from `code`.
const API_VERSION: (HeaderName, HeaderValue) = (
    HeaderName::from_static("x-supabase-api-version"),
    HeaderValue::from_static("2024-01-01"),
);

/// The size limit for reading a problem document.
const LONGEST: usize = 64 * 1024;

/// Middleware: adds the protocol version header, and Supabase's members to errors.
pub async fn speak_as_supabase(request: Request, next: Next) -> Response {
    let mut response = next.run(request).await;
    let (name, version) = API_VERSION;
    response.headers_mut().insert(name, version);
    if response.status().as_u16() < 400 {
        return response;
    }
    let (mut parts, body) = response.into_parts();
    let body = to_bytes(body, LONGEST).await.unwrap_or_default();
    let Ok(Value::Object(mut problem)) = serde_json::from_slice(&body) else {
        return Response::from_parts(parts, Body::from(body));
    };
    for (theirs, ours) in [("message", "detail"), ("error_code", "code")] {
        let value = problem.get(ours).cloned().unwrap_or_default();
        problem.insert(theirs.to_owned(), value);
    }
    parts.headers.remove(header::CONTENT_LENGTH);
    Response::from_parts(parts, Body::from(Value::Object(problem).to_string()))
}
