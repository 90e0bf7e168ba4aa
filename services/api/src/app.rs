//! The router: endpoints, documents, and what is wrapped around them.

use axum::Router;
use axum::http::StatusCode;
use axum::middleware::{from_fn, from_fn_with_state};
use axum::routing::get;
use tower_http::cors::CorsLayer;
use utoipa::OpenApi;
use utoipa::openapi::OpenApi as Document;
use utoipa_axum::router::OpenApiRouter;
use utoipa_swagger_ui::SwaggerUi;

use crate::error::ApiError;
use crate::http::{address_limit, base_path, observe, security_headers, timeout, token_cors};
use crate::openapi::{ApiDocument, DOCS_PATH, DOCUMENT_PATH, with_optional_bodies};
use crate::state::AppState;
use crate::{console, mcp, routes};

/// Everything this process serves.
pub fn router(state: AppState, cors: Option<CorsLayer>) -> Router {
    let (endpoints, document) = endpoints(state.issuer().is_ok()).split_for_parts();
    let document = with_optional_bodies(document);
    let mcp = mcp::router(endpoints.clone().with_state(state.clone()));
    let router = endpoints
        .merge(mcp)
        .merge(SwaggerUi::new(DOCS_PATH).url(DOCUMENT_PATH, document))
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
    base_path::accept(prefix, router)
}

/// `issues_sessions`: without Supabase Auth.
fn endpoints(issues_sessions: bool) -> OpenApiRouter<AppState> {
    let endpoints = OpenApiRouter::with_openapi(ApiDocument::openapi())
        .merge(routes::health::router())
        .merge(routes::overview::router())
        .merge(routes::tasks::router())
        .merge(routes::boards::router())
        .merge(routes::records::router())
        .merge(routes::claims::router())
        .merge(routes::steps::router())
        .merge(routes::files::router())
        .merge(routes::questions::router())
        .merge(routes::conversations::router())
        .merge(routes::outputs::router())
        .merge(routes::streams::router())
        .merge(routes::task_logs::router())
        .merge(routes::tool_calls::router())
        .merge(routes::tools::router())
        .merge(routes::task_tokens::router())
        .merge(routes::agents::router())
        .merge(routes::sandboxes::router())
        .merge(routes::service_accounts::router())
        .merge(routes::services::router())
        .merge(routes::holds::router())
        .merge(routes::prices::router())
        .merge(routes::budgets::router())
        .merge(routes::rate_limits::router())
        .merge(routes::gateway::router())
        .merge(routes::deployments::router())
        .merge(routes::gateway_keys::router())
        .merge(routes::model_calls::router())
        .merge(routes::marketplace::router())
        .merge(routes::analytics::router())
        .merge(routes::cost_report::router())
        .merge(routes::ledger::router())
        .merge(routes::settings::router())
        .merge(routes::stops::router())
        .merge(routes::workflows::router())
        .merge(routes::runs::router())
        .merge(routes::schedules::router())
        .merge(routes::approvals::router())
        .merge(routes::approval_grants::router())
        .merge(routes::knowledge::router())
        .merge(routes::me::router())
        .merge(routes::saved_views::router())
        .merge(routes::people::router())
        .merge(routes::erasures::router())
        .merge(routes::group_roles::router())
        .merge(routes::configuration::router())
        .merge(routes::projects::router())
        .merge(routes::audit::router())
        .merge(routes::short_ids::router())
        .merge(routes::outbox::router())
        .merge(routes::telegram::router())
        .merge(routes::slack::router())
        .merge(routes::published_keys::router())
        .merge(routes::realtime::router())
        .merge(routes::postgrest::router())
        .merge(routes::webhook_endpoints::router())
        .merge(routes::webhooks::router())
        .merge(routes::github::router())
        .merge(routes::broker::router());
    match issues_sessions {
        true => endpoints.merge(routes::auth::router()),
        false => endpoints.merge(routes::auth::elsewhere()),
    }
}

/// The OpenAPI document, as installations without Supabase Auth serve it.
pub fn document() -> Document {
    with_optional_bodies(endpoints(true).into_openapi())
}

async fn method_not_allowed() -> ApiError {
    let detail = "this path does not support that method; see /api/docs";
    ApiError::new(StatusCode::METHOD_NOT_ALLOWED, "method_not_allowed", detail)
}
