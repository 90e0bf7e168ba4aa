//! The OpenAPI document. As unit tests of the API, these would compile every route a second time.

use std::process::Command;

use devart_core::status::SQL_ENUMS;

use crate::support::{program, sources};

/// Labels that no caller gives: a wait is no work, and a service has its limit in its own row.
const NEVER_GIVEN: [(&str, &str); 2] = [("step_effect", "wait"), ("budget_scope", "service")];

fn document() -> serde_json::Value {
    let api = program::path("devart-api").expect("the API is built");
    let printed = Command::new(api).arg("openapi").output().expect("it runs");
    serde_json::from_slice(&printed.stdout).expect("it prints JSON")
}

/// The name of a type of the database in the document.
fn schema_of(sql_type: &str) -> String {
    if sql_type == "task_trust" {
        return "Trust".to_owned();
    }
    let words = sql_type.split('_');
    let capitalized = words.map(|word| word[..1].to_uppercase() + &word[1..]);
    capitalized.collect()
}

#[test]
fn statuses_and_kinds_have_the_labels_that_the_database_gives_them() {
    let document = document();
    let schemas = &document["components"]["schemas"];
    let mut compared = Vec::new();
    for (sql_type, labels) in SQL_ENUMS {
        let Some(told) = schemas[schema_of(sql_type)]["enum"].as_array() else {
            continue;
        };
        let is_given = |label: &&str| !NEVER_GIVEN.contains(&(*sql_type, *label));
        let given: Vec<&str> = labels.iter().copied().filter(is_given).collect();
        assert_eq!(*told, given, "{sql_type}");
        compared.push(*sql_type);
    }
    for known in ["task_status", "task_trust", "run_status", "budget_scope"] {
        assert!(compared.contains(&known), "{known}");
    }
}

