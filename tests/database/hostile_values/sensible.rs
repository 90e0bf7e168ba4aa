//! What a request says while one thing in it is odd: above all, what it names is there.

use std::collections::BTreeMap;

use anyhow::Result;
use serde_json::{Value, json};
use uuid::Uuid;

use super::endpoints::World;
use super::operations::{self, Operation, Place};
use super::requests::Call;
use super::things::{PASSWORD, Things};
use crate::support::github::PAYLOAD;

/// What a path is about, by its beginning and its end; the first one counts.
const ABOUT: &[(&str, &str, &str)] = &[
    ("/api/agents", "", "agent"),
    ("/api/approval-grants", "", "grant"),
    ("/api/approvals/", "/decision", "approval"),
    ("/api/approvals/", "/finish", "used approval"),
    ("/api/approvals", "", "approved action"),
    ("/api/assignments", "/settle", "branch"),
    ("/api/assignments", "", "assignment"),
    ("/api/budgets", "", "budget"),
    ("/api/charges/{charge_id}", "", "charge"),
    ("/api/charges", "", "hold"),
    ("/api/erasures", "", "erasure"),
    ("/api/events", "", "event"),
    ("/api/github/rules", "", "github rule"),
    ("/api/ids", "", "task"),
    ("/api/inbox", "", "approval"),
    ("/api/billing-users", "", "member"),
    ("/api/projects/", "", "member"),
    ("/api/keys", "", "gateway key"),
    ("/api/knowledge", "", "document"),
    ("/api/me/views", "", "person"),
    ("/api/model-calls", "", "model call"),
    ("/api/model-deployments", "", "deployment"),
    ("/api/models", "", "model"),
    ("/api/outbox", "", "buried row"),
    ("/api/users", "/suspension", "leaver"),
    ("/api/users", "", "guest"),
    ("/api/marketplace/", "/card", "agent item"),
    ("/api/marketplace/", "", "item"),
    ("/api/sandboxes/token", "", "sandbox token"),
    ("/api/sandboxes", "", "sandbox"),
    ("/api/schedules", "", "schedule"),
    ("/api/service-accounts", "", "account"),
    ("/api/services", "", "service"),
    ("/api/settings", "", "setting"),
    ("/api/webhook-endpoints", "", "webhook"),
    ("/api/webhook-messages", "", "webhook message"),
    ("/api/tool-callbacks", "", "tool callback"),
    ("/api/tool-calls", "", "tool call"),
    ("/api/rate-limits", "", "rate limit"),
    ("/api/tool-connections/{id}", "", "tool connection"),
    ("/api/tool-rules", "", "tool rule"),
    ("/api/policies", "", "policy"),
    ("/api/policy-tests", "", "policy test"),
    ("/api/tasks/{id}/tool-calls", "", "task with a tool call"),
    ("/api/tasks/{id}/steps", "/confirm", "asked step"),
    ("/api/tasks/{id}/steps", "", "step"),
    ("/api/tasks/{id}/issue", "", "workspace"),
    ("/api/proposals", "", "proposal"),
    ("/api/tasks/{id}/workspace", "", "workspace"),
    ("/api/tasks/{id}/files/", "", "file"),
    ("/api/tasks/", "/answer", "question"),
    ("/api/tasks/", "/stream", "failed task"),
    ("/api/tasks/", "/acknowledge", "failed task"),
    ("/api/tasks/", "/retry", "cancelled task"),
    ("/api/tasks/", "/start", "task"),
    ("/api/tasks/", "/cancel", "task"),
    ("/api/tasks/", "/trust", "task"),
    ("/api/tasks/", "/pause", "task"),
    ("/api/tasks/", "/resume", "task"),
    ("/api/tasks/{id}/", "", "leased task"),
    ("/api/tasks", "", "task"),
    ("/api/workflow-runs", "/campaign", "campaign"),
    ("/api/workflow-runs", "/retry", "ended run"),
    ("/api/workflow-runs", "", "run"),
    ("/api/workflows", "", "workflow"),
    ("/auth/v1", "", "person"),
];

