//! Prints an assignment's progress, and what its user can do next.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use anyhow::{Result, bail, ensure};
use devart_api_types::assignment::{Assignment, AssignmentSummary, AssignmentTurn};
use devart_api_types::repository::RepositoryHost;
use devart_common::output::one_line;
use devart_core::coding::state::{ProposalState, State};
use devart_core::coding::view::Action;
use devart_core::status::TaskStatus;
use serde_json::{Value, json};
use uuid::Uuid;

use crate::commands::campaign::row::words;
use crate::commands::campaign::selection::quoted;
use crate::commands::campaign::waits;
use crate::commands::proposal;
use crate::commands::task::activity;
use crate::remote::{Refusal, Remote};
use crate::table::plain;

const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// How long a task may be in one waiting status before the reason is printed.
const PATIENCE: Duration = Duration::from_secs(3);

/// Prints the unfinished turns until only a user can move the assignment on. Fails unless that is
/// because of an outcome, a pull request or a diff that has not failed its verification.
pub async fn follow(remote: &Remote, first: &Assignment) -> Result<()> {
    let last = watch(remote, first, POLL_INTERVAL, |_| Ok(())).await?;
    conclude(remote, last).await
}

/// Prints the unfinished turns, and returns the assignment when it is at rest. `on_poll` gets each
/// state before that.
pub async fn watch(
    remote: &Remote,
    first: &Assignment,
    interval: Duration,
    mut on_poll: impl FnMut(&Assignment) -> Result<()>,
) -> Result<Assignment> {
    let path = format!("/api/assignments/{}", first.summary.id);
    let finished = first.turns.iter().filter(|it| it.status.has_ended());
    let mut readers = BTreeMap::from_iter(finished.map(|it| (it.task_id, None)));
    let (mut waiting, mut since) = (None, None);
    loop {
        // The state is read first, so that nothing written before the end is missed.
        let it: Assignment = serde_json::from_value(remote.poll(&path).await?)?;
        for turn in &it.turns {
            let slot = readers.entry(turn.task_id).or_insert_with(|| {
                warn!(
                    "The whole output of this turn: devart task logs {}",
                    turn.task_id
                );
                Some(Reader::new(turn.task_id))
            });
            if let Some(reader) = slot {
                reader.print(remote).await?;
                reader.print_error(turn);
            }
            slot.take_if(|_| turn.status.has_ended());
        }
        if is_at_rest(&it) || it.next_id.is_some() {
            return Ok(it);
        }
        on_poll(&it)?;
        let (task_id, status) = current_task(&it);
        if waiting.replace((task_id, status)) != Some((task_id, status)) {
            since = (status != TaskStatus::InProgress).then(Instant::now);
        }
        if since.take_if(|it| it.elapsed() >= PATIENCE).is_some() {
            print_reason(remote, task_id).await?;
        }
        tokio::time::sleep(interval).await;
    }
}

/// Prints the state of an assignment that is at rest, and fails as [`follow`] does.
pub async fn conclude(remote: &Remote, assignment: Assignment) -> Result<()> {
    say!("");
    print_state(remote, &assignment).await?;
    let AssignmentSummary { status, view, .. } = assignment.summary;
    ensure!(
        status.0 != TaskStatus::Cancelled,
        "the assignment is CANCELLED"
    );
    match view.failure {
        Some(failure) => bail!(failure),
        None => Ok(()),
    }
}

/// Prints the diff that waits for approval, if there is one, and returns that approval.
pub async fn print_waiting_diff(remote: &Remote, it: &Assignment) -> Result<Option<Uuid>> {
    let change = waiting_change(remote, it).await?.inspect(proposal::print);
    Ok(change.and_then(|it| it["approval_id"].as_str()?.parse().ok()))
}

/// Prints what it waits for, and the commands that move it on.
pub async fn print_state(remote: &Remote, it: &Assignment) -> Result<()> {
    let AssignmentSummary { id, view, .. } = &it.summary;
    if let Some(approval) = print_waiting_diff(remote, it).await? {
        say!(
            "\nThe diff waits for approval. Decide at {}, or:",
            remote.page(&format!("assignments/{id}"))
        );
        say!("    devart approve {approval}");
        say!("    devart revise {approval} WHAT");
        say!("    devart reject {approval} WHY");
        say!("To try it in your clone first: devart checkout {id}");
        say!("To see what happens next: devart assign --show {id} --follow");
        return Ok(());
    }
    // The title of a campaign's task already begins with its repository.
    let (prefix, title) = (
        format!("{}: ", one_line(&it.summary.repository)),
        one_line(&it.title),
    );
    let title = title.strip_prefix(&prefix).unwrap_or(&title);
    let state = match view.shown_state {
        State::OnBranch | State::BranchGone => words(view.shown_state),
        _ => words(it.summary.outcome.map_or(view.state, State::from)),
    };
    say!(
        "{prefix}{title}\n{state}, ${} so far",
        it.summary.cost_usd.0.normalize()
    );
    if let Some(verdict) = view.verdict {
        say!("verdict: {}", verdict.in_words());
    }
    if let Some(goal) = &it.goal {
        say!("goal: {}", one_line(goal));
    }
    if let Some(name) = &it.campaign {
        say!("campaign: devart campaign status {}", quoted(name));
    }
    let why_not_needed = it.summary.why_not_needed.as_deref();
    match why_not_needed.or(meaning(view.shown_state)) {
        Some(meaning) => print_outcome(it, meaning),
        None => print_progress(remote, it).await?,
    }
    Ok(())
}

