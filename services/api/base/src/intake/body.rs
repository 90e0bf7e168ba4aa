//! Reading JSON bodies so that a refusal names the field.

use axum::body::Body;
use axum::extract::{FromRequest, Request};
use axum::http::{HeaderMap, StatusCode, header};
use futures::StreamExt;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::error::Category;

use super::body_quota::Place;
use crate::error::{ApiError, ApiResult};
use crate::model::Validate;

const MEBIBYTE: usize = 1024 * 1024;
/// How many bytes beyond the limit are read and discarded before the connection is closed. A client
/// that is still writing when the connection closes never sees the response.
const DISCARDED_BYTES: usize = 4 * MEBIBYTE;

/// How large a body may be.
#[derive(Debug, Clone, Copy)]
pub struct Bounds {
    /// The size limit. A larger body is discarded.
    pub kept: usize,
    /// Reading stops at this size.
    pub read: usize,
}

impl Bounds {
    /// The default. Only tasks, streams and tool calls allow more.
    pub const USUAL: Self = Self::mebibytes(1);
    /// For sign-in requests, which contain only names and passwords.
    pub const SIGN_IN: Self = Self {
        kept: 16 * 1024,
        read: 16 * 1024 + DISCARDED_BYTES,
    };

    pub const fn mebibytes(count: usize) -> Self {
        Self {
            kept: count * MEBIBYTE,
            read: count * MEBIBYTE + DISCARDED_BYTES,
        }
    }
}

/// The body of an endpoint that takes none: nothing, or an empty object.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NoBody {}

impl Validate for NoBody {}

/// A JSON body, parsed and validated.
pub struct JsonBody<T>(pub T);

impl<S, T> FromRequest<S> for JsonBody<T>
where
    S: Send + Sync,
    T: DeserializeOwned + Validate,
{
    type Rejection = ApiError;

    async fn from_request(request: Request, _: &S) -> ApiResult<Self> {
        let (parts, body) = request.into_parts();
        let bytes = read(body, Bounds::USUAL).await?;
        parse(&parts.headers, &bytes).map(Self)
    }
}

/// Reads the whole body.
///
/// # Errors
/// 413 when it is too large, 400 when it is incomplete.
pub async fn read(body: Body, bounds: Bounds) -> ApiResult<Vec<u8>> {
    let read = read_parts(body, bounds, None, |_| ()).await?;
    read.ok_or_else(|| too_large(bounds))
}

/// Reads the whole body, passing each chunk to `show` and reserving memory in `place`, if given.
/// Returns `None` if the body exceeds `bounds.kept`.
///
/// # Errors
/// 413 when it exceeds `bounds.read`, 400 when it is incomplete, or the error of
/// [`Place::grow_to`].
pub async fn read_parts(
    body: Body,
    bounds: Bounds,
    mut place: Option<&mut Place>,
    mut show: impl FnMut(&[u8]),
) -> ApiResult<Option<Vec<u8>>> {
    let mut bytes = Vec::new();
    let mut received = 0;
    let mut parts = body.into_data_stream();
    while let Some(part) = parts.next().await {
        let part = part.map_err(|_| ApiError::malformed("the request body is incomplete"))?;
        received += part.len();
        show(&part);
        if received > bounds.read {
            return Err(too_large(bounds));
        }
        if received > bounds.kept {
            bytes = Vec::new();
            continue;
        }
        if let Some(place) = &mut place {
            place.grow_to(received).await?;
        }
        bytes.extend_from_slice(&part);
    }
    Ok((received <= bounds.kept).then_some(bytes))
}

/// Parses a body that was read. An empty body counts as an empty object, so that bodies whose
/// members are all optional may be left out.
///
/// # Errors
/// 415 when it is not declared as JSON, 400 when it is not JSON, 422 when it has the wrong shape.
pub fn parse<T: DeserializeOwned + Validate>(headers: &HeaderMap, bytes: &[u8]) -> ApiResult<T> {
    let bytes = match bytes {
        b"" => b"{}",
        bytes => {
            require_json(headers)?;
            bytes
        }
    };
    let body: T = deserialize(bytes)?;
    body.validate()?;
    Ok(body)
}

/// # Errors
/// 415 unless the body is declared as JSON.
pub fn require_json(headers: &HeaderMap) -> ApiResult<()> {
    if is_declared(headers, "application/json") {
        return Ok(());
    }
    let detail = "the body must be JSON, with Content-Type: application/json";
    Err(ApiError::new(
        StatusCode::UNSUPPORTED_MEDIA_TYPE,
        "unsupported_media_type",
        detail,
    ))
}

