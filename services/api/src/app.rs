//! The router: endpoints, API documentation and middleware.

use axum::Router;
use axum::body::Bytes;
use axum::http::StatusCode;
use axum::http::header::CONTENT_TYPE;
use axum::middleware::{from_fn, from_fn_with_state};
use axum::routing::get;
use devart_api_access::sign_in::providers::IdentityProviders;
use devart_api_base::error::ApiError;
use devart_api_base::state::AppState;
use tower_http::cors::CorsLayer;
use utoipa::OpenApi;
use utoipa::openapi::OpenApi as Document;
use utoipa_axum::router::OpenApiRouter;
use utoipa_swagger_ui::{Config, SwaggerUi};

use crate::console;
use crate::http::{address_limit, base_path, observe, security_headers, timeout, token_cors};
use crate::openapi::{ApiDocument, DOCS_PATH, DOCUMENT_PATH, with_optional_bodies};

/// Everything this process serves.
pub fn router(
    state: AppState,
    providers: Option<IdentityProviders>,
    cors: Option<CorsLayer>,
) -> serde_json::Result<Router> {
    let (endpoints, document) = endpoints(providers).split_for_parts();
    // The document's structures take many times the memory of its text.
    let document = Bytes::from(with_optional_bodies(document).to_json()?);
    let send_document = move || async move { ([(CONTENT_TYPE, "application/json")], document) };
    let mcp = devart_api_mcp::router(endpoints.clone().with_state(state.clone()));
    let router = endpoints
        .merge(mcp)
        .merge(SwaggerUi::new(DOCS_PATH).config(Config::from(DOCUMENT_PATH)))
        .route(DOCUMENT_PATH, get(send_document))
        .method_not_allowed_fallback(method_not_allowed)
        .layer(from_fn_with_state(
            state.clone(),
            crate::http::schema_guard::guard,
        ))
        .layer(from_fn_with_state(state.clone(), timeout::limit_time))
        .layer(from_fn_with_state(
            state.clone(),
            address_limit::limit_addresses,
        ))
        .route(
            console::SETTINGS_PATH,
            get(console::settings).fallback(method_not_allowed),
        )
        .fallback(console::answer);
    let router = match cors {
        Some(cors) => router.layer(cors),
        None => router,
    };
    let prefix = state.console.base_path.clone();
    let router = router
        .layer(from_fn(token_cors::allow))
        .layer(from_fn_with_state(state.clone(), security_headers::add))
        .layer(from_fn(observe::observe))
        .with_state(state);
    Ok(base_path::accept(prefix, router))
}

/// `providers` is `None` with Supabase Auth.
fn endpoints(providers: Option<IdentityProviders>) -> OpenApiRouter<AppState> {
    let endpoints = OpenApiRouter::with_openapi(ApiDocument::openapi())
        .merge(devart_api_tasks::router())
        .merge(devart_api_agents::router())
        .merge(devart_api_money::router())
        .merge(devart_api_gateway::router())
        .merge(devart_api_workflows::router())
        .merge(devart_api_access::router())
        .merge(devart_api_integrations::router())
        .merge(devart_api_admin::router());
    match providers {
        Some(providers) => endpoints.merge(devart_api_access::sign_in::routes::router(providers)),
        None => endpoints.merge(devart_api_access::sign_in::routes::elsewhere()),
    }
}

/// The OpenAPI document, as installations without Supabase Auth serve it.
pub fn document() -> Document {
    with_optional_bodies(endpoints(Some(IdentityProviders::default())).into_openapi())
}

async fn method_not_allowed() -> ApiError {
    let detail = "this path does not support that method; see /api/docs";
    ApiError::new(StatusCode::METHOD_NOT_ALLOWED, "method_not_allowed", detail)
}