fn print_outcome(it: &Assignment, meaning: &str) {
    say!("\n{}", one_line(meaning));
    if let Some(turn) = it.turns.last() {
        say!("Its output: devart task logs {}", turn.task_id);
    }
    if it
        .turns
        .iter()
        .any(|it| it.proposal_state == Some(ProposalState::Previewed))
    {
        say!("Its diff: devart campaign diff {}", it.summary.id);
    }
    proposal::print_text("reason", &json!(it.summary.error));
}

async fn print_progress(remote: &Remote, it: &Assignment) -> Result<()> {
    let AssignmentSummary {
        id,
        view,
        pull_request,
        ..
    } = &it.summary;
    let is_on_github = it.summary.host == RepositoryHost::Github;
    if let Some(pull) = pull_request.as_ref().filter(|_| is_on_github) {
        let url = one_line(pull.url.as_deref().unwrap_or_default());
        say!("pull request: {url} ({})", plain(&json!(pull.state)));
    } else if pull_request.is_some() {
        say!("branch: {}", it.branch);
    }
    // `devart why` says more about the other waits.
    let is_shown = view.state == State::InReview || view.shown_state == State::Publishing;
    if let Some(wait) = view.waiting.as_ref().filter(|_| is_shown) {
        say!("{}", waits::sentence(wait));
    }
    match view.next_action {
        Some(Action::Redo) => {
            say!("It was made with earlier instructions: devart campaign revise {id} --redo");
        }
        Some(Action::Ready) => say!("To mark it as ready: devart campaign ready {id}"),
        Some(Action::Update) => say!("To update it: devart campaign update {id}"),
        Some(Action::Merge) => say!("To merge it: devart campaign merge {id}"),
        Some(Action::Close) | None => (),
    }
    let last = it.turns.last();
    if let Some(turn) = last.filter(|it| it.proposal_id.is_none()) {
        proposal::print_text("the agent's reply", &json!(turn.reply));
    }
    proposal::print_text("error", &json!(it.summary.error));
    if let Some(reason) = &view.needs_attention {
        say!("\nIt needs attention. {reason}");
        proposal::print_text("error", &json!(last.map(|it| &it.error)));
    }
    if let Some(next) = it.next_id {
        say!("\nIt was continued: devart assign --show {next}");
    } else if !is_at_rest(it) {
        print_reason(remote, current_task(it).0).await?;
    } else if it.can_continue {
        if pull_request.is_some() && is_on_github && !it.gets_webhooks {
            say!("\nWithout webhooks, only failed checks and requests for changes start a turn.");
        }
        say!("\nTo send the agent a message: devart assign --continue {id} MESSAGE");
    }
    if it.summary.status.0 == TaskStatus::Failed && it.next_id.is_none() {
        say!("To try again: devart task retry {id}");
        say!("To change --repo, --base or --environment, make a new assignment.");
    }
    Ok(())
}

/// Explains an outcome that an assignment reaches without a pull request.
fn meaning(state: State) -> Option<&'static str> {
    Some(match state {
        State::NotNeeded => "The goal passes already, so no change is needed.",
        State::Needed => "The goal fails. To make the change, assign it again without --dry-run.",
        State::AlreadyOpen => "Another run has the same work open here.",
        State::AlreadyMerged => "An earlier run has merged the same work here.",
        _ => return None,
    })
}

async fn print_reason(remote: &Remote, task_id: Uuid) -> Result<()> {
    let why = remote.poll(&format!("/api/tasks/{task_id}/why")).await?;
    say!("{}", one_line(&plain(&why["why"])));
    if let Some(approval) = why["approval_id"].as_str() {
        say!("    devart inbox {approval}");
    }
    Ok(())
}

async fn waiting_change(remote: &Remote, assignment: &Assignment) -> Result<Option<Value>> {
    let turn =
        open_turn(assignment).filter(|it| has_waiting_diff(it) && assignment.next_id.is_none());
    match turn.and_then(|it| it.proposal_id) {
        Some(id) => remote.poll(&format!("/api/proposals/{id}")).await.map(Some),
        None => Ok(None),
    }
}

/// Whether there is nothing left to follow. A request for more budget, a pause or an approval to
/// start only interrupts the work, so the command goes on waiting.
fn is_at_rest(it: &Assignment) -> bool {
    let AssignmentSummary { status, view, .. } = &it.summary;
    match open_turn(it) {
        Some(turn) => has_waiting_diff(turn),
        None => status.has_ended() || status.0 == TaskStatus::Waiting && view.is_at_rest(),
    }
}

fn has_waiting_diff(turn: &AssignmentTurn) -> bool {
    turn.proposal_state == Some(ProposalState::Pending)
}

fn open_turn(assignment: &Assignment) -> Option<&AssignmentTurn> {
    assignment.turns.iter().find(|it| !it.status.has_ended())
}

fn current_task(it: &Assignment) -> (Uuid, TaskStatus) {
    let own = (it.summary.id, it.summary.status.0);
    open_turn(it).map_or(own, |turn| (turn.task_id, turn.status.0))
}

/// Prints a turn's model calls, and the runner's lines about the checkout and the verification.
struct Reader {
    activity: Option<activity::Reader>,
    error: Option<String>,
}

impl Reader {
    fn new(task_id: Uuid) -> Self {
        Self {
            activity: Some(activity::Reader::without_prompt(task_id)),
            error: None,
        }
    }

    /// Prints why an attempt has failed, while the turn waits for the next one.
    fn print_error(&mut self, turn: &AssignmentTurn) {
        if turn.status.0 == TaskStatus::Scheduled && turn.error != self.error {
            self.error.clone_from(&turn.error);
            proposal::print_text("the attempt failed", &json!(self.error));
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
