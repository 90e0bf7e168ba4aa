//! Deliveries from outside.

use axum::Json;
use axum::body::Body;
use axum::extract::{Extension, Request, State};
use axum::http::{HeaderMap, StatusCode};
use devart_core::signature::Verifier;
use secrecy::{ExposeSecret, SecretString};
use serde_json::Value;
use sqlx::PgPool;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::data;
use crate::error::{ApiError, ApiResult};
use crate::intake::body::{self, Bounds};
use crate::intake::client_address::ClientAddress;
use crate::model::delivery::{DeliveryForm, DeliveryOutcome};
use crate::openapi::Problems;
use crate::state::AppState;

const SIGNATURE: &str = "x-hub-signature-256";
const EVENT: &str = "x-github-event";
const DELIVERY: &str = "x-github-delivery";

const FORM: &str = "application/x-www-form-urlencoded";

/// So much is kept of what cannot be read.
const KEPT_UNREAD: usize = 64 * 1024;

/// GitHub sends no more than 25 MiB.
const BOUNDS: Bounds = Bounds {
    read: 25 * 1024 * 1024,
    ..Bounds::USUAL
};

pub fn router() -> OpenApiRouter<AppState> {
    OpenApiRouter::new().routes(routes!(github))
}

/// Receive a GitHub delivery
///
/// The request must be signed with the webhook secret (HMAC SHA-256 over the raw body) and can use
/// either of GitHub's content types. Opened, reopened and updated pull requests follow their
/// repository's rule (`GET /api/github/rules`), or by default create a CRITICAL "Code Review" task.
/// Duplicate deliveries are ignored. A `/review` comment or a check's "Re-run" requests another
/// review. Other events need a rule. For an ignored delivery, including one that is malformed or
/// larger than 1 MiB, the reason is recorded and returned. GitHub sends at most 25 MiB.
#[utoipa::path(
    post, path = "/api/webhooks/github", tag = "webhooks", security(()),
    params(
        ("X-Hub-Signature-256" = String, Header),
        ("X-GitHub-Event" = String, Header),
        ("X-GitHub-Delivery" = String, Header),
    ),
    request_body(content(
        (Object = "application/json"),
        (DeliveryForm = "application/x-www-form-urlencoded"),
    )),
    responses((status = 202, body = DeliveryOutcome), Problems),
)]
async fn github(
    State(state): State<AppState>,
    Extension(from): Extension<ClientAddress>,
    request: Request,
) -> ApiResult<(StatusCode, Json<DeliveryOutcome>)> {
    let (parts, body) = request.into_parts();
    let Signed { whole, beginning } = signed(&state, from, &parts.headers, body).await?;
    let event = required(&parts.headers, EVENT)?;
    let delivery_id = required(&parts.headers, DELIVERY)?;
    let payload = match whole {
        Some(whole) => Encoding::of(&parts.headers).and_then(|it| it.payload(&whole)),
        None => Err(body::too_large(BOUNDS)),
    };
    let outcome = receive(&state.pools.agents, delivery_id, event, payload, &beginning).await?;
    let (status, task_id) = (&outcome.status, outcome.task_id);
    tracing::info!(
        delivery_id,
        event,
        status,
        ?task_id,
        "GitHub delivery {delivery_id} {status}"
    );
    Ok((StatusCode::ACCEPTED, Json(outcome)))
}

/// A body whose signature was checked.
struct Signed {
    /// None when it is larger than what a task is made of.
    whole: Option<Vec<u8>>,
    /// For people, should nothing come of it.
    beginning: Vec<u8>,
}

/// Reads the body. Before anything is parsed: an unsigned one is not worth a look.
async fn signed(
    state: &AppState,
    from: ClientAddress,
    headers: &HeaderMap,
    body: Body,
) -> ApiResult<Signed> {
    let mut verifier = verifier(&state.github_secrets, headers)?;
    let mut beginning = Vec::new();
    let show = |part: &[u8]| {
        verifier.update(part);
        let room = KEPT_UNREAD - beginning.len();
        beginning.extend_from_slice(&part[..part.len().min(room)]);
    };
    let rooms = &state.limits.deliveries;
    let room = rooms.room_for(from, &body);
    let whole = room.read(from, body, BOUNDS, show).await?;
    if !verifier.verifies() {
        return Err(wrong_signature());
    }
    rooms.remember(from);
    Ok(Signed { whole, beginning })
}

/// Who has signed it shall not send in vain what cannot be understood: it is kept with the reason,
/// for people, and answered with it.
async fn receive(
    pool: &PgPool,
    delivery_id: &str,
    event: &str,
    payload: ApiResult<Value>,
    beginning: &[u8],
) -> ApiResult<DeliveryOutcome> {
    let problem = match payload {
        Ok(payload) => {
            let received = data::webhooks::receive_github(pool, delivery_id, event, &payload, None);
            match received.await.map_err(ApiError::from) {
                // A payload that is nested too deeply, for example.
                Err(error) if is_refusal(&error) => error,
                received => return received,
            }
        }
        Err(problem) => problem,
    };
    // As a text that can be kept: what is no character is made visible.
    let unread = String::from_utf8_lossy(beginning).replace('\0', "\u{2400}");
    let (unread, why) = (Value::String(unread), problem.detail());
    let received = data::webhooks::receive_github(pool, delivery_id, event, &unread, Some(why));
    received.await.map_err(ApiError::from)
}

/// Whether it is about the content of the delivery.
fn is_refusal(error: &ApiError) -> bool {
    [StatusCode::BAD_REQUEST, StatusCode::UNPROCESSABLE_ENTITY].contains(&error.status())
}

/// What checks the signature while the body comes in.
fn verifier(secrets: &[SecretString], headers: &HeaderMap) -> ApiResult<Verifier> {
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

fn wrong_signature() -> ApiError {
    ApiError::unauthenticated(
        "X-Hub-Signature-256 does not match the body; check the webhook secret",
    )
}

/// How a delivery is written down; whoever makes the webhook chooses.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Encoding {
    Json,
    /// JSON as the member `payload` of a form.
    Form,
}

impl Encoding {
    /// # Errors
    /// 415 when it is said to be anything else.
    fn of(headers: &HeaderMap) -> ApiResult<Self> {
        match body::is_declared(headers, FORM) {
            true => Ok(Self::Form),
            false => body::require_json(headers).map(|()| Self::Json),
        }
    }

    /// # Errors
    /// 400 when there is no JSON where it should be.
    fn payload(self, raw: &[u8]) -> ApiResult<Value> {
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

/// Replaces NUL, which Postgres cannot store, with U+FFFD. The sender cannot correct a delivery.
fn without_nul(value: Value) -> Value {
    let replace = |text: String| text.replace('\0', "\u{fffd}");
    match value {
        Value::String(text) => Value::String(replace(text)),
        Value::Array(items) => Value::Array(items.into_iter().map(without_nul).collect()),
        Value::Object(members) => {
            let members = members.into_iter();
            Value::Object(
                members
                    .map(|(key, it)| (replace(key), without_nul(it)))
                    .collect(),
            )
        }
        other => other,
    }
}

fn required<'a>(headers: &'a HeaderMap, name: &str) -> ApiResult<&'a str> {
    header(headers, name)
        .filter(|value| !value.is_empty())
        .ok_or_else(|| ApiError::malformed(format!("{name} is missing")).with_field(name))
}

fn header<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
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
