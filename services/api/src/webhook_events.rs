//! The `webhooks` section of the OpenAPI document. The database builds the events
//! (sql/idempotent/webhooks), and tests/webhooks validates them against these schemas.

use utoipa::openapi::path::{
    HttpMethod, OperationBuilder, ParameterBuilder, ParameterIn, PathItem, Paths,
};
use utoipa::openapi::request_body::RequestBodyBuilder;
use utoipa::openapi::schema::{ObjectBuilder, Type};
use utoipa::openapi::{ContentBuilder, OpenApi, RefOr, Required, Response, Schema};
use utoipa::{Modify, PartialSchema};

/// A member of `data`: its name and schema.
type Member = (&'static str, fn() -> RefOr<Schema>);

const TEXT: fn() -> RefOr<Schema> = <String as PartialSchema>::schema;
const TEXT_OR_NULL: fn() -> RefOr<Schema> = <Option<String> as PartialSchema>::schema;
const NUMBER: fn() -> RefOr<Schema> = <f64 as PartialSchema>::schema;
const NUMBER_OR_NULL: fn() -> RefOr<Schema> = <Option<f64> as PartialSchema>::schema;
const BOOLEAN: fn() -> RefOr<Schema> = <bool as PartialSchema>::schema;
const TEXTS: fn() -> RefOr<Schema> = <Vec<String> as PartialSchema>::schema;

const COMMON: &[Member] = &[("message", TEXT), ("project", TEXT), ("url", TEXT)];

/// The event types, with their descriptions and the members specific to them.
const EVENTS: &[(&[&str], &str, &[Member])] = &[
    (
        &["task.done", "task.failed", "task.cancelled", "task.skipped"],
        "A task reached a final status",
        &[
            ("task_id", TEXT),
            ("title", TEXT),
            ("status", TEXT),
            ("attempt", NUMBER),
            ("agent", TEXT_OR_NULL),
            ("error", TEXT_OR_NULL),
            ("run_id", TEXT_OR_NULL),
            ("parent_task_id", TEXT_OR_NULL),
            ("trust", TEXT),
            ("is_fork", BOOLEAN),
        ],
    ),
    (
        &["run.completed", "run.failed", "run.cancelled"],
        "A workflow run ended",
        &[
            ("run_id", TEXT),
            ("workflow", TEXT),
            ("status", TEXT),
            ("reason", TEXT_OR_NULL),
            ("is_fork", BOOLEAN),
        ],
    ),
    (
        &[
            "approval.requested",
            "approval.approved",
            "approval.rejected",
            "approval.expired",
        ],
        "An approval was requested, was decided or expired",
        &[
            ("approval_id", TEXT),
            ("subject", TEXT),
            ("status", TEXT),
            ("task_id", TEXT_OR_NULL),
            ("title", TEXT_OR_NULL),
            ("summary", TEXT_OR_NULL),
            ("amount_usd", NUMBER_OR_NULL),
            ("expires_at", TEXT_OR_NULL),
            ("decision", TEXT_OR_NULL),
            ("note", TEXT_OR_NULL),
            ("decided_by", TEXTS),
        ],
    ),
    (
        &["budget.threshold"],
        "Spending crossed a threshold of a budget, or a service ran out of budget",
        &[
            ("scope", TEXT),
            ("scope_id", TEXT_OR_NULL),
            ("threshold_percent", NUMBER_OR_NULL),
            ("spent_usd", NUMBER),
            ("budget_usd", NUMBER),
        ],
    ),
    (
        &["tool.denied"],
        "A policy denied a tool call",
        &[
            ("tool_call_id", TEXT),
            ("tool", TEXT),
            ("policies", TEXTS),
            ("task_id", TEXT_OR_NULL),
            ("title", TEXT_OR_NULL),
            ("agent", TEXT_OR_NULL),
        ],
    ),
    (
        &["alert.*"],
        "An alert was raised. The type ends in its kind, and the data includes its payload",
        &[("kind", TEXT)],
    ),
    (&["webhook.test"], "An admin sent a test", &[]),
];

const HEADERS: [(&str, &str); 3] = [
    ("webhook-id", "The same for each delivery of a message"),
    (
        "webhook-timestamp",
        "The time of this delivery, in Unix seconds",
    ),
    (
        "webhook-signature",
        "Signatures, as Standard Webhooks defines them",
    ),
];

/// Adds the events to a document.
pub struct WebhookEvents;

impl Modify for WebhookEvents {
    fn modify(&self, document: &mut OpenApi) {
        let mut webhooks = Paths::new();
        for &(types, summary, members) in EVENTS {
            for &name in types {
                webhooks
                    .paths
                    .insert(name.to_owned(), request(summary, members));
            }
        }
        document.webhooks = Some(webhooks);
    }
}

fn request(summary: &str, members: &[Member]) -> PathItem {
    let event = object(&[("type", TEXT), ("timestamp", TEXT)])
        .property("data", object(&[COMMON, members].concat()))
        .required("data");
    let content = ContentBuilder::new().schema(Some(event)).build();
    let body = RequestBodyBuilder::new()
        .content("application/json", content)
        .required(Some(Required::True));
    let mut operation = OperationBuilder::new()
        .summary(Some(summary))
        .request_body(Some(body.build()))
        .response("2XX", Response::new("Delivered"))
        .response("410", Response::new("Disables the endpoint"))
        .response("default", Response::new("Retried for three days"));
    for (name, description) in HEADERS {
        let header = ParameterBuilder::new()
            .name(name)
            .parameter_in(ParameterIn::Header)
            .required(Required::True)
            .description(Some(description))
            .schema(Some(TEXT()));
        operation = operation.parameter(header.build());
    }
    let mut operation = operation.build();
    // The API's credentials do not apply.
    operation.security = Some(Vec::new());
    PathItem::new(HttpMethod::Post, operation)
}

fn object(members: &[Member]) -> ObjectBuilder {
    let empty = ObjectBuilder::new().schema_type(Type::Object);
    members.iter().fold(empty, |object, &(name, schema)| {
        object.property(name, schema()).required(name)
    })
}
