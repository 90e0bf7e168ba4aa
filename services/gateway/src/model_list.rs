//! The models that a caller may use, in the format of its API.

use std::sync::Arc;

use axum::Json;
use axum::extract::{Path, State};
use axum::http::{HeaderMap, Uri};
use axum::response::{IntoResponse, Response};
use serde_json::{Value, json};
use time::format_description::well_known::Rfc3339;

use crate::credential::Credential;
use crate::endpoint::Endpoint;
use crate::error::GatewayError;
use crate::providers::Provider;
use crate::state::Gateway;
use crate::store::Model;
use crate::{gemini, request};

/// All of the caller's models, or the one that serves `name`.
pub async fn all(
    gateway: &Gateway,
    caller: &Credential,
    name: Option<&str>,
) -> Result<Vec<Model>, GatewayError> {
    let models = gateway.store.models(caller, name).await;
    let models = models.map_err(|error| GatewayError::database(&error))?;
    models.ok_or_else(|| caller.rejected())
}

pub async fn find(
    gateway: &Gateway,
    caller: &Credential,
    name: &str,
) -> Result<Model, GatewayError> {
    let model = match request::is_model_name(name) {
        true => all(gateway, caller, Some(name)).await?.pop(),
        false => None,
    };
    model.ok_or_else(|| GatewayError::unknown_model(name, &[]))
}

pub async fn get(
    State(gateway): State<Arc<Gateway>>,
    Path(name): Path<String>,
    uri: Uri,
    headers: HeaderMap,
) -> Response {
    let format = format_of(&uri, &headers);
    let found = async { find(&gateway, &Credential::of_request(&uri, &headers)?, &name).await };
    match found.await {
        Ok(model) if format.is_gemini() => Json(gemini_entry(&gateway, &model)).into_response(),
        Ok(model) => Json(entry(&model)).into_response(),
        Err(error) => error.respond(format),
    }
}

pub async fn list(State(gateway): State<Arc<Gateway>>, uri: Uri, headers: HeaderMap) -> Response {
    let format = format_of(&uri, &headers);
    let listed = async { all(&gateway, &Credential::of_request(&uri, &headers)?, None).await };
    let models = match listed.await {
        Ok(models) => models,
        Err(error) => return error.respond(format),
    };
    if format.is_gemini() {
        let models: Value = models.iter().map(|it| gemini_entry(&gateway, it)).collect();
        return Json(json!({"models": models})).into_response();
    }
    let [first, last] = [models.first(), models.last()].map(|it| it.map(|model| &model.name));
    let data: Value = models.iter().map(entry).collect();
    let list = json!({
        "object": "list", "data": data, "has_more": false, "first_id": first, "last_id": last,
    });
    Json(list).into_response()
}

/// A list entry with the members of both OpenAI's and Anthropic's formats.
fn entry(model: &Model) -> Value {
    json!({
        "id": model.name, "object": "model", "created": model.created_at.unix_timestamp(),
        "owned_by": model.provider, "type": "model", "display_name": model.name,
        "created_at": model.created_at.format(&Rfc3339).ok(),
    })
}

/// Pickers show only the models with the method that they need, so patterns and Anthropic's models
/// get none.
fn gemini_entry(gateway: &Gateway, model: &Model) -> Value {
    let provider = gateway.providers.get(&model.provider);
    let methods = match model.name.contains('*') || provider.is_some_and(Provider::is_anthropic) {
        true => Vec::new(),
        false => gemini::methods(&model.upstream).to_vec(),
    };
    json!({
        "name": format!("models/{}", model.name), "displayName": model.name,
        "supportedGenerationMethods": methods,
    })
}

/// Infers the client's API from the request, for paths that several APIs share. Returns an endpoint
/// of that API.
pub fn format_of(uri: &Uri, headers: &HeaderMap) -> Endpoint {
    if headers.contains_key("x-goog-api-key") || uri.path().contains("/v1beta/") {
        Endpoint::GenerateContent
    } else if headers.contains_key("anthropic-version") {
        Endpoint::Messages
    } else {
        Endpoint::Chat
    }
}
