//! The signature and the encoding of a GitHub delivery.

use axum::http::{HeaderMap, StatusCode};
use devart_core::signature::Verifier;
use devart_kit::nul::without_nul;
use secrecy::{ExposeSecret, SecretString};
use serde::Deserialize;
use serde_json::Value;
use utoipa::ToSchema;

use super::body;
use crate::error::{ApiError, ApiResult};

/// A form-encoded GitHub delivery.
#[derive(Debug, Deserialize, ToSchema)]
pub struct DeliveryForm {
    /// The event as JSON.
    pub payload: String,
}

const SIGNATURE: &str = "x-hub-signature-256";

const FORM: &str = "application/x-www-form-urlencoded";

/// Returns a verifier that checks the signature while the body is received.
pub fn verifier(secrets: &[SecretString], headers: &HeaderMap) -> ApiResult<Verifier> {
    if secrets.is_empty() {
        let detail = "GITHUB_WEBHOOK_SECRET is not configured, so no delivery can be trusted";
        let status = StatusCode::SERVICE_UNAVAILABLE;
        return Err(ApiError::new(status, "webhook_not_configured", detail));
    }
    let signature = header(headers, SIGNATURE)
        .ok_or_else(|| ApiError::unauthenticated("X-Hub-Signature-256 is missing"))?;
    let secrets = secrets.iter().map(|secret| secret.expose_secret());
    Verifier::new(secrets, signature).ok_or_else(wrong_signature)
}

pub fn wrong_signature() -> ApiError {
    ApiError::unauthenticated(
        "X-Hub-Signature-256 does not match the body; check the webhook secret",
    )
}

/// The encoding of a delivery, which is chosen in the webhook's settings on GitHub.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Encoding {
    Json,
    /// JSON as the member `payload` of a form.
    Form,
}

impl Encoding {
    /// # Errors
    /// 415 for any other Content-Type.
    pub fn of(headers: &HeaderMap) -> ApiResult<Self> {
        match body::is_declared(headers, FORM) {
            true => Ok(Self::Form),
            false => body::require_json(headers).map(|()| Self::Json),
        }
    }

    /// # Errors
    /// 400 when the payload is missing or is not valid JSON.
    pub fn payload(self, raw: &[u8]) -> ApiResult<Value> {
        match self {
            Self::Json => parse(raw),
            Self::Form => {
                let form: DeliveryForm = serde_urlencoded::from_bytes(raw).map_err(|error| {
                    ApiError::malformed(format!("the form is invalid: {error}"))
                })?;
                parse(form.payload.as_bytes())
            }
        }
    }
}

fn parse(json: &[u8]) -> ApiResult<Value> {
    serde_json::from_slice(json)
        .map(without_nul)
        .map_err(|error| ApiError::malformed(format!("the payload is not JSON: {error}")))
}

pub fn header<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    headers.get(name)?.to_str().ok()
}

#[cfg(test)]
mod tests {
    use axum::http::HeaderValue;
    use axum::http::header::CONTENT_TYPE;
    use devart_core::signature;
    use serde_json::json;

    use super::*;

    const BODY: &[u8] = br#"{"action":"opened"}"#;

    fn status_with(secrets: &[&str], signed_with: Option<&str>) -> Option<u16> {
        let secrets: Vec<SecretString> = secrets.iter().copied().map(SecretString::from).collect();
        let mut headers = HeaderMap::new();
        if let Some(secret) = signed_with {
            let signature = signature::sign(secret, BODY);
            headers.insert(
                SIGNATURE,
                HeaderValue::from_str(&signature).expect("a header value"),
            );
        }
        let refused = match verifier(&secrets, &headers) {
            Err(error) => error,
            Ok(mut verifier) => {
                verifier.update(BODY);
                if verifier.verifies() {
                    return None;
                }
                wrong_signature()
            }
        };
        Some(refused.status().as_u16())
    }

    #[test]
    fn without_a_secret_nothing_is_accepted() {
        assert_eq!(status_with(&[], Some("")), Some(503));
    }

    #[test]
    fn a_missing_or_wrong_signature_is_refused() {
        assert_eq!(status_with(&["s"], None), Some(401));
        assert_eq!(status_with(&["s"], Some("other")), Some(401));
    }

    #[test]
    fn both_content_types_of_github_are_read() {
        let payload = |content_type: &'static str, raw: &str| {
            let mut headers = HeaderMap::new();
            headers.insert(CONTENT_TYPE, HeaderValue::from_static(content_type));
            let payload = Encoding::of(&headers).and_then(|it| it.payload(raw.as_bytes()));
            payload.map_err(|error| error.status().as_u16())
        };
        let expected = || Ok(json!({"action": "a b&c"}));
        let plain = r#"{"action": "a b&c"}"#;
        let form = "a=1&payload=%7B%22action%22%3A%22a+b%26c%22%7D";
        assert_eq!(payload("application/json", plain), expected());
        assert_eq!(payload(FORM, form), expected());
        assert_eq!(payload(FORM, plain), Err(400));
        assert_eq!(payload("application/json", form), Err(400));
        assert_eq!(payload("text/plain", plain), Err(415));
    }

    #[test]
    fn both_secrets_are_accepted_during_rotation() {
        assert_eq!(status_with(&["new", "old"], Some("old")), None);
        assert_eq!(status_with(&["new", "old"], Some("new")), None);
    }
}
