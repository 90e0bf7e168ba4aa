//! The HTTP routes.

use std::sync::Arc;

use axum::Router;
use axum::extract::{Path, Request, State};
use axum::http::{HeaderMap, Method, StatusCode, Uri};
use axum::response::Response;
use axum::routing::{get, post};
use tokio::sync::oneshot;

use crate::credential::Credential;
use crate::endpoint::Endpoint;
use crate::error::GatewayError;
use crate::gemini::Target;
use crate::incoming::Call;
use crate::named_input::NamedInput;
use crate::request::{self, ModelRequest};
use crate::state::Gateway;
use crate::{body, masking, model_list, other_models, provider_objects, tags, unmetered};

/// Anthropic's clients append `/v1` to the base URL and OpenAI's do not. With all of these, either
/// form of the base URL works for both. Azure's clients append `/openai`.
const PREFIXES: [&str; 6] = ["/v1", "/v1/v1", "", "/openai", "/openai/v1", "/v1/openai"];

/// Google's clients append `/v1beta`.
const GEMINI_PREFIXES: [&str; 2] = ["/v1beta", "/v1/v1beta"];

/// The client's headers that reach the provider, besides Anthropic's.
const PASSED_ON: [&str; 2] = ["openai-beta", "x-openai-internal-codex-responses-lite"];

pub fn router(gateway: Arc<Gateway>) -> Router {
    let mut router = Router::new();
    for prefix in PREFIXES {
        for route in Endpoint::FIXED {
            let handler = async move |State(gateway), model: Option<Path<String>>, request| {
                let served = serve(gateway, route, model.map(|it| it.0), false, request).await;
                served.unwrap_or_else(|error| error.respond(route))
            };
            router = router.route(&format!("{prefix}{}", route.path()), post(handler));
            if prefix.ends_with("/openai") {
                let path = format!("{prefix}/deployments/{{model}}{}", route.path());
                router = router.route(&path, post(handler));
            }
        }
    }
    for prefix in PREFIXES.into_iter().chain(GEMINI_PREFIXES) {
        router = router.route(&format!("{prefix}/models"), get(model_list::list));
        let of_model = get(model_list::get).post(serve_gemini);
        router = router.route(&format!("{prefix}/models/{{*name}}"), of_model);
    }
    router
        .method_not_allowed_fallback(no_such_route)
        .fallback(no_such_route)
        .with_state(gateway)
}

async fn serve_gemini(
    State(gateway): State<Arc<Gateway>>,
    Path(name): Path<String>,
    request: Request,
) -> Response {
    let Some(target) = Target::parse(&name) else {
        let (head, _) = request.into_parts();
        return no_such_route(head.method, head.uri, head.headers).await;
    };
    let route = target.route;
    if let Err(error) = target.check_query(request.uri().query()) {
        return error.respond(route);
    }
    let served = serve(gateway, route, Some(target.model), target.streamed, request).await;
    served.unwrap_or_else(|error| error.respond(route))
}

async fn serve(
    gateway: Arc<Gateway>,
    route: Endpoint,
    model_in_path: Option<String>,
    is_stream_in_path: bool,
    request: Request,
) -> Result<Response, GatewayError> {
    let (head, body) = request.into_parts();
    let caller = Credential::of_request(&head.uri, &head.headers)?;
    let authenticate = model_list::all(&gateway, &caller, Some(""));
    let request = body::read_decoded(&head.headers, body, authenticate)
        .await
        .map(|body| match &model_in_path {
            Some(model) => request::with_model(body, model),
            None => body,
        })
        .and_then(|body| ModelRequest::parse(route, body))
        .and_then(|request| match &caller.masked {
            Some(secrets) => masking::mask(request, secrets),
            None => Ok(request),
        })
        .and_then(|mut request| {
            request.streamed |= is_stream_in_path;
            crate::provider_fetch::check(&caller, &request)?;
            Ok((
                tags::of(&head.headers)?,
                other_models::named_in(&request)?,
                request,
            ))
        });
    if let Err(error) = &request
        && route.is_metered()
    {
        gateway
            .store
            .record_refusal(&caller, route, None, error)
            .await;
    }
    let (tags, other_models, request) = request?;
    // OpenAI's and Anthropic's libraries send this.
    let retries = head.headers.get("x-stainless-retry-count");
    let found = Vec::from_iter(request.walk());
    let objects = provider_objects::in_request(&request, &found);
    let uploads = provider_objects::uploads_in_request(&request, &found);
    let call = Call {
        caller,
        other_models,
        named_input: NamedInput::of(&request, !objects.is_empty()),
        objects: [objects, uploads.clone()].concat(),
        uploads,
        billed_tools: crate::billed_tools::units(&request, &found),
        is_codex: head
            .headers
            .get("originator")
            .is_some_and(|it| it.as_bytes().to_ascii_lowercase().starts_with(b"codex")),
        request: Arc::new(request),
        tags,
        is_retry: retries.is_some_and(|count| count != "0"),
        test_of: None,
        // Azure's `api-version` does not apply to the provider's URL, and Gemini's has the key.
        query: head
            .uri
            .query()
            .filter(|_| !head.uri.path().contains("/openai/") && !route.is_gemini())
            .map(str::to_owned),
        headers: passed_on(&head.headers),
    };
    if !route.is_metered() {
        return unmetered::serve(&gateway, call).await;
    }
    let (client, response) = oneshot::channel();
    gateway.tasks.spawn(call.run(Arc::clone(&gateway), client));
    response.await.map_err(|_| {
        let message = "Internal error. See the gateway's log.";
        GatewayError::new(StatusCode::INTERNAL_SERVER_ERROR, "internal_error", message)
    })
}

/// The client's headers that reach the provider.
fn passed_on(headers: &HeaderMap) -> HeaderMap {
    let is_passed = |name: &str| name.starts_with("anthropic-") || PASSED_ON.contains(&name);
    let passed = headers.iter().filter(|(name, _)| is_passed(name.as_str()));
    passed
        .map(|(name, value)| (name.clone(), value.clone()))
        .collect()
}

async fn no_such_route(method: Method, uri: Uri, headers: HeaderMap) -> Response {
    let paths = Endpoint::FIXED.map(|route| format!("/v1{}", route.path()));
    let message = format!(
        "The gateway does not serve {method} {}. It serves POST {}, and GET /v1/models. \
         Under /v1beta/models/NAME it serves :generateContent, :streamGenerateContent, \
         :countTokens, :embedContent and :batchEmbedContents.",
        uri.path(),
        paths.join(", ")
    );
    let format = model_list::format_of(&uri, &headers);
    GatewayError::new(StatusCode::NOT_FOUND, "unknown_route", message).respond(format)
}

/// The response for a client that exceeds the connection limit.
pub fn too_many_connections() -> Response {
    let status = StatusCode::SERVICE_UNAVAILABLE;
    let message = "Too many connections. Retry, add a gateway, or raise GATEWAY_MAX_CONNECTIONS.";
    GatewayError::transient(status, "too_many_connections", message).respond(Endpoint::Chat)
}