/// What stands under a name wherever the path is not about it: a kind of things and its member.
const ELSEWHERE: &[(&str, &str, &str)] = &[
    ("agent_id", "agent", "id"),
    ("delegate_to", "person", "id"),
    ("device_code", "device", "device_code"),
    ("user_code", "device", "user_code"),
    ("event", "event", "event"),
    ("expires_at", "moment", "expires_at"),
    ("hold_id", "hold", "hold_id"),
    ("key", "event", "key"),
    ("key_id", "gateway key", "id"),
    ("lease_token", "leased task", "lease_token"),
    ("parent_task_id", "leased task", "id"),
    ("scope_id", "task", "id"),
    ("service_id", "service", "id"),
    ("task_id", "leased task", "id"),
    ("workflow", "workflow", "workflow"),
];

/// Names that need not name anything that is there, and why.
const MADE_UP: &[(&str, &str)] = &[
    ("idempotency_key", "whoever calls makes it up"),
    ("concurrency_key", "the caller chooses it"),
    ("replaces", "a task with a parent cannot be a turn"),
    ("last_turn", "a task with a parent cannot be a turn"),
    (
        "delivery_id",
        "GitHub knows whether there is such a delivery",
    ),
];

/// A value that makes sense under this name in this path; null when any of its type does. `number`:
/// which of many.
pub fn value(things: &Things, path: &str, name: &str, number: usize) -> Value {
    let mut about = ABOUT.iter();
    let about = about.find(|(from, to, _)| path.starts_with(*from) && path.ends_with(*to));
    let own = about.map_or(&Value::Null, |(.., kind)| &things.one(kind, number)[name]);
    if !own.is_null() {
        return own.clone();
    }
    let mut elsewhere = ELSEWHERE.iter();
    if let Some((_, kind, member)) = elsewhere.find(|(known, ..)| *known == name) {
        return things.one(kind, number)[member].clone();
    }
    let grants = ["password", "refresh_token", "pkce"];
    let id_of = |kind: &str, number: usize| things.one(kind, number)["id"].clone();
    match name {
        "depends_on" | "task_ids" => json!([id_of("task", number)]),
        "items" if path == "/api/tasks/complete" => {
            let task = things.one("leased task", number);
            json!([{"task_id": task["id"], "lease_token": task["lease_token"], "result": {}}])
        }
        "items" if path == "/api/steps" => {
            let task = things.one("leased task", number);
            json!([{
                "task_id": task["id"], "lease_token": task["lease_token"], "key": "new",
                "effect": "pure", "result": {}, "milliseconds": 1,
            }])
        }
        "writes" => {
            let task = things.one("leased task", number);
            json!([{
                "task_id": task["id"], "lease_token": task["lease_token"], "offset": 0,
                "items": [{"chunk": "a"}],
            }])
        }
        "parent" if path.ends_with("/proposal") => json!("parent"),
        "match" => json!(["*"]),
        "run" if path.ends_with("/goal") => {
            json!({"stage": "goal", "name": "goal", "command": "true", "exit_code": 0, "seconds": 1})
        }
        "except" => json!([]),
        "tree" => json!("a".repeat(40)),
        "environment" => json!("setup: make"),
        "files" if path.ends_with("/proposal") => json!([{"path": "a"}]),
        "files" if path.contains("/tool-calls") => json!({"digest": "d"}),
        "files" => json!([]),
        "eligible_people" => json!([id_of("person", number)]),
        // Another one than that of the path.
        "substitute_service_id" => id_of("service", number + 5),
        "name" if path.ends_with("/revisions") => json!("revised"),
        "name" if path.starts_with("/api/campaigns/") => json!("campaign"),
        "only_if" => json!("true"),
        "name" => json!(format!("named {}", Uuid::now_v7())),
        "templates" => json!([{"key": "a", "title_template": "A"}]),
        "scope" if path == "/api/budgets" => json!("task"),
        "config" => json!({"version": 1}),
        "prune" => json!(false),
        "shared" => json!(true),
        "projects" => json!(["default"]),
        "month" => json!("2027-01"),
        "catalog" => json!([]),
        "upstream" => json!("gpt-4o"),
        "provider" if path.starts_with("/api/models") => json!("openai"),
        "pattern" if path == "/api/tool-rules" => json!("a/*"),
        "body" if path == "/api/policies/{name}" => policy(),
        "policies" => json!({"p": policy()}),
        "since" if path == "/api/policy-tests" => json!("2020-01-01T00:00:00Z"),
        "models" | "tools" => json!(["*/*"]),
        "url" if path.starts_with("/api/webhook-") => json!("http://hook.invalid"),
        "events" if path.starts_with("/api/webhook-") => json!(["task.done"]),
        "server" if path.ends_with("/authorize") => things.one("tool callback", 0)["name"].clone(),
        "user_id" if path.ends_with("/authorize") => id_of("person", 0),
        "tool" => json!("t"),
        "from_call" => json!(1),
        "replay" => json!(true),
        "arguments" | "result" | "extra" if path.contains("/tool-calls") => json!("{}"),
        "unit" => json!("request"),
        "usage" => json!({"request": 1}),
        "amount_usd" | "estimate_usd" | "more_usd" => json!(0.01),
        "grant_type" => json!(grants[number % grants.len()]),
        "password" if path == "/auth/v1/user" => json!("another horse battery"),
        "password" | "current_password" => json!(PASSWORD),
        // Nobody waits for a task.
        "wait_seconds" => json!(0),
        "body" if path.starts_with("/api/webhooks/") => {
            serde_json::from_str(PAYLOAD).expect("GitHub's own example")
        }
        _ => Value::Null,
    }
}

