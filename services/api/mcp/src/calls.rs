//! The API requests that each tool makes. Only parsed ids become part of a path, so an argument
//! cannot select another route.

use serde_json::{Value, json};
use uuid::Uuid;

use crate::caller::{Audience, McpCaller};
use crate::loopback::{Arguments, Loopback, Outcome};
use crate::size;

/// How long `create_sandbox` waits for the sandbox to start.
const SANDBOX_START_SECONDS: u32 = 25;

/// Runs a tool of the catalog, with a smaller page if the result is too large for clients.
pub async fn call(
    api: &Loopback,
    caller: &McpCaller,
    tool: &str,
    mut arguments: Arguments,
) -> Outcome {
    let mut lowered: Option<usize> = None;
    loop {
        let mut result = request(api, caller, tool, arguments.clone()).await?;
        if let Some(limit) = lowered {
            let note = format!("The limit was lowered to {limit}. Read the next page for more.");
            result["note"] = json!(note);
        }
        lowered = size::smaller_limit(&result);
        // Only tools that read have a limit.
        match (lowered, arguments.get_mut("limit")) {
            (Some(smaller), Some(limit)) if Some(smaller as u64) < limit.as_u64() => {
                *limit = json!(smaller)
            }
            _ => return Ok(size::fit(tool, result)),
        }
    }
}

async fn request(
    api: &Loopback,
    caller: &McpCaller,
    tool: &str,
    mut arguments: Arguments,
) -> Outcome {
    let path = match tool {
        "search_knowledge" => return api.post("/api/knowledge/search", arguments).await,
        "create_task" | "create_child_task" => return api.post("/api/tasks", arguments).await,
        "cancel_task" => {
            let id = take_id(api, &mut arguments, "task").await?;
            return api
                .post(&format!("/api/tasks/{id}/cancel"), arguments)
                .await;
        }
        "run_in_sandbox" => {
            let id = take_id(api, &mut arguments, "sandbox").await?;
            return api
                .post(&format!("/api/sandboxes/{id}/exec"), arguments)
                .await;
        }
        "list_tasks" => {
            let page = api.get("/api/tasks", arguments).await?;
            let shown = [
                "id",
                "title",
                "status",
                "priority",
                "parent_task_id",
                "created_at",
            ];
            return Ok(with_only(page, &shown));
        }
        "list_workflows" => {
            let page = api.get("/api/workflows", arguments).await?;
            let shown = [
                "name",
                "version",
                "description",
                "is_active",
                "variables_schema",
            ];
            return Ok(with_only(page, &shown));
        }
        "get_budget" => return get_budget(api, caller).await,
        "run_workflow" => return run_workflow(api, arguments).await,
        "request_approval" => return request_approval(api, arguments).await,
        "finish_approval" => {
            let id = take_id(api, &mut arguments, "approval").await?;
            api.post(&format!("/api/approvals/{id}/finish"), arguments)
                .await?;
            return Ok(json!({"approval_id": id, "finished": true}));
        }
        "create_sandbox" => return create_sandbox(api, caller, arguments).await,
        "get_task" => {
            let path = task_path(api, &mut arguments, "").await?;
            let task = api.get(&path, Arguments::new()).await?;
            return size::part_of(task, &arguments);
        }
        "explain_task" => task_path(api, &mut arguments, "/why").await?,
        "get_task_logs" => task_path(api, &mut arguments, "/logs").await?,
        "get_task_costs" => task_path(api, &mut arguments, "/costs").await?,
        "get_costs" => "/api/analytics/service-usage".to_owned(),
        "get_run" => format!(
            "/api/workflow-runs/{}",
            take_id(api, &mut arguments, "run").await?
        ),
        _ => return Err(format!("There is no tool {tool:?}.")),
    };
    api.get(&path, arguments).await
}

async fn task_path(api: &Loopback, arguments: &mut Arguments, rest: &str) -> Outcome<String> {
    let id = take_id(api, arguments, "task").await?;
    Ok(format!("/api/tasks/{id}{rest}"))
}

