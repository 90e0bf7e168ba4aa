//! Prints an assignment's progress, and what its user can do next.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Result, bail, ensure};
use devart_common::output::one_line;
use serde_json::Value;

use crate::api;
use crate::commands::campaign::selection::quoted;
use crate::commands::campaign::waits::Wait;
use crate::commands::proposal;
use crate::commands::task::activity;
use crate::remote::{Refusal, Remote};
use crate::table::{decimal, plain};

const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// How many polls a task may spend in one waiting status before the reason is printed.
const POLLS_BEFORE_REASON: u32 = 3;

/// Prints the unfinished turns until only a user can move the assignment on. Fails unless that is
/// because of an outcome, a pull request or a diff that has not failed its verification.
pub async fn follow(remote: &Remote, first: &Value) -> Result<()> {
    let id = api::text(first, "id")?;
    let mut readers: BTreeMap<String, Option<Reader>> = turns(first)
        .filter(|it| is_finished(it))
        .map(|it| (plain(&it["task_id"]), None))
        .collect();
    let (mut waiting, mut polls) = (String::new(), 0);
    let assignment = loop {
        // The state is read first, so that nothing written before the end is missed.
        let it = remote.poll(&format!("/api/assignments/{id}")).await?;
        for turn in turns(&it) {
            let task_id = plain(&turn["task_id"]);
            if !readers.contains_key(&task_id) {
                warn!("The whole output of this turn: devart task logs {task_id}");
            }
            let new = Reader::new(&task_id)?;
            let slot = readers.entry(task_id).or_insert(Some(new));
            if let Some(reader) = slot {
                reader.print(remote).await?;
                reader.print_error(turn);
            }
            slot.take_if(|_| is_finished(turn));
        }
        if is_at_rest(&it) || it["next_id"].is_string() {
            break it;
        }
        let (task_id, status) = match open_turn(&it) {
            Some(turn) => (plain(&turn["task_id"]), plain(&turn["status"])),
            None => (id.clone(), plain(&it["status"])),
        };
        let now = format!("{task_id} {status}");
        polls = if now == waiting { polls + 1 } else { 0 };
        waiting = now;
        if polls == POLLS_BEFORE_REASON && status != "IN_PROGRESS" {
            print_reason(remote, &task_id).await?;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    };
    say!("");
    print_state(remote, &assignment).await?;
    let status = plain(&assignment["status"]);
    if matches!(status.as_str(), "FAILED" | "CANCELLED") {
        bail!("the assignment is {status}");
    }
    ensure!(
        assignment["needs_attention"].is_null(),
        "the assignment needs attention"
    );
    let change = waiting_change(remote, &assignment).await?;
    let verification = &change.unwrap_or_default()["verification"];
    let goal = &verification["goal"];
    let misses_goal = goal["is_required"] == true && goal["status"] != "met";
    ensure!(!misses_goal, "the diff does not meet its goal");
    let has_failed = verification["verdict"] == "failed";
    ensure!(!has_failed, "the diff failed its verification");
    let is_flaky = verification["is_flaky"] == true;
    ensure!(
        !is_flaky,
        "the diff passed its verification only after it had failed"
    );
    Ok(())
}

pub async fn print_state(remote: &Remote, it: &Value) -> Result<()> {
    let id = api::text(it, "id")?;
    if let Some(change) = waiting_change(remote, it).await? {
        let approval = plain(&change["approval_id"]);
        proposal::print(&change);
        say!(
            "\nThe diff waits for approval. Decide at {}, or:",
            remote.page(&format!("assignments/{id}"))
        );
        say!("    devart approve {approval}");
        say!("    devart revise {approval} WHAT");
        say!("    devart reject {approval} WHY");
        say!("To see what happens next: devart assign --show {id} --follow");
        return Ok(());
    }
    let [repository, title, state] =
        ["repository", "title", "state"].map(|name| one_line(&plain(&it[name])));
    let state = it["outcome"].as_str().unwrap_or(&state).replace('_', " ");
    let cost = decimal(&it["cost_usd"]).unwrap_or_default().normalize();
    // The title of a campaign's task already begins with its repository.
    let prefix = format!("{repository}: ");
    let title = title.strip_prefix(&prefix).unwrap_or(&title);
    say!("{prefix}{title}\n{state}, ${cost} so far");
    if let Some(goal) = it["goal"].as_str() {
        say!("goal: {}", one_line(goal));
    }
    if let Some(name) = it["campaign"].as_str() {
        say!("campaign: devart campaign status {}", quoted(name));
    }
    if it["has_earlier_instructions"] == true {
        say!("It was made with earlier instructions: devart campaign revise {id} --redo");
    }
    let outcome = it["outcome"].as_str().and_then(meaning);
    if let Some(meaning) = it["why_not_needed"].as_str().or(outcome) {
        say!("\n{}", one_line(meaning));
        if let Some(turn) = turns(it).last() {
            say!("Its output: devart task logs {}", plain(&turn["task_id"]));
        }
        if turns(it).any(|it| it["proposal_state"] == "previewed") {
            say!("Its diff: devart campaign diff {id}");
        }
        proposal::print_text("reason", &it["error"]);
        return Ok(());
    }
    let (pull, last) = (
        &it["pull_request"],
        turns(it).last().unwrap_or(&Value::Null),
    );
    if pull.is_object() {
        say!(
            "pull request: {} ({})",
            one_line(&plain(&pull["url"])),
            plain(&pull["state"])
        );
    }
    print_wait(it, &id)?;
    if last["proposal_id"].is_null() {
        proposal::print_text("the agent's reply", &last["reply"]);
    }
    proposal::print_text("error", &it["error"]);
    if let Some(reason) = it["needs_attention"].as_str() {
        say!("\nIt needs attention. {reason}");
        proposal::print_text("error", &last["error"]);
    }
    if let Some(next) = it["next_id"].as_str() {
        say!("\nIt was continued: devart assign --show {next}");
    } else if !is_at_rest(it) {
        let task_id = open_turn(it).map_or(id, |turn| plain(&turn["task_id"]));
        print_reason(remote, &task_id).await?;
    } else if it["can_continue"] == true {
        if pull.is_object() && it["gets_webhooks"] == false {
            say!("\nWithout webhooks, only failed checks and requests for changes start a turn.");
        }
        say!("\nTo send the agent a message: devart assign --continue {id} MESSAGE");
        if it["status"] == "FAILED" {
            say!("To try again: devart task retry {id}");
            say!("To change --repo, --base or --environment, make a new assignment.");
        }
    }
    Ok(())
}

/// Prints what its pull request waits for, and the command that moves it on.
fn print_wait(it: &Value, id: &str) -> Result<()> {
    let wait: Option<Wait> = serde_json::from_value(it["waiting"].clone())?;
    let Some(wait) = wait.filter(|wait| it["state"] == "in_review" || wait.state == "publishing")
    else {
        return Ok(());
    };
    say!("{}", wait.sentence());
    match wait.state.as_str() {
        "draft" => say!("To mark it as ready: devart campaign ready {id}"),
        "conflict" | "behind" => say!("To update it: devart campaign update {id}"),
        "ready" => say!("To merge it: devart campaign merge {id}"),
        _ => (),
    }
    Ok(())
}

/// Explains an outcome that an assignment reaches without a pull request.
fn meaning(outcome: &str) -> Option<&'static str> {
    Some(match outcome {
        "not_needed" => "The goal passes already, so no change is needed.",
        "needed" => "The goal fails. To make the change, assign it again without --dry-run.",
        "already_open" => "Another run has the same work open here.",
        _ => return None,
    })
}