fn policy() -> Value {
    json!({
        "tools": ["refund"], "with": {"dollars": "args.dollars"}, "require": "dollars > 0",
        "total": {"sum": "dollars", "per": "'text'", "max": 5},
        "else": "ask", "message": "Too much.", "quorum": 1,
    })
}

/// Names under which nothing is known, without a reason; and those that have one and need none.
fn undecided(world: &World, operation: &Operation) -> Vec<String> {
    let is_undecided = |name: &&String| {
        let is_there = !world.sensible(&operation.path, name, 0).is_null();
        is_there == MADE_UP.iter().any(|(made_up, _)| *made_up == name.as_str())
    };
    let names = operation.naming.iter().filter(is_undecided);
    let (method, path) = (&operation.method, &operation.path);
    names
        .map(|name| format!("{method} {path}: {name}"))
        .collect()
}

/// What everybody is answered to a request without anything odd.
async fn answers(
    world: &World,
    operation: &Operation,
    number: usize,
) -> Result<BTreeMap<&'static str, u16>> {
    let place = Place::Header("X-Request-Id".to_owned());
    let mut answers = BTreeMap::new();
    for (caller, (name, _)) in world.callers.iter().enumerate() {
        let call = Call {
            operation,
            place: &place,
            caller,
            value: b"sensible",
        };
        answers.insert(*name, world.send(&call, number).await?.status);
    }
    Ok(answers)
}

#[tokio::test]
async fn every_baseline_request_names_an_existing_resource() -> Result<()> {
    let world = World::create().await?;
    let known = |path: &str, name: &str| world.known(path, name);
    let operations = operations::all(&world.api.anonymous, known).await?;
    let undecided: Vec<String> = operations
        .iter()
        .flat_map(|operation| undecided(&world, operation))
        .collect();
    assert!(undecided.is_empty(), "what is there? {undecided:#?}");
    let naming = operations.iter().filter(|it| !it.naming.is_empty());
    let mut lost = Vec::new();
    for (number, operation) in naming.enumerate() {
        let answers = answers(&world, operation, number).await?;
        let is_found = |status: &u16| ![401, 403, 404].contains(status);
        if !answers.values().any(is_found) {
            let (method, path) = (&operation.method, &operation.path);
            lost.push(format!("{method} {path}: {answers:?}"));
        }
    }
    assert!(lost.is_empty(), "{lost:#?}");
    Ok(())
}