#[test]
fn the_document_describes_every_endpoint_of_this_version() {
    let document = document();
    for (path, methods) in [
        ("/healthz", "get"),
        ("/readyz", "get"),
        ("/metrics", "get"),
        ("/api/tasks", "get post"),
        ("/api/tasks/{id}", "get put delete"),
        ("/api/tasks/{id}/events", "get"),
        ("/api/tasks/{id}/logs", "get post"),
        ("/api/tasks/{id}/activity", "get"),
        ("/api/tasks/{id}/issue/texts", "get"),
        ("/api/issues", "get"),
        ("/api/issues/totals", "get"),
        ("/api/assignments", "post"),
        ("/api/repositories", "get post delete"),
        ("/api/repositories/at", "get"),
        ("/api/repositories/match", "post"),
        ("/api/workflow-runs/{id}/campaign", "get"),
        ("/api/assignments/problems", "get"),
        ("/api/assignments/{id}", "get"),
        ("/api/assignments/{id}/messages", "post"),
        ("/api/tasks/{id}/stream", "get"),
        ("/api/tasks/{id}/output", "get"),
        ("/api/tasks/{id}/files", "get post"),
        ("/api/tasks/{id}/files/{file_id}", "get"),
        ("/api/tasks/{id}/workspaces", "get"),
        ("/api/tasks/{id}/workspaces/{name}/open", "post"),
        ("/api/tasks/{id}/workspaces/{name}/archives", "post"),
        ("/api/tasks/{id}/workspaces/{name}/changes", "post"),
        ("/api/tasks/{id}/workspace-archives/{file_id}", "get"),
        ("/api/tasks/{id}/lost-state", "post"),
        ("/api/tasks/{id}/access-token", "post"),
        ("/api/tasks/{id}/history", "post"),
        ("/api/tasks/{id}/transcripts", "post"),
        ("/api/tasks/{id}/model-history", "post"),
        ("/api/transcripts", "get"),
        ("/api/tasks/{id}/questions", "post"),
        ("/api/tasks/{id}/questions/{question_id}/answer", "post"),
        ("/api/files", "post"),
        ("/api/streams", "post"),
        ("/api/tasks/{id}/token", "post"),
        ("/api/tasks/{id}/timeline", "get"),
        ("/api/tasks/{id}/children", "get"),
        ("/api/tasks/{id}/messages", "get"),
        ("/api/tasks/{id}/replay", "post"),
        ("/api/tasks/counts", "get"),
        ("/api/tasks/bulk", "post"),
        ("/api/overview", "get"),
        ("/api/health", "get"),
        ("/api/alerts", "get"),
        ("/api/webhooks/deliveries", "get"),
        ("/api/tasks/{id}/cancel", "post"),
        ("/api/tasks/{id}/retry", "post"),
        ("/api/tasks/{id}/trust", "post"),
        ("/api/tasks/{id}/outside", "get"),
        ("/api/tasks/claim", "post"),
        ("/api/tasks/complete", "post"),
        ("/api/tasks/{id}/start", "post"),
        ("/api/tasks/{id}/status", "put"),
        ("/api/tasks/{id}/report-failure", "post"),
        ("/api/tasks/{id}/extend-lease", "post"),
        ("/api/tasks/{id}/release", "post"),
        ("/api/tasks/{id}/decline", "post"),
        ("/api/tasks/{id}/free-slot", "post"),
        ("/api/steps", "post"),
        ("/api/tasks/{id}/recorded-steps", "post"),
        ("/api/tasks/{id}/steps", "get"),
        ("/api/tasks/{id}/steps/{key}/begin", "post"),
        ("/api/tasks/{id}/steps/{key}/complete", "post"),
        ("/api/tasks/{id}/steps/{key}/fail", "post"),
        ("/api/tasks/{id}/steps/{key}/confirm", "post"),
        ("/api/tasks/{id}/wait", "post"),
        ("/api/tasks/{id}/why", "get"),
        ("/api/events", "post"),
        ("/api/agents/register", "post"),
        ("/api/agents", "get"),
        ("/api/agents/{id}", "get"),
        ("/api/agents/activity", "get"),
        ("/api/agents/heartbeat", "put"),
        ("/api/agents/{id}/activation", "put"),
        ("/api/agents/{id}/keys", "post"),
        ("/api/agents/{id}/keys/{key_id}", "delete"),
        ("/api/agents/token", "post"),
        ("/api/agents/{id}/request-sandbox", "post"),
        ("/api/sandboxes", "get"),
        ("/api/sandboxes/{id}", "get delete"),
        ("/api/sandboxes/token", "post"),
        ("/api/sandboxes/{id}/extend", "post"),
        ("/api/sandboxes/{id}/exec", "post"),
        ("/api/sandboxes/{id}/logs", "get"),
        ("/api/sandboxes/{id}/files", "get put"),
        ("/api/service-accounts", "get post"),
        ("/api/service-accounts/{id}", "delete"),
        ("/api/service-accounts/{id}/adopt", "post"),
        ("/api/config", "get put"),
        ("/api/config/schema", "get"),
        ("/api/service-accounts/{id}/keys", "post"),
        ("/api/service-accounts/{id}/keys/{key_id}", "delete"),
        ("/api/services", "get post"),
        ("/api/services/status", "get"),
        ("/api/services/{id}", "get put"),
        ("/api/services/{id}/charges", "post"),
        ("/api/services/{id}/increase-budget", "post"),
        ("/api/services/{id}/defer", "post"),
        ("/api/services/{id}/prices", "get post"),
        ("/api/services/{id}/prices/{price_id}", "put"),
        ("/api/services/{id}/prices/{price_id}/end", "post"),
        ("/api/tasks/dispatch", "post"),
        ("/api/charges/{hold_id}/dispatched", "post"),
        ("/api/charges/{hold_id}/extend", "post"),
        ("/api/charges/{hold_id}/settle", "post"),
        ("/api/charges/{charge_id}/correct", "post"),
        ("/api/charges/{hold_id}/release", "post"),
        ("/api/budgets", "get post"),
        ("/api/budgets/{id}", "put delete"),
        ("/api/erasures", "get post"),
        ("/api/erasures/preview", "post"),
        ("/api/erasures/{id}", "get"),
        ("/api/retention", "get put"),
        ("/api/budgets/defaults", "get put"),
        ("/api/budgets/member-default", "get put"),
        ("/api/rate-limits", "get put"),
        ("/api/services/{id}/sharing", "put"),
        ("/api/analytics/report", "get"),
        ("/api/analytics/report/csv", "get"),
        ("/api/analytics/task-costs", "get"),
        ("/api/analytics/service-usage", "get"),
        ("/api/analytics/waste", "get"),
        ("/api/analytics/forecast", "get"),
        ("/api/analytics/outliers", "get"),
        ("/api/analytics/service-usage/csv", "get"),
        ("/api/charges", "get"),
        ("/api/charges/csv", "get"),
        ("/api/tasks/{id}/costs", "get"),
        ("/api/tasks/{id}/unflag", "post"),
        ("/api/settings", "get"),
        ("/api/settings/{key}", "get put delete"),
        ("/api/marketplace", "get post"),
        ("/api/marketplace/{owner}/{name}", "get"),
        ("/api/marketplace/{owner}/{name}/{version}", "get"),
        ("/api/marketplace/{owner}/{name}/{version}/install", "post"),
        ("/api/marketplace/{owner}/{name}/{version}/yank", "post"),
        ("/api/marketplace/{owner}/{name}/{version}/status", "put"),
        ("/api/marketplace/{owner}/{name}/{version}/card", "get"),
        ("/api/stop", "get post"),
        ("/api/stop/release", "post"),
        ("/api/agents/{id}/pause", "post"),
        ("/api/agents/{id}/resume", "post"),
        ("/api/services/{id}/pause", "post"),
        ("/api/services/{id}/resume", "post"),
        ("/api/workflow-runs/{id}/pause", "post"),
        ("/api/workflow-runs/{id}/resume", "post"),
        ("/api/tasks/{id}/pause", "post"),
        ("/api/tasks/{id}/resume", "post"),
        ("/api/approvals", "get post"),
        ("/api/approvals/{id}/decision", "post"),
        ("/api/approvals/{id}/use", "post"),
        ("/api/approvals/{id}/finish", "post"),
        ("/api/inbox", "get"),
        ("/api/inbox/{id}/snooze", "post"),
        ("/api/tasks/{id}/acknowledge", "post"),
        ("/api/schedules/{id}", "get put delete"),
        ("/api/schedules/preview", "get"),
        ("/api/approval-grants", "get post"),
        ("/api/approval-grants/{id}", "delete"),
        ("/api/approvals/{id}/policies", "get"),
        ("/api/policies", "get"),
        ("/api/policies/{name}", "put delete"),
        ("/api/policies/{name}/reset", "post"),
        ("/api/policy-facts", "get"),
        ("/api/policy-tests", "post"),
        ("/api/policy-tests/{id}/continue", "post"),
        ("/api/policy-totals", "get"),
        ("/api/policy-warnings", "get"),
        ("/api/tool-activity", "get"),
        ("/api/knowledge", "get post"),
        ("/api/knowledge/{id}", "get delete"),
        ("/api/knowledge/search", "post"),
        ("/api/me", "get"),
        ("/api/me/views", "get post"),
        ("/api/me/views/{id}", "delete"),
        ("/api/users", "get post"),
        ("/api/users/keys-to-rotate", "get"),
        ("/api/users/{id}", "get delete"),
        ("/api/users/{id}/role", "get put"),
        ("/api/audit", "get"),
        ("/api/audit/csv", "get"),
        ("/api/ids/{short_id}", "get"),
        ("/api/outbox", "get"),
        ("/api/outbox/replay", "post"),
        ("/api/outbox/purge", "post"),
        ("/api/me/telegram-link", "post delete"),
        ("/api/me/slack-link", "post delete"),
        ("/api/slack", "get"),
        ("/api/slack/channel", "put delete"),
        ("/auth/v1/token", "post"),
        ("/auth/v1/.well-known/jwks.json", "get"),
        ("/auth/v1/user", "get put"),
        ("/auth/v1/logout", "post"),
        ("/auth/v1/recover", "post"),
        ("/auth/v1/verify", "get post"),
        ("/auth/v1/signup", "post"),
        ("/auth/v1/authorize", "get"),
        ("/auth/v1/callback", "get"),
        ("/auth/v1/settings", "get"),
        ("/account", "get"),
        ("/api/webhooks/github", "post"),
        ("/api/webhooks/deliveries/{delivery_id}/redelivery", "post"),
        ("/api/integrations/github/pr-feedback", "post"),
        ("/api/tasks/{id}/pull-request", "get"),
        ("/api/tasks/{id}/checkout", "post"),
        ("/api/tasks/{id}/goal", "post"),
        ("/api/tasks/{id}/proposal", "post"),
        ("/api/tasks/{id}/issue", "get"),
        ("/api/proposals/{id}", "get patch"),
        ("/api/github/rules", "get post"),
        ("/api/github/rules/{id}", "delete"),
    ] {
        for method in methods.split(' ') {
            assert!(
                document["paths"][path][method].is_object(),
                "{method} {path}"
            );
        }
    }
}

