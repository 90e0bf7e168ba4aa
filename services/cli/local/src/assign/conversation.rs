//! Follows an assignment, and asks the user about each of its diffs.

use std::io::{IsTerminal, stdin};
use std::time::Duration;

use anyhow::{Result, bail};
use devart_api_types::assignment::Assignment;
use devart_common::layout::Layout;
use devart_operator::commands::approval;
use devart_operator::commands::assign::follow;
use devart_operator::remote::Remote;
use tokio::signal::unix::{SignalKind, signal};

use super::plan::Plan;
use super::runner::Runner;

const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// Returns when the change is on its branch, the work has ended, or the user decides later.
pub async fn hold(layout: &Layout, remote: &Remote, plan: &Plan, first: Assignment) -> Result<()> {
    let (id, mut runner) = (first.summary.id, Runner::new(layout, plan));
    let [mut interrupt, mut terminate, mut hangup] = [
        signal(SignalKind::interrupt())?,
        signal(SignalKind::terminate())?,
        signal(SignalKind::hangup())?,
    ];
    say!("{id}");
    warn!("Its page is {}", remote.page(&format!("assignments/{id}")));
    let outcome = tokio::select! {
        outcome = decide(remote, plan, &mut runner, first) => Some(outcome),
        _ = interrupt.recv() => None,
        _ = terminate.recv() => None,
        _ = hangup.recv() => None,
    };
    // A turn that is still running would go on spending unseen.
    runner.end(!matches!(outcome, Some(Ok(())))).await?;
    match outcome {
        Some(outcome) => outcome,
        None => bail!("interrupted. To go on: devart assign --resume {id}"),
    }
}

async fn decide(
    remote: &Remote,
    plan: &Plan,
    runner: &mut Runner<'_>,
    mut it: Assignment,
) -> Result<()> {
    loop {
        it = follow::watch(remote, &it, POLL_INTERVAL, |it| runner.serve(it)).await?;
        let resume = format!("devart assign --resume {}", it.summary.id);
        if !stdin().is_terminal() {
            let is_waiting = it.turns.iter().any(|it| it.approval_id.is_some());
            let outcome = follow::conclude(remote, it).await;
            if is_waiting {
                say!("After a request for changes, this runs the next turn: {resume}");
            }
            return outcome;
        }
        say!("");
        let Some(approval) = follow::print_waiting_diff(remote, &it).await? else {
            return follow::conclude(remote, it).await;
        };
        let verdict = it.summary.view.verdict.map_or("none", |it| it.in_words());
        let Some((decision, comment)) = ask_for_decision(verdict, plan.agent.is_some()).await
        else {
            say!("The diff waits in the inbox. To decide here: {resume}");
            return Ok(());
        };
        approval::vote(approval, decision, comment.as_deref()).await?;
        if decision == "reject" {
            return Ok(());
        }
    }
}

/// `None` if the user decides later. No answer is a default, so Enter approves nothing.
async fn ask_for_decision(
    verdict: &str,
    has_agent: bool,
) -> Option<(&'static str, Option<String>)> {
    let changes = if has_agent { "request [c]hanges, " } else { "" };
    loop {
        let question =
            format!("\nVerdict: {verdict}. [a]pprove, {changes}[r]eject or decide [l]ater?");
        return match ask(&question).await?.to_lowercase().as_str() {
            "a" | "approve" => Some(("approve", None)),
            "r" | "reject" => Some(("reject", Some("Rejected in devart assign.".to_owned()))),
            "l" | "later" => None,
            "c" | "changes" if has_agent => match ask("What should change?").await? {
                what if what.is_empty() => continue,
                what => Some(("revise", Some(what))),
            },
            _ => continue,
        };
    }
}

/// `None` at the end of the input. The runtime would wait for a read of its own after Ctrl-C.
async fn ask(question: &str) -> Option<String> {
    warn!("{question}");
    let (sender, typed) = tokio::sync::oneshot::channel();
    std::thread::spawn(move || sender.send(stdin().lines().next()));
    Some(typed.await.ok()??.ok()?.trim().to_owned())
}
