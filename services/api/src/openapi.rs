//! The OpenAPI document: collected from the handlers themselves, so that it cannot drift.

use devart_api_base::openapi::Problem;
use utoipa::openapi::security::{ApiKey, ApiKeyValue, HttpAuthScheme, HttpBuilder, SecurityScheme};
use utoipa::openapi::{Components, Content, OpenApi as Document, RefOr, Required, Schema};
use utoipa::{Modify, OpenApi};

use crate::webhook_events::WebhookEvents;

/// The path of the OpenAPI document.
pub const DOCUMENT_PATH: &str = "/api/openapi.json";
/// The path of Swagger UI.
pub const DOCS_PATH: &str = "/api/docs";

/// The top-level metadata of the OpenAPI document.
#[derive(OpenApi)]
#[openapi(
    info(
        title = "devart",
        description = "A control plane for autonomous agents. Errors are RFC 9457 problem documents with a stable `code`. Changes accept an `Idempotency-Key` header: a repeated request returns the stored response. Lists take `limit` and `cursor`. The header `X-Devart-Project: NAME` selects the project of any authenticated request. Without it, a user works in `default`, or in their first project if they have no role there. A key belongs to one project.",
        license(name = "Apache-2.0", identifier = "Apache-2.0"),
    ),
    modifiers(&WebhookEvents, &SecuritySchemes),
    components(schemas(Problem)),
    security(("bearer" = []), ("agent_key" = []), ("service_key" = [])),
    tags(
        (name = "overview", description = "System overview and alerts"),
        (name = "tasks", description = "Create, inspect and manage tasks"),
        (name = "applications", description = "Output, questions and files for customers"),
        (name = "agent work", description = "Endpoints that agents call while working"),
        (name = "agents", description = "Agents and their keys"),
        (name = "service accounts", description = "Service accounts and their keys"),
        (name = "sandboxes", description = "Isolated environments for untrusted code"),
        (name = "services", description = "Services that cost money"),
        (name = "models", description = "Models and their calls through the gateway"),
        (name = "gateway keys", description = "Keys of users and applications for the gateway"),
        (name = "tools", description = "Tool servers, tool rules and tool calls"),
        (name = "policies", description = "Conditions and totals for tool calls"),
        (name = "analytics", description = "Costs, waste and forecasts"),
        (name = "approvals", description = "Requests that need a user's decision"),
        (name = "workflows", description = "Graphs of task templates, their runs and schedules"),
        (name = "knowledge", description = "Documents and search"),
        (name = "marketplace", description = "Published workflows and agents"),
        (name = "stops", description = "Stop and pause"),
        (name = "settings", description = "Settings that operators may change while devart runs"),
        (name = "projects", description = "Projects, their members, and billing users"),
        (name = "people", description = "Users, roles and the audit log"),
        (name = "erasure", description = "Erasure of data, and retention periods"),
        (name = "sessions", description = "Logging in"),
        (name = "github", description = "Pull request rules, reviews and comments"),
        (name = "webhooks", description = "Outgoing webhooks, and incoming ones from GitHub"),
        (name = "health", description = "Health checks and metrics"),
    ),
)]
pub struct ApiDocument;

/// Marks a request body as optional if all of its members are.
pub fn with_optional_bodies(mut document: Document) -> Document {
    let components = document.components.clone().unwrap_or_default();
    for path in document.paths.paths.values_mut() {
        let changes = [&mut path.put, &mut path.post, &mut path.delete];
        for operation in changes.into_iter().flatten() {
            let Some(RefOr::T(body)) = &mut operation.request_body else {
                continue;
            };
            if body
                .content
                .values()
                .all(|it| may_be_empty(it, &components))
            {
                body.required = Some(Required::False);
            }
        }
    }
    document
}

fn may_be_empty(content: &RefOr<Content>, components: &Components) -> bool {
    let RefOr::T(content) = content else {
        return false;
    };
    let Some(RefOr::Ref(reference)) = &content.schema else {
        return false;
    };
    let name = reference.ref_location.rsplit('/').next();
    let schema = name.and_then(|name| components.schemas.get(name));
    matches!(schema, Some(RefOr::T(Schema::Object(body))) if body.required.is_empty())
}

struct SecuritySchemes;

impl Modify for SecuritySchemes {
    fn modify(&self, document: &mut Document) {
        let components = document.components.get_or_insert_with(Components::new);
        let bearer = HttpBuilder::new()
            .scheme(HttpAuthScheme::Bearer)
            .bearer_format("JWT")
            .build();
        components.add_security_scheme("bearer", SecurityScheme::Http(bearer));
        for (name, header) in [
            ("agent_key", "X-Agent-Key"),
            ("service_key", "X-Service-Key"),
        ] {
            let key = ApiKey::Header(ApiKeyValue::new(header));
            components.add_security_scheme(name, SecurityScheme::ApiKey(key));
        }
    }
}