#[test]
fn a_body_may_be_left_out_where_all_of_its_members_may() {
    let paths = &document()["paths"];
    for (path, is_required) in [("/api/tasks", true), ("/api/tasks/claim", false)] {
        let body = &paths[path]["post"]["requestBody"];
        assert_eq!(body["required"], is_required, "{path}");
    }
}

/// Of two, the document would have one, for both.
#[test]
fn api_types_have_unique_names() {
    let mut names = std::collections::HashSet::new();
    for file in sources::below("services/api") {
        let text = std::fs::read_to_string(file).expect("text");
        for item in text.split("#[derive(").skip(1) {
            let (derived, rest) = item.split_once(")]").expect("the end of the list");
            if !derived.contains("ToSchema") {
                continue;
            }
            let declared = rest.lines().find_map(|line| {
                let line = line.trim_start_matches("pub ");
                line.strip_prefix("struct ").or(line.strip_prefix("enum "))
            });
            let name = declared
                .and_then(|it| it.split(|letter: char| !letter.is_alphanumeric()).next())
                .expect("a type");
            assert!(names.insert(name.to_owned()), "{name}");
        }
    }
}

#[test]
fn every_referenced_schema_is_defined() {
    let document = document();
    let text = document.to_string();
    for reference in text.split("#/components/schemas/").skip(1) {
        let name = reference.split('"').next().unwrap_or_default();
        assert!(
            document["components"]["schemas"][name].is_object(),
            "{name}"
        );
    }
}
