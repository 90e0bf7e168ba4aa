//! The inbox and votes for a user who is logged in.

use anyhow::{Error, Result, anyhow, ensure};
use devart_common::output;
use serde_json::{Value, json};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;
use uuid::Uuid;

use super::{Decision, Trouble, Waiting, answers, policies, print_inbox, print_outcome};
use crate::ids::GivenId;
use crate::remote::{Refusal, Remote, without_nulls};
use crate::table::{decimal, plain};

pub(super) async fn inbox(remote: &Remote, given: Option<&GivenId>, kinds: &[&str]) -> Result<()> {
    let items = match given {
        Some(given) => items_about(remote, remote.resolve(given, kinds).await?).await?,
        None => {
            // Approvals are read separately, because a thousand failed tasks may come before them.
            let filter = json!({"kind": "approval"});
            let mut items = remote.list("/api/inbox", &filter).await?;
            let others = remote.list("/api/inbox", &json!({"limit": 1000})).await?;
            items.extend(others.into_iter().filter(|it| it["kind"] != "approval"));
            items
        }
    };
    let (mut approvals, mut troubles) = (Vec::new(), Vec::new());
    for item in &items {
        match item["approval"].is_object() {
            true => approvals.push(waiting(item)?),
            false => troubles.push(trouble(item)?),
        }
    }
    if let ([one], Some(_)) = (&mut approvals[..], given) {
        add_task(remote, one).await?;
        if let Some(id) = items[0]["approval"]["detail"]["tool_call_id"].as_str() {
            let call = remote.get(&format!("/api/tool-calls/{id}")).await?;
            one.full_arguments = optional(&call["full_arguments"]);
        }
        if let Some(id) = items[0]["approval"]["detail"]["proposal_id"].as_str() {
            one.proposal = Some(remote.get(&format!("/api/proposals/{id}")).await?);
        }
        if items[0]["approval"]["detail"]["policies"].is_array() {
            one.policies = policies::from_api(remote, one.id).await?;
        }
    }
    print_inbox(&approvals, &troubles, given.is_some());
    Ok(())
}

pub(super) async fn decide(
    remote: &Remote,
    decision: &Decision<'_>,
    person: Option<&str>,
) -> Result<()> {
    if let Some(person) = person {
        let me = remote.get("/api/me").await?;
        ensure!(
            plain(&me["email"]).eq_ignore_ascii_case(person),
            "--as {person} needs the database. Through the API you vote as yourself: omit --as"
        );
    }
    let id = remote.resolve(decision.approval, &["approval"]).await?;
    if answers::needs_confirming(decision)
        && let Some(item) = item(remote, id).await?
        && let Some(question) = replay_question(&item)?
    {
        question.confirm(id, decision.name)?;
    }
    let body = without_nulls(json!({
        "decision": decision.name,
        "comment": decision.comment,
        "delegate_to": decision.delegate_to,
        "amount_usd": decision.amount.map(crate::table::number),
    }));
    let path = format!("/api/approvals/{id}/decision");
    let approval = match remote.post(&path, &body).await {
        Ok(approval) => approval,
        Err(error) => return Err(explain(remote, id, error).await),
    };
    let progress = format!("{} approvals are required", approval["quorum"]);
    let is_own = approval["is_own_request"] == true;
    print_outcome(decision, &plain(&approval["status"]), is_own, &progress);
    Ok(())
}

/// Adds the reason why the user may not vote, which the inbox has but the 403 does not.
async fn explain(remote: &Remote, id: Uuid, error: Error) -> Error {
    let is_forbidden = error
        .downcast_ref::<Refusal>()
        .is_some_and(|it| it.status == 403);
    if is_forbidden
        && let Ok(Some(item)) = item(remote, id).await
        && let Some(objection) = item["objection"].as_str()
    {
        let advice = match item["lacks_approvers"] == true {
            true => {
                ". If you work alone, an admin can turn on self-approval in the console's inbox"
            }
            false => "",
        };
        return anyhow!("permission denied: {objection}{advice}");
    }
    error
}

