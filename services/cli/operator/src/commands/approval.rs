//! `devart approve`, `reject`, `revise` and `delegate`: decide the requests that wait for a user.

pub mod answers;
mod inbox;
mod of_task;
mod policies;

use anyhow::{Context, Error, Result, anyhow};
use clap::Args;
use devart_kit::invisible::is_invisible;
use rust_decimal::Decimal;
use serde_json::json;
use uuid::Uuid;

pub use self::inbox::{Inbox, inbox};
use crate::ids::GivenId;
use crate::names;
use crate::remote::{Refusal, Remote, without_nulls};
use crate::table::{number, plain};

/// The user who votes.
#[derive(Debug, Args)]
pub struct Voter {
    /// Vote as this user; omit it when you are logged in
    #[arg(long = "as", value_name = "EMAIL", value_parser = names::email)]
    person: Option<String>,
}

/// The request to approve.
#[derive(Debug, Args)]
pub struct Approve {
    /// Approval ID or its last 8 characters
    #[arg(required_unless_present = "task", conflicts_with = "task")]
    id: Option<GivenId>,
    /// Decide the one pending approval of this task
    #[arg(long, value_name = "ID")]
    task: Option<GivenId>,
    /// For a budget request: approve this many dollars instead
    #[arg(long, value_name = "USD")]
    amount: Option<Decimal>,
    /// Comment stored with the vote
    #[arg(long, value_parser = comment)]
    comment: Option<String>,
    #[command(flatten)]
    voter: Voter,
}

/// The request to reject or send back for changes.
#[derive(Debug, Args)]
pub struct Refuse {
    // With --task, clap puts the reason here. Its `allow_missing_positional` would avoid that, but
    // misreads `ID --as EMAIL WHY` and `ID -- WHY`.
    /// Approval ID or its last 8 characters
    #[arg(required_unless_present = "task")]
    id: Option<String>,
    /// Reason shown to the requester
    #[arg(value_parser = comment, required_unless_present = "task")]
    why: Option<String>,
    /// Decide the one pending approval of this task
    #[arg(long, value_name = "ID")]
    task: Option<GivenId>,
    #[command(flatten)]
    voter: Voter,
}

/// The current and the new approver.
#[derive(Debug, Args)]
pub struct Delegate {
    id: GivenId,
    /// The new approver
    #[arg(value_parser = names::email)]
    to: String,
    /// The current approver; omit it when you are logged in
    #[arg(long = "as", value_name = "EMAIL", value_parser = names::email)]
    person: Option<String>,
}

struct Decision<'a> {
    approval: &'a GivenId,
    /// The decision's name in `devart.decide_approval`.
    name: &'a str,
    comment: Option<&'a str>,
    delegate_to: Option<Uuid>,
    amount: Option<Decimal>,
}

/// The two forms of a command that takes an approval or `--task`, and then `rest`.
pub fn usage(command: &str, rest: &str) -> String {
    let start = format!("devart {command} [OPTIONS]");
    format!("{start} <ID>{rest}\n       {start} --task <ID>{rest}")
}

fn comment(text: &str) -> Result<String, String> {
    names::line(text, 2000)
}

/// Votes to approve.
pub async fn approve(it: &Approve) -> Result<()> {
    let approval = match &it.task {
        Some(task) => of_task::pending(task).await?,
        None => it.id.clone().context("give an approval id or --task")?,
    };
    let decision = Decision {
        approval: &approval,
        name: "approve",
        comment: it.comment.as_deref(),
        amount: it.amount,
        delegate_to: None,
    };
    decide(&decision, it.voter.person.as_deref()).await
}

/// Votes to reject.
pub async fn reject(it: &Refuse) -> Result<()> {
    refuse(it, "reject").await
}

/// Requests changes, with a comment that describes them.
pub async fn revise(it: &Refuse) -> Result<()> {
    refuse(it, "revise").await
}

/// Votes as the current user. `name` is `approve`, `reject` or `revise`.
pub async fn vote(id: Uuid, name: &str, comment: Option<&str>) -> Result<()> {
    let decision = Decision {
        approval: &id.to_string().parse().map_err(|it| anyhow!("{it}"))?,
        name,
        comment,
        amount: None,
        delegate_to: None,
    };
    decide(&decision, None).await
}

/// Exits with 2, as clap does for the arguments that it checks itself.
fn usage_error(message: String) -> ! {
    clap::Error::raw(clap::error::ErrorKind::InvalidValue, message + "\n").exit()
}