/// Removes the argument `<kind>_id`: a UUID, or the short id that users see in the console.
async fn take_id(api: &Loopback, arguments: &mut Arguments, kind: &str) -> Outcome<Uuid> {
    let given = arguments.remove(&format!("{kind}_id")).unwrap_or_default();
    let text = given.as_str().unwrap_or_default().trim();
    if text.len() != 8 || !text.bytes().all(|byte| byte.is_ascii_hexdigit()) {
        let id = text.parse();
        return id.map_err(|_| format!("{kind}_id must be the UUID of a {kind}, not {given}."));
    }
    let found = api
        .get(&format!("/api/ids/{text}"), Arguments::new())
        .await?;
    match Vec::from_iter(items(&found).filter(|item| item["kind"] == kind))[..] {
        [only] => id_of(only),
        [] => Err(format!("No {kind} has the short id {text}.")),
        _ => Err(format!(
            "The short id {text} is ambiguous. Use the full UUID."
        )),
    }
}

async fn get_budget(api: &Loopback, caller: &McpCaller) -> Outcome {
    let all = || arguments([("limit", json!(200))]);
    let budgets = match caller.audience {
        Audience::Agent => api.get("/api/me/budgets", Arguments::new()).await?,
        Audience::Reader | Audience::Writer => api.get("/api/budgets", all()).await?,
    };
    let services = api.get("/api/services/status", all()).await?;
    let shown = [
        "id",
        "name",
        "status",
        "budget_usd",
        "spent_usd",
        "held_usd",
        "remaining_usd",
        "window_end",
    ];
    let truncated = budgets["next_cursor"].is_string() || services["next_cursor"].is_string();
    let services = with_only(services, &shown);
    Ok(json!({"budgets": budgets["items"], "services": services["items"], "truncated": truncated}))
}

async fn run_workflow(api: &Loopback, mut given: Arguments) -> Outcome {
    let name = given.remove("name").unwrap_or_default();
    let versions = api
        .get("/api/workflows", arguments([("name", name.clone())]))
        .await?;
    let active = items(&versions).find(|version| version["is_active"] == true);
    let active = active.ok_or_else(|| {
        format!("No active workflow is named {name}. list_workflows shows the names.")
    })?;
    api.post(&format!("/api/workflows/{}/trigger", id_of(active)?), given)
        .await
}

/// Requests an approval, and consumes it as soon as it is granted, because the model acts next and
/// an approval is valid only once.
async fn request_approval(api: &Loopback, given: Arguments) -> Outcome {
    let approval = api.post("/api/approvals", given).await?;
    let id = id_of(&approval)?;
    let (may_proceed, next) = match approval["status"].as_str() {
        Some("PENDING") => (
            false,
            "This attempt has ended and the task waits for a user. Stop now. The task starts again \
             after the decision.",
        ),
        Some("APPROVED") if approval["consumed_at"].is_null() => {
            let digest = arguments([("digest", approval["digest"].clone())]);
            api.post(&format!("/api/approvals/{id}/use"), digest)
                .await?;
            (
                true,
                "Perform exactly this action, once. If it succeeds, call finish_approval.",
            )
        }
        Some("APPROVED") => (
            false,
            "This approval was already used. Do not repeat the action without a new approval \
             under another key.",
        ),
        _ => (false, "Do not perform this action. The note may say why."),
    };
    Ok(json!({
        "approval_id": id, "status": approval["status"], "note": approval["note"],
        "may_proceed": may_proceed, "next": next,
    }))
}

async fn create_sandbox(api: &Loopback, caller: &McpCaller, given: Arguments) -> Outcome {
    let path = format!("/api/agents/{}/request-sandbox", caller.id);
    let id = id_of(&api.post(&path, given).await?)?;
    let wait = arguments([("wait_seconds", json!(SANDBOX_START_SECONDS))]);
    api.get(&format!("/api/sandboxes/{id}"), wait).await
}

fn arguments<const N: usize>(pairs: [(&str, Value); N]) -> Arguments {
    Arguments::from_iter(pairs.map(|(name, value)| (name.to_owned(), value)))
}

fn items(page: &Value) -> impl Iterator<Item = &Value> {
    page["items"].as_array().into_iter().flatten()
}

fn id_of(item: &Value) -> Outcome<Uuid> {
    let id = item["id"].as_str().and_then(|id| id.parse().ok());
    id.ok_or_else(|| format!("The response has no id: {item}"))
}

/// Shortens the items of a list, which would otherwise fill a model's context.
fn with_only(mut page: Value, members: &[&str]) -> Value {
    let items = page.get_mut("items").and_then(Value::as_array_mut);
    for item in items.into_iter().flatten().filter_map(Value::as_object_mut) {
        item.retain(|name, _| members.contains(&name.as_str()));
    }
    page
}