/// The item with this id, or else the approvals that the task with this id waits for.
async fn items_about(remote: &Remote, id: Uuid) -> Result<Vec<Value>> {
    let mut items = Vec::from_iter(item(remote, id).await?);
    if items.is_empty() {
        for approval in super::of_task::approvals(remote, &id.to_string()).await? {
            items.extend(item(remote, plain(&approval["id"]).parse()?).await?);
        }
    }
    Ok(items)
}

/// One item of the inbox, snoozed or not.
async fn item(remote: &Remote, id: Uuid) -> Result<Option<Value>> {
    let before = Uuid::from_u128(id.as_u128().saturating_sub(1));
    for snoozed in [false, true] {
        let filter = json!({"cursor": before, "snoozed": snoozed, "limit": 1});
        let mut next = remote.first("/api/inbox", &filter).await?;
        if let Some(item) = next.pop().filter(|it| it["id"] == id.to_string()) {
            return Ok(Some(item));
        }
    }
    Ok(None)
}

fn waiting(item: &Value) -> Result<Waiting> {
    let approval = &item["approval"];
    let expires_at = approval["expires_at"].as_str();
    Ok(Waiting {
        id: plain(&approval["id"]).parse()?,
        subject: plain(&approval["subject"]),
        subject_id: plain(&approval["subject_id"]).parse()?,
        is_from_outside: approval["trust"] == "external",
        title: optional(&item["title"]),
        summary: optional(&approval["summary"]),
        call: optional(&item["call"]),
        replay_question: replay_question(item)?,
        action: optional(&approval["action"]).map(String::into_bytes),
        cost_usd: decimal(&approval["cost_usd"]).or(decimal(&approval["detail"]["needed_usd"])),
        detail: pretty(&approval["detail"]),
        preconditions: serde_json::from_value(approval["preconditions"].clone())?,
        votes: serde_json::from_value(item["votes"].clone())?,
        quorum: serde_json::from_value(approval["quorum"].clone())?,
        expires_at: expires_at.and_then(|it| OffsetDateTime::parse(it, &Rfc3339).ok()),
        ..Waiting::default()
    })
}

fn replay_question(item: &Value) -> Result<Option<answers::ReplayQuestion>> {
    Ok(serde_json::from_value(item["replay_question"].clone())?)
}

/// Adds the task that an approval without an action is about.
async fn add_task(remote: &Remote, waiting: &mut Waiting) -> Result<()> {
    if waiting.action.is_some() {
        return Ok(());
    }
    // The subject may be something else, and a search then finds nothing.
    let filter = json!({"q": waiting.subject_id, "limit": 1});
    let tasks = remote.first("/api/tasks", &filter).await?;
    let id = waiting.subject_id.to_string();
    let Some(task) = tasks.iter().find(|it| it["id"] == id) else {
        return Ok(());
    };
    waiting.description = optional(&task["description"]);
    waiting.payload = pretty(&task["payload"]);
    waiting.required_capabilities = serde_json::from_value(task["required_capabilities"].clone())?;
    waiting.estimated_cost_usd = decimal(&task["estimated_cost_usd"]);
    if let Some(id) = task["service_id"].as_str() {
        waiting.service = optional(&remote.get(&format!("/api/services/{id}")).await?["name"]);
    }
    Ok(())
}

fn trouble(item: &Value) -> Result<Trouble> {
    Ok(Trouble {
        id: plain(&item["id"]).parse()?,
        kind: plain(&item["kind"]),
        is_from_outside: item["trust"] == "external",
        title: optional(&item["title"]),
        why: optional(&item["why"]),
    })
}

fn optional(value: &Value) -> Option<String> {
    (!value.is_null()).then(|| plain(value))
}

fn pretty(value: &Value) -> Option<String> {
    (!value.is_null()).then(|| output::json(value))
}
