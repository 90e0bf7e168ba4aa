//! `devart inbox`: the items that wait for a user.

use anyhow::Result;
use clap::Args;
use devart_common::output;
use rust_decimal::Decimal;
use serde_json::{Value, json};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;
use uuid::Uuid;

use super::answers::ReplayQuestion;
use super::policies::Policies;
use super::{shortened, shown};
use crate::commands::proposal;
use crate::commands::why::error_summary;
use crate::ids::GivenId;
use crate::remote::Remote;
use crate::table::{Format, decimal, plain, print_json};

/// The arguments of `devart inbox`.
#[derive(Debug, Args)]
pub struct Inbox {
    /// Show one approval in full. A task or an assignment stands for the approval that it waits for
    #[arg(conflicts_with = "json")]
    id: Option<GivenId>,
    #[command(flatten)]
    format: Format,
}

#[derive(Default)]
struct Waiting {
    id: Uuid,
    subject: String,
    subject_id: Uuid,
    is_from_outside: bool,
    title: Option<String>,
    summary: Option<String>,
    /// The tool call that it is about, in one line.
    call: Option<String>,
    /// Read only for the approval that is shown in full.
    policies: Policies,
    /// The arguments of its tool call, if the action omits defaults. Read as `policies` is.
    full_arguments: Option<String>,
    replay_question: Option<ReplayQuestion>,
    /// The change that it would publish. Read as `policies` is.
    proposal: Option<Value>,
    action: Option<Vec<u8>>,
    cost_usd: Option<Decimal>,
    detail: Option<String>,
    description: Option<String>,
    payload: Option<String>,
    required_capabilities: Option<Vec<String>>,
    service: Option<String>,
    estimated_cost_usd: Option<Decimal>,
    preconditions: Vec<String>,
    votes: i32,
    quorum: i32,
    expires_at: Option<OffsetDateTime>,
}

/// An inbox item other than an approval.
struct Trouble {
    id: Uuid,
    kind: String,
    is_from_outside: bool,
    title: Option<String>,
    why: Option<String>,
}

/// Shows the inbox: approvals first, then the other items, oldest first.
pub async fn inbox(it: &Inbox) -> Result<()> {
    let (remote, given) = (&Remote::as_approver().await?, it.id.as_ref());
    if it.format.json {
        let items = remote.list("/api/inbox", &json!({"limit": 1000})).await?;
        print_json(&items.into());
        return Ok(());
    }
    let kinds = &["approval", "task", "run", "service", "agent"];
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
            one.policies = Policies::of(remote, one.id).await?;
        }
    }
    print_inbox(&approvals, &troubles, given.is_some());
    Ok(())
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
pub(super) async fn item(remote: &Remote, id: Uuid) -> Result<Option<Value>> {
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

pub(super) fn replay_question(item: &Value) -> Result<Option<ReplayQuestion>> {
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
        why: item["why"].as_str().map(|it| error_summary(it).to_owned()),
    })
}

fn optional(value: &Value) -> Option<String> {
    (!value.is_null()).then(|| plain(value))
}

fn pretty(value: &Value) -> Option<String> {
    (!value.is_null()).then(|| output::json(value))
}

fn print_inbox(waiting: &[Waiting], troubles: &[Trouble], in_full: bool) {
    match (waiting, in_full) {
        ([], false) if troubles.is_empty() => say!("The inbox is empty."),
        ([], true) if troubles.is_empty() => say!("Nothing in the inbox is about that id."),
        ([one], true) => one.show(),
        (all, _) => all.iter().for_each(Waiting::list),
    }
    troubles.iter().for_each(Trouble::list);
}

impl Trouble {
    /// Prints a two-line summary.
    fn list(&self) {
        let what = match self.kind.as_str() {
            "task" | "run" => "failed permanently",
            "schedule" => "has paused itself",
            "stop" => "is in force",
            "question" => "is open; see `devart task answer`",
            _ => "is waiting for an agent with the required capabilities",
        };
        let kind = if self.kind == "starved" {
            "task"
        } else {
            &self.kind
        };
        say!("{} {kind} {what}{}", self.id, origin(self.is_from_outside));
        let texts = [self.title.as_deref(), self.why.as_deref()];
        let texts: Vec<String> = texts
            .iter()
            .flatten()
            .map(|it| shown(it.as_bytes()))
            .collect();
        say!("    {}", shortened(&texts.join(": ")));
    }
}