async fn refuse(it: &Refuse, name: &'static str) -> Result<()> {
    let (approval, why) = match (&it.task, &it.id, &it.why) {
        (None, Some(id), Some(why)) => {
            let parsed = id.parse::<GivenId>().unwrap_or_else(|cause| {
                usage_error(format!("invalid approval id {id:?}: {cause}"))
            });
            (parsed, why.clone())
        }
        (Some(task), Some(why), None) => {
            let why = comment(why)
                .unwrap_or_else(|cause| usage_error(format!("invalid reason: {cause}")));
            (of_task::pending(task).await?, why)
        }
        (Some(_), Some(_), Some(_)) => {
            usage_error("with --task, give only the reason, in quotes, and no approval id".into())
        }
        _ => usage_error(format!(
            "the reason is missing. Run `devart {name} --task ID WHY`"
        )),
    };
    let decision = Decision {
        approval: &approval,
        name,
        comment: Some(&why),
        amount: None,
        delegate_to: None,
    };
    decide(&decision, it.voter.person.as_deref()).await
}

/// Delegates a user's vote to another user.
pub async fn delegate(it: &Delegate) -> Result<()> {
    let to = Remote::as_approver().await?.user(&it.to).await?;
    let decision = Decision {
        approval: &it.id,
        name: "delegate",
        comment: None,
        delegate_to: Some(to),
        amount: None,
    };
    decide(&decision, it.person.as_deref()).await
}

async fn decide(decision: &Decision<'_>, person: Option<&str>) -> Result<()> {
    let remote = &Remote::to_vote(person).await?;
    remote.announce();
    let id = remote.resolve(decision.approval, &["approval"]).await?;
    if answers::needs_confirming(decision)
        && let Some(item) = inbox::item(remote, id).await?
        && let Some(question) = inbox::replay_question(&item)?
    {
        question.confirm(id, decision.name)?;
    }
    let body = without_nulls(json!({
        "decision": decision.name,
        "comment": decision.comment,
        "delegate_to": decision.delegate_to,
        "amount_usd": decision.amount.map(number),
    }));
    let path = format!("/api/approvals/{id}/decision");
    let approval = match remote.post(&path, &body).await {
        Ok(approval) => approval,
        Err(error) => return Err(explain(remote, id, error).await),
    };
    let is_own = approval["is_own_request"] == true;
    match (decision.name, plain(&approval["status"]).as_str()) {
        ("delegate", _) => say!("Delegated."),
        ("revise", _) => say!("Sent back."),
        ("stop", _) => say!("The task is cancelled."),
        ("same_work_everywhere", "REJECTED") => say!("Answered for all tasks with this change."),
        ("same_work" | "other_work" | "use_earlier", "APPROVED" | "REJECTED") => say!("Answered."),
        (_, "APPROVED") if is_own => say!("Approved, as their own request."),
        (_, "APPROVED") => say!("Approved."),
        (_, "REJECTED") => say!("Rejected."),
        _ => match inbox::item(remote, id).await {
            Ok(Some(item)) => say!(
                "Vote recorded: {} of {}.",
                item["votes"],
                approval["quorum"]
            ),
            _ => say!("Vote recorded."),
        },
    }
    Ok(())
}

/// Adds the reason why the user may not vote, which the inbox has but the 403 does not.
async fn explain(remote: &Remote, id: Uuid, error: Error) -> Error {
    let is_forbidden = Refusal::status_of(&error) == Some(403);
    if is_forbidden
        && let Ok(Some(item)) = inbox::item(remote, id).await
        && let Some(objection) = item["objection"].as_str()
    {
        let advice = match item["lacks_approvers"] == true {
            true => {
                ". If you work alone, an admin can turn on self-approval in the console's inbox"
            }
            false => ". With access to the database, `--as EMAIL` votes as another user",
        };
        return anyhow!("permission denied: {objection}{advice}");
    }
    error
}

/// Shows UTF-8 as text with invisible characters escaped, and other bytes as hexadecimal.
fn shown(bytes: &[u8]) -> String {
    let Ok(text) = str::from_utf8(bytes) else {
        return bytes.iter().map(|byte| format!("{byte:02x}")).collect();
    };
    text.chars()
        .map(|it| match it != '\n' && is_invisible(it) {
            true => it.escape_unicode().to_string(),
            false => it.to_string(),
        })
        .collect()
}

fn shortened(text: &str) -> String {
    let line = text.replace('\n', " ");
    match line.chars().nth(150) {
        Some(_) => line.chars().take(149).chain(['…']).collect(),
        None => line,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_terminal_shows_every_character_of_an_action() {
        assert_eq!(shown("rm -rf /\n".as_bytes()), "rm -rf /\n");
        assert_eq!(
            shown("a\u{1b}[2Kb\u{202E}c\u{200B}\t".as_bytes()),
            "a\\u{1b}[2Kb\\u{202e}c\\u{200b}\\u{9}"
        );
        assert_eq!(
            shown("\u{AD}\u{3164}\u{E0061}".as_bytes()),
            "\\u{ad}\\u{3164}\\u{e0061}"
        );
        assert_eq!(shown(&[0xff, 0x00]), "ff00");
    }
}
