//! The HTTP routes.

use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::extract::{Path, Request, State};
use axum::http::{HeaderMap, Method, StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use http_body_util::BodyExt;
use serde_json::{Value, json};
use time::format_description::well_known::Rfc3339;
use tokio::sync::oneshot;

use crate::credential::Credential;
use crate::endpoint::Endpoint;
use crate::error::GatewayError;
use crate::incoming::Call;
use crate::relay::Whole;
use crate::request::{self, ModelRequest};
use crate::state::Gateway;
use crate::store::Model;
use crate::{other_models, provider_objects, providers, tags};

pub const LARGEST_BODY: usize = 32 * 1024 * 1024;

/// A larger body is read this far and discarded: most clients read no response until they have sent
/// everything, and would see a broken connection instead of the error.
const MOST_DISCARDED: usize = 8 * LARGEST_BODY;

pub const BODY_TIMEOUT: Duration = Duration::from_secs(120);

/// Anthropic's clients append `/v1` to the base URL and OpenAI's do not. With all of these, either
/// form of the base URL works for both. Azure's clients append `/openai`.
const PREFIXES: [&str; 6] = ["/v1", "/v1/v1", "", "/openai", "/openai/v1", "/v1/openai"];

/// The client's headers that reach the provider, besides Anthropic's.
const PASSED_ON: [&str; 2] = ["openai-beta", "x-openai-internal-codex-responses-lite"];

pub fn router(gateway: Arc<Gateway>) -> Router {
    let mut router = Router::new();
    for prefix in PREFIXES {
        for route in Endpoint::ALL {
            let handler = async move |State(gateway), model: Option<Path<String>>, request| {
                let served = serve(gateway, route, model.map(|it| it.0), request).await;
                served.unwrap_or_else(|error| error.respond(route))
            };
            router = router.route(&format!("{prefix}{}", route.path()), post(handler));
            if prefix.ends_with("/openai") {
                let path = format!("{prefix}/deployments/{{model}}{}", route.path());
                router = router.route(&path, post(handler));
            }
        }
        router = router.route(&format!("{prefix}/models"), get(list_models));
        router = router.route(&format!("{prefix}/models/{{*name}}"), get(get_model));
    }
    router
        .method_not_allowed_fallback(no_such_route)
        .fallback(no_such_route)
        .with_state(gateway)
}

async fn serve(
    gateway: Arc<Gateway>,
    route: Endpoint,
    model_in_path: Option<String>,
    request: Request,
) -> Result<Response, GatewayError> {
    let (head, body) = request.into_parts();
    let caller = Credential::of(&head.headers)?;
    let body = tokio::time::timeout(BODY_TIMEOUT, read_body(body)).await;
    let timed_out = |_| {
        Err(GatewayError::invalid_request(
            "Timed out reading the request body.",
        ))
    };
    let request = body
        .unwrap_or_else(timed_out)
        .map(|body| match &model_in_path {
            Some(model) => request::with_model(body, model),
            None => body,
        })
        .and_then(|body| ModelRequest::parse(route, body))
        .and_then(|request| {
            Ok((
                tags::of(&head.headers)?,
                other_models::named_in(&request)?,
                request,
            ))
        });
    if let Err(error) = &request
        && route != Endpoint::CountTokens
    {
        gateway
            .store
            .record_refusal(&caller, route, None, error)
            .await;
    }
    let (tags, other_models, request) = request?;
    // OpenAI's and Anthropic's libraries send this.
    let retries = head.headers.get("x-stainless-retry-count");
    let call = Call {
        caller,
        other_models,
        objects: provider_objects::in_request(&request),
        is_codex: head
            .headers
            .get("originator")
            .is_some_and(|it| it.as_bytes().to_ascii_lowercase().starts_with(b"codex")),
        request: Arc::new(request),
        tags,
        is_retry: retries.is_some_and(|count| count != "0"),
        test_of: None,
        // Azure's `api-version` does not apply to the provider's URL.
        query: head
            .uri
            .query()
            .filter(|_| !head.uri.path().contains("/openai/"))
            .map(str::to_owned),
        headers: passed_on(&head.headers),
    };
    if route == Endpoint::CountTokens {
        return count_tokens(&gateway, call).await;
    }
    let (client, response) = oneshot::channel();
    gateway.tasks.spawn(call.run(Arc::clone(&gateway), client));
    response.await.map_err(|_| {
        let message = "Internal error. See the gateway's log.";
        GatewayError::new(StatusCode::INTERNAL_SERVER_ERROR, "internal_error", message)
    })
}

pub async fn read_body(mut body: Body) -> Result<Vec<u8>, GatewayError> {
    let too_large = || {
        let message = "The request is larger than 32 MiB.";
        GatewayError::new(StatusCode::PAYLOAD_TOO_LARGE, "request_too_large", message)
    };
    if axum::body::HttpBody::size_hint(&body).lower() > MOST_DISCARDED as u64 {
        return Err(too_large());
    }
    let expected = axum::body::HttpBody::size_hint(&body).lower().min(1 << 20);
    let (mut bytes, mut length) = (Vec::with_capacity(expected as usize), 0);
    while length <= MOST_DISCARDED
        && let Some(frame) = body.frame().await
    {
        let frame =
            frame.map_err(|_| GatewayError::invalid_request("The request body is incomplete."))?;
        let data = frame.into_data().unwrap_or_default();
        length += data.len();
        match length <= LARGEST_BODY {
            true => bytes.extend_from_slice(&data),
            false => bytes = Vec::new(),
        }
    }
    (length <= LARGEST_BODY)
        .then_some(bytes)
        .ok_or_else(too_large)
}

/// The client's headers that reach the provider.
fn passed_on(headers: &HeaderMap) -> HeaderMap {
    let is_passed = |name: &str| name.starts_with("anthropic-") || PASSED_ON.contains(&name);
    let passed = headers.iter().filter(|(name, _)| is_passed(name.as_str()));
    passed
        .map(|(name, value)| (name.clone(), value.clone()))
        .collect()
}

async fn models(
    gateway: &Gateway,
    caller: &Credential,
    name: Option<&str>,
) -> Result<Vec<Model>, GatewayError> {
    let models = gateway.store.models(caller, name).await;
    let models = models.map_err(|error| GatewayError::database(&error))?;
    models.ok_or_else(|| caller.rejected())
}

/// Free, so nothing is held or recorded.
async fn count_tokens(gateway: &Gateway, call: Call) -> Result<Response, GatewayError> {
    let request = &call.request;
    let model = models(gateway, &call.caller, Some(&request.model))
        .await?
        .pop();
    let model = model.ok_or_else(|| GatewayError::unknown_model(&request.model, &[]))?;
    let provider = gateway.providers.get(&model.provider);
    let provider =
        provider.ok_or_else(|| GatewayError::unknown_provider(&model.name, &model.provider))?;
    let unreachable = |cause: String| GatewayError::unreachable(&provider.name, &cause);
    let body = request.edited(&[("model", json!(model.upstream))], &[]);
    let headers = provider.authorize(request.route, call.headers).await;
    let headers = headers.map_err(unreachable)?;
    let sent = provider.post(request.route, call.query.as_deref(), headers, body);
    let upstream = sent.await.map_err(providers::cause).map_err(unreachable)?;
    let whole = Whole::read(upstream, || ()).await;
    let whole = whole.map_err(|(_, cause)| unreachable(cause))?;
    Ok(whole.sanitized(request.route, provider).into_response())
}

/// With the members of both OpenAI's and Anthropic's.
fn entry(model: &Model) -> Value {
    json!({
        "id": model.name, "object": "model", "created": model.created_at.unix_timestamp(),
        "owned_by": model.provider, "type": "model", "display_name": model.name,
        "created_at": model.created_at.format(&Rfc3339).ok(),
    })
}

async fn get_model(
    State(gateway): State<Arc<Gateway>>,
    Path(name): Path<String>,
    headers: HeaderMap,
) -> Response {
    let unknown = || GatewayError::unknown_model(&name, &[]);
    let found = async {
        let caller = Credential::of(&headers)?;
        match request::is_model_name(&name) {
            true => models(&gateway, &caller, Some(&name))
                .await?
                .pop()
                .ok_or_else(unknown),
            false => Err(unknown()),
        }
    };
    match found.await {
        Ok(model) => Json(entry(&model)).into_response(),
        Err(error) => error.respond(format_of(&headers)),
    }
}

async fn list_models(State(gateway): State<Arc<Gateway>>, headers: HeaderMap) -> Response {
    let listed = async { models(&gateway, &Credential::of(&headers)?, None).await };
    let models = match listed.await {
        Ok(models) => models,
        Err(error) => return error.respond(format_of(&headers)),
    };
    let [first, last] = [models.first(), models.last()].map(|it| it.map(|model| &model.name));
    let data: Value = models.iter().map(entry).collect();
    let list = json!({
        "object": "list", "data": data, "has_more": false, "first_id": first, "last_id": last,
    });
    Json(list).into_response()
}

async fn no_such_route(method: Method, uri: Uri, headers: HeaderMap) -> Response {
    let paths = Endpoint::ALL.map(|route| format!("/v1{}", route.path()));
    let message = format!(
        "The gateway does not serve {method} {}. It serves POST {}, and GET /v1/models.",
        uri.path(),
        paths.join(", ")
    );
    GatewayError::new(StatusCode::NOT_FOUND, "unknown_route", message).respond(format_of(&headers))
}

/// For a client that finds no free connection.
pub fn too_many_connections() -> Response {
    let (status, message) = (StatusCode::SERVICE_UNAVAILABLE, "Too many connections.");
    GatewayError::transient(status, "too_many_connections", message).respond(Endpoint::Chat)
}

/// A route whose error format the client reads, where the path does not tell.
fn format_of(headers: &HeaderMap) -> Endpoint {
    match headers.contains_key("anthropic-version") {
        true => Endpoint::Messages,
        false => Endpoint::Chat,
    }
}