impl Waiting {
    /// Prints a summary of two lines, or three for a tool call.
    fn list(&self) {
        let until = self.expires_at.map_or_else(String::new, |at| {
            format!(
                ", until {} {:02}:{:02} UTC",
                at.date(),
                at.hour(),
                at.minute()
            )
        });
        let (votes, quorum) = (self.votes, self.quorum);
        let origin = origin(self.is_from_outside);
        let amount = self
            .cost_usd
            .filter(|usd| self.subject == "budget" && !usd.is_zero());
        let amount = amount.map_or_else(String::new, |usd| format!(" of ${}", usd.normalize()));
        say!(
            "{} {}{amount}, {votes} of {quorum}{until}{origin}",
            self.id,
            self.subject
        );
        if let Some(call) = &self.call {
            say!("    {}", shown(call.as_bytes()));
        }
        say!("    {}", shortened(&self.what()));
    }

    fn what(&self) -> String {
        if let Some(question) = &self.replay_question {
            let title = self.title.as_deref().unwrap_or_default();
            return shown(format!("{title}: {}", question.text).as_bytes());
        }
        let texts = [self.title.as_deref(), self.summary.as_deref()];
        let texts = texts.into_iter().flatten().map(str::as_bytes);
        let all: Vec<String> = texts.chain(self.action.as_deref()).map(shown).collect();
        all.join(": ")
    }

    /// Prints the approval in full, including every byte of its action.
    fn show(&self) {
        self.list();
        say!("    about {}", self.subject_id);
        if let Some(question) = &self.replay_question {
            question.print_evidence();
            // The action of the other kind only repeats the evidence.
            if let Some(call) = self.action.as_ref().filter(|_| question.kind == "repeats") {
                say!("\nThe new call:\n    {}", shown(call));
            }
            self.print_defaults();
            return question.print_answers(self.id);
        }
        if let Some(cost) = &self.cost_usd {
            say!("    it costs {cost} USD");
        }
        for condition in &self.preconditions {
            say!("    only if {}", shown(condition.as_bytes()));
        }
        self.policies.print();
        if let Some(proposal) = &self.proposal {
            say!("");
            proposal::print(proposal);
            say!("\n{}", self.summary.as_deref().unwrap_or_default());
            self.print_decisions();
            return say!("devart revise {} WHAT", self.id);
        }
        for (name, text) in self.texts() {
            say!("\n{name}:\n{}", shown(text.as_bytes()));
        }
        if let Some(action) = &self.action {
            say!("\n{}", shown(action));
        }
        self.print_defaults();
        self.print_decisions();
    }

    fn print_decisions(&self) {
        say!("\ndevart approve {}", self.id);
        say!("devart reject {} WHY", self.id);
    }

    fn print_defaults(&self) {
        if let Some(arguments) = &self.full_arguments {
            say!("\nthe arguments with their defaults:");
            say!("{}", shown(arguments.as_bytes()));
        }
    }

    /// The full texts of the approval, which the list truncates.
    fn texts(&self) -> Vec<(&'static str, String)> {
        let cost = self.estimated_cost_usd.map(|cost| format!("{cost} USD"));
        let capabilities = self.required_capabilities.as_ref();
        let capabilities = capabilities.map(|names| names.join("\n"));
        [
            ("title", self.title.clone()),
            ("summary", self.summary.clone()),
            ("asked", self.detail.clone()),
            ("description", self.description.clone()),
            ("payload", self.payload.clone()),
            ("for agents with", capabilities),
            ("paid from", self.service.clone()),
            ("estimated at", cost),
        ]
        .into_iter()
        .filter_map(|(name, text)| Some((name, text.filter(|text| !text.is_empty())?)))
        .collect()
    }
}

/// The label for an item that has untrusted input.
fn origin(is_from_outside: bool) -> &'static str {
    match is_from_outside {
        true => ", UNTRUSTED INPUT",
        false => "",
    }
}
