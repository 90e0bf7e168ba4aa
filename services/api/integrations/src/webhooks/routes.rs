//! Incoming webhook deliveries.

use axum::Json;
use axum::body::Body;
use axum::extract::{Extension, Request, State};
use axum::http::{HeaderMap, StatusCode};
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::intake::body::{self, Bounds};
use devart_api_base::intake::client_address::ClientAddress;
use devart_api_base::intake::github_delivery::{
    DeliveryForm, Encoding, header, verifier, wrong_signature,
};
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use devart_kit::db::Pool;
use serde_json::Value;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::DeliveryOutcome;

const EVENT: &str = "x-github-event";
const DELIVERY: &str = "x-github-delivery";

/// How many bytes of an unusable body are stored.
const KEPT_UNREAD: usize = 64 * 1024;

/// GitHub sends no more than 25 MiB.
const BOUNDS: Bounds = Bounds {
    read: 25 * 1024 * 1024,
    ..Bounds::USUAL
};

pub fn router() -> OpenApiRouter<AppState> {
    routes![github]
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
    /// `None` if the body is too large for a task.
    whole: Option<Vec<u8>>,
    /// The first bytes, which are stored for debugging if the body is unusable.
    beginning: Vec<u8>,
}

/// Reads the body and verifies its signature, before anything is parsed.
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

/// Records a signed delivery. An unusable one is not lost: it is stored with the reason, which the
/// response also includes.
async fn receive(
    pool: &Pool,
    delivery_id: &str,
    event: &str,
    payload: ApiResult<Value>,
    beginning: &[u8],
) -> ApiResult<DeliveryOutcome> {
    let problem = match payload {
        Ok(payload) => {
            let received = data::receive_github(pool, delivery_id, event, &payload, None);
            match received.await.map_err(ApiError::from) {
                // A payload that is nested too deeply, for example.
                Err(error) if is_refusal(&error) => error,
                received => return received,
            }
        }
        Err(problem) => problem,
    };
    // Replace invalid UTF-8 and NUL with visible characters, so that Postgres can store the text.
    let unread = String::from_utf8_lossy(beginning).replace('\0', "\u{2400}");
    let (unread, why) = (Value::String(unread), problem.detail());
    let received = data::receive_github(pool, delivery_id, event, &unread, Some(why));
    received.await.map_err(ApiError::from)
}

/// Whether the error was caused by the content of the delivery.
fn is_refusal(error: &ApiError) -> bool {
    [StatusCode::BAD_REQUEST, StatusCode::UNPROCESSABLE_ENTITY].contains(&error.status())
}

fn required<'a>(headers: &'a HeaderMap, name: &str) -> ApiResult<&'a str> {
    header(headers, name)
        .filter(|value| !value.is_empty())
        .ok_or_else(|| ApiError::malformed(format!("{name} is missing")).with_field(name))
}
