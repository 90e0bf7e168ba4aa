//! Reading paths and query strings so that a refusal names the field.

use axum::extract::{FromRequestParts, RawPathParams};
use axum::http::request::Parts;
use serde::de::DeserializeOwned;
use uuid::Uuid;

use crate::error::{ApiError, ApiResult};

/// The `{id}` of a path.
pub struct Id(pub Uuid);

/// The `{hold_id}` of a path.
pub struct HoldId(pub Uuid);

/// The `{call_id}` of a path.
pub struct CallId(pub Uuid);

/// The `{file_id}` of a path.
pub struct FileId(pub Uuid);

/// The `{question_id}` of a path.
pub struct QuestionId(pub Uuid);

/// The `{charge_id}` of a path.
pub struct ChargeId(pub Uuid);

/// The `{price_id}` of a path.
pub struct PriceId(pub Uuid);

/// The `{key}` or `{key_id}` of a path.
pub struct Key(pub String);

/// The `{owner}/{name}` of a path: an item of the marketplace.
pub struct ItemName(pub String);

/// The `{name}` of a path.
pub struct Name(pub String);

/// The `{email}` of a path, which is a valid address.
pub struct Email(pub String);

/// A query string.
pub struct UrlQuery<T>(pub T);

impl<S: Send + Sync> FromRequestParts<S> for Id {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> ApiResult<Self> {
        let text = segment(parts, state, |name| name == "id").await?;
        parse_id(&text).map(Self)
    }
}

impl<S: Send + Sync> FromRequestParts<S> for HoldId {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> ApiResult<Self> {
        named_id(parts, state, "hold_id").await.map(Self)
    }
}

impl<S: Send + Sync> FromRequestParts<S> for CallId {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> ApiResult<Self> {
        named_id(parts, state, "call_id").await.map(Self)
    }
}

impl<S: Send + Sync> FromRequestParts<S> for FileId {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> ApiResult<Self> {
        named_id(parts, state, "file_id").await.map(Self)
    }
}

impl<S: Send + Sync> FromRequestParts<S> for QuestionId {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> ApiResult<Self> {
        named_id(parts, state, "question_id").await.map(Self)
    }
}

impl<S: Send + Sync> FromRequestParts<S> for ChargeId {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> ApiResult<Self> {
        named_id(parts, state, "charge_id").await.map(Self)
    }
}

impl<S: Send + Sync> FromRequestParts<S> for PriceId {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> ApiResult<Self> {
        named_id(parts, state, "price_id").await.map(Self)
    }
}

impl<S: Send + Sync> FromRequestParts<S> for Key {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> ApiResult<Self> {
        segment(parts, state, |name| name != "id").await.map(Self)
    }
}

impl<S: Send + Sync> FromRequestParts<S> for Name {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> ApiResult<Self> {
        segment(parts, state, |name| name == "name").await.map(Self)
    }
}

impl<S: Send + Sync> FromRequestParts<S> for Email {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> ApiResult<Self> {
        let text = segment(parts, state, |name| name == "email").await?;
        let message = "email must be an email address, such as ada@example.org";
        let address = devart_kit::mail::address(&text).map(Self);
        address.ok_or_else(|| ApiError::invalid("email", message))
    }
}

impl<S: Send + Sync> FromRequestParts<S> for ItemName {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> ApiResult<Self> {
        let owner = segment(parts, state, |name| name == "owner").await?;
        let name = segment(parts, state, |name| name == "name").await?;
        Ok(Self(format!("{owner}/{name}")))
    }
}

impl<S: Send + Sync, T: DeserializeOwned> FromRequestParts<S> for UrlQuery<T> {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> ApiResult<Self> {
        parse_query(parts.uri.query().unwrap_or_default()).map(Self)
    }
}

async fn named_id<S: Send + Sync>(
    parts: &mut Parts,
    state: &S,
    name: &'static str,
) -> ApiResult<Uuid> {
    let text = segment(parts, state, |other| other == name).await?;
    Uuid::parse_str(&text).map_err(|_| not_a_uuid(name))
}

pub async fn segment<S: Send + Sync>(
    parts: &mut Parts,
    state: &S,
    wanted: impl Fn(&str) -> bool,
) -> ApiResult<String> {
    let params = RawPathParams::from_request_parts(parts, state)
        .await
        .map_err(|_| ApiError::malformed("the path is not valid UTF-8"))?;
    params
        .iter()
        .find(|(name, _)| wanted(name))
        .map(|(_, value)| value.to_owned())
        .ok_or_else(ApiError::internal)
}

fn parse_id(text: &str) -> ApiResult<Uuid> {
    Uuid::parse_str(text).map_err(|_| not_a_uuid("id"))
}

fn not_a_uuid(name: &'static str) -> ApiError {
    let message = format!("{name} must be a UUID; GET /api/ids/{{short_id}} resolves a short id");
    ApiError::malformed(message).with_field(name)
}

/// Reads a query string.
///
/// # Errors
/// 400 naming the parameter that is unknown or invalid.
pub fn parse_query<T: DeserializeOwned>(query: &str) -> ApiResult<T> {
    let pairs = serde_urlencoded::Deserializer::new(url::form_urlencoded::parse(query.as_bytes()));
    serde_path_to_error::deserialize(pairs).map_err(|error| {
        let detail = error.inner().to_string();
        match field_of(&error.path().to_string(), &detail) {
            Some(field) => ApiError::malformed(sentence(&field, &detail)).with_field(field),
            None => ApiError::malformed(detail),
        }
    })
}

/// Words a parse error for the caller, if it is one of the standard library's.
fn sentence(field: &str, detail: &str) -> String {
    match detail {
        "invalid digit found in string" | "cannot parse integer from empty string" => {
            format!("{field} must be a whole number in its allowed range")
        }
        "number too large to fit in target type" => format!("{field} is too large"),
        "number too small to fit in target type" => format!("{field} is too small"),
        "provided string was not `true` or `false`" => format!("{field} must be true or false"),
        _ => format!("{field}: {detail}"),
    }
}

/// Returns the parameter that a parse error refers to. Errors about the whole query have the name
/// only in their message, as in "missing field `grant_type`".
fn field_of(path: &str, detail: &str) -> Option<String> {
    let quoted = detail.split('`').nth(1);
    match (path, quoted) {
        (".", Some(name)) => Some(name.to_owned()),
        (".", None) => None,
        (path, _) => Some(path.to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_id_is_a_uuid() {
        assert!(parse_id("0198c3f0-0000-7000-8000-000000000000").is_ok());
        let document = parse_id("42").expect_err("refused").document();
        assert_eq!(document["field"], "id");
        assert_eq!(document["status"], 400);
    }
}