async fn print_reason(remote: &Remote, task_id: &str) -> Result<()> {
    let why = remote.poll(&format!("/api/tasks/{task_id}/why")).await?;
    say!("{}", one_line(&plain(&why["why"])));
    if let Some(approval) = why["approval_id"].as_str() {
        say!("    devart inbox {approval}");
    }
    Ok(())
}

async fn waiting_change(remote: &Remote, assignment: &Value) -> Result<Option<Value>> {
    let is_own = |it: &&Value| it["proposal_state"] == "pending" && assignment["next_id"].is_null();
    match open_turn(assignment).filter(is_own) {
        Some(turn) => {
            let path = format!("/api/proposals/{}", plain(&turn["proposal_id"]));
            remote.poll(&path).await.map(Some)
        }
        None => Ok(None),
    }
}

/// Whether it has ended, or waits for a decision about a diff, for a merge or for a message.
fn is_at_rest(it: &Value) -> bool {
    match open_turn(it) {
        Some(turn) => turn["proposal_state"] == "pending",
        None => {
            is_finished(it)
                || it["needs_attention"].is_string()
                || it["status"] == "WAITING" && it["pull_request"]["state"] == "open"
        }
    }
}

fn turns(assignment: &Value) -> impl Iterator<Item = &Value> {
    assignment["turns"].as_array().into_iter().flatten()
}

fn open_turn(assignment: &Value) -> Option<&Value> {
    turns(assignment).find(|it| !is_finished(it))
}

fn is_finished(task: &Value) -> bool {
    matches!(
        task["status"].as_str(),
        Some("DONE" | "FAILED" | "CANCELLED" | "SKIPPED")
    )
}

/// Prints a turn's model calls, and the runner's lines about the checkout and the verification.
struct Reader {
    activity: Option<activity::Reader>,
    error: Value,
}

impl Reader {
    fn new(task_id: &str) -> Result<Self> {
        let task_id = task_id.parse()?;
        Ok(Self {
            activity: Some(activity::Reader::without_prompt(task_id)),
            error: Value::Null,
        })
    }

    /// Prints why an attempt has failed, while the turn waits for the next one.
    fn print_error(&mut self, turn: &Value) {
        if turn["status"] == "SCHEDULED" && turn["error"] != self.error {
            self.error = turn["error"].clone();
            proposal::print_text("the attempt failed", &self.error);
        }
    }

    async fn print(&mut self, remote: &Remote) -> Result<()> {
        while let Some(activity) = &mut self.activity {
            match activity.print_next(remote).await {
                Ok(true) => {}
                Ok(false) => break,
                Err(error) if Refusal::status_of(&error) == Some(403) => {
                    warn!("note: your role may not read the agent's activity");
                    self.activity = None;
                }
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }
}
