//! The routes that providers do not bill: counting tokens, and creating a conversation. Nothing is
//! held or recorded.

use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use serde_json::json;
use uuid::Uuid;

use crate::endpoint::Endpoint;
use crate::error::GatewayError;
use crate::incoming::Call;
use crate::providers::{self, Provider};
use crate::relay::Whole;
use crate::state::Gateway;
use crate::{conversation, gemini, model_list};

pub async fn serve(gateway: &Gateway, call: Call) -> Result<Response, GatewayError> {
    let whole = match call.request.route {
        Endpoint::Conversations => create_conversation(gateway, &call).await?,
        _ => count_tokens(gateway, &call).await?,
    };
    Ok(whole.into_response())
}

async fn count_tokens(gateway: &Gateway, call: &Call) -> Result<Whole, GatewayError> {
    let request = &call.request;
    let model = model_list::find(gateway, &call.caller, &request.model).await?;
    let provider = gateway.providers.get(&model.provider);
    let provider =
        provider.ok_or_else(|| GatewayError::unknown_provider(&model.name, &model.provider))?;
    count_at(gateway, call, provider, &model.upstream).await
}

/// Sends a request to count tokens to this deployment.
pub async fn count_at(
    gateway: &Gateway,
    call: &Call,
    provider: &Provider,
    upstream: &str,
) -> Result<Whole, GatewayError> {
    let request = &call.request;
    let body = match request.route.is_gemini() {
        true => gemini::body(request, upstream, None),
        false => request.edited(&[("model", json!(upstream))], &[]),
    };
    send(gateway, call, provider, upstream, body).await
}

/// Creates a conversation. The request names no model, so the caller needs access to at least one
/// of the provider's models.
async fn create_conversation(gateway: &Gateway, call: &Call) -> Result<Whole, GatewayError> {
    let models = model_list::all(gateway, &call.caller, None).await?;
    let provider = gateway.providers.for_conversations().ok_or_else(|| {
        let message = "Conversations are created at the provider openai, or at the only provider \
                       of that kind. The gateway has neither. Set OPENAI_API_KEY, or \
                       GATEWAY_PROVIDER_OPENAI_URL, and restart it.";
        let status = StatusCode::SERVICE_UNAVAILABLE;
        GatewayError::new(status, "provider_not_configured", message)
    })?;
    let name = &provider.name;
    if !models.iter().any(|it| it.provider == *name) {
        let message = format!(
            "Conversations are created at the provider {name}, and this key can call none of its \
             models."
        );
        let status = StatusCode::FORBIDDEN;
        return Err(GatewayError::new(status, "model_not_allowed", message));
    }
    let whole = send(gateway, call, provider, "", call.request.text().into()).await?;
    if let Some(id) = conversation::digest(&whole.json()["id"]) {
        use_objects(gateway, call, Some(id)).await?;
    }
    Ok(whole)
}

async fn send(
    gateway: &Gateway,
    call: &Call,
    provider: &Provider,
    upstream: &str,
    body: Vec<u8>,
) -> Result<Whole, GatewayError> {
    if !call.objects.is_empty() {
        use_objects(gateway, call, None).await?;
    }
    let unreachable = |cause: String| GatewayError::unreachable(&provider.name, &cause);
    let route = call.request.route;
    let headers = provider.authorize(route, call.headers.clone()).await;
    let sent = provider.post(call, upstream, headers.map_err(unreachable)?, body);
    let response = sent.await.map_err(providers::cause).map_err(unreachable)?;
    let whole = Whole::read(response, || ()).await;
    let whole = whole.map_err(|(_, cause)| unreachable(cause))?;
    Ok(whole.sanitized(route, provider))
}

async fn use_objects(
    gateway: &Gateway,
    call: &Call,
    created: Option<Uuid>,
) -> Result<(), GatewayError> {
    let allowed = gateway.store.use_objects(call, created).await;
    match allowed.map_err(|error| GatewayError::database(&error))? {
        Some(true) => Ok(()),
        Some(false) => Err(GatewayError::new(
            StatusCode::FORBIDDEN,
            "object_not_allowed",
            "The request refers to a response, conversation, container, file or store of another \
             project or user. To share it, an admin adds its id to the setting \
             shared_provider_objects.",
        )),
        None => Err(call.caller.rejected()),
    }
}