/// Whether the Content-Type header has this media type.
pub fn is_declared(headers: &HeaderMap, media_type: &str) -> bool {
    headers
        .get(header::CONTENT_TYPE)
        .and_then(|value| value.to_str().ok())
        .and_then(|value| value.split(';').next())
        .is_some_and(|declared| declared.trim().eq_ignore_ascii_case(media_type))
}

pub fn deserialize<T: DeserializeOwned>(bytes: &[u8]) -> ApiResult<T> {
    let mut deserializer = serde_json::Deserializer::from_slice(bytes);
    let value = serde_path_to_error::deserialize(&mut deserializer).map_err(|error| {
        let path = error.path().to_string();
        shape_error(&path, error.inner())
    })?;
    deserializer.end().map_err(|error| not_json(&error))?;
    // serde also accepts an array for a struct, with the fields in order.
    match bytes.trim_ascii_start().first() {
        Some(b'[') => Err(ApiError::new(
            StatusCode::UNPROCESSABLE_ENTITY,
            "invalid_argument",
            "the body must be an object",
        )),
        _ => Ok(value),
    }
}

fn shape_error(path: &str, error: &serde_json::Error) -> ApiError {
    if error.classify() != Category::Data {
        return not_json(error);
    }
    let message = error.to_string();
    let detail = without_position(&message);
    match field_of(path, detail) {
        Some(field) => match problem_of(detail) {
            Some(problem) => ApiError::invalid(&field, format!("{field} {problem}")),
            None => ApiError::invalid(&field, format!("{field}: {detail}")),
        },
        None => ApiError::new(
            StatusCode::UNPROCESSABLE_ENTITY,
            "invalid_argument",
            detail.to_owned(),
        ),
    }
}

/// What is wrong with a value that serde refused, in JSON's terms instead of Rust's.
fn problem_of(detail: &str) -> Option<String> {
    let is_wrong_type = detail.starts_with("invalid type: ");
    if !is_wrong_type && !detail.starts_with("invalid value: ") {
        return None;
    }
    let (found, expected) = detail.rsplit_once(", expected ")?;
    let is_signed = matches!(expected, "i16" | "i32" | "i64");
    let is_whole = is_signed || matches!(expected, "u8" | "u16" | "u32" | "u64" | "usize");
    if is_whole && !is_wrong_type {
        // The limits of a type are not those of a field, so they would mislead.
        let problem = match (found.contains("`-"), is_signed) {
            (false, _) => "is too large",
            (true, true) => "is too small",
            (true, false) => "must not be negative",
        };
        return Some(problem.to_owned());
    }
    let expected = match expected {
        _ if is_whole => "a whole number",
        "f32" | "f64" => "a number",
        "a boolean" => "true or false",
        "a sequence" => "an array",
        _ if expected == "a map" || expected.starts_with("struct ") => "an object",
        _ => expected,
    };
    Some(format!("must be {expected}"))
}

fn not_json(error: &serde_json::Error) -> ApiError {
    ApiError::malformed(format!("the body is not JSON: {error}"))
}

/// Returns the field that a parse error refers to. serde reports a missing field at the path of its
/// parent, and names it only in the message.
fn field_of(path: &str, detail: &str) -> Option<String> {
    let missing = detail
        .strip_prefix("missing field `")
        .and_then(|rest| rest.split('`').next());
    match (path, missing) {
        (".", None) => None,
        (".", Some(missing)) => Some(missing.to_owned()),
        (path, Some(missing)) => Some(format!("{path}.{missing}")),
        (path, None) => Some(path.to_owned()),
    }
}

/// Removes serde_json's suffix " at line 1 column 20", which is useful only for malformed JSON.
fn without_position(message: &str) -> &str {
    message
        .rsplit_once(" at line ")
        .map_or(message, |(text, _)| text)
}

/// The 413 error for a body that exceeds `bounds`.
pub fn too_large(bounds: Bounds) -> ApiError {
    let detail = match bounds.kept {
        MEBIBYTE => "the body must be at most 1 MiB".to_owned(),
        kept => format!("the body must be at most {} KiB", kept / 1024),
    };
    ApiError::new(StatusCode::PAYLOAD_TOO_LARGE, "payload_too_large", detail)
}
