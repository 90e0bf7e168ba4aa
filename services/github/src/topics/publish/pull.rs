//! Opens and updates a proposal's pull request. Each call can be repeated.

use devart_core::coding::verification::Verdict;
use serde::Deserialize;
use serde_json::{Map, Value, json};

use crate::agent_text::Destination;
use crate::markdown::{self, LONGEST};
use crate::proposal::{Goal, Proposal, Triage, Verification};
use crate::refusal::Refusal;
use crate::remote::{Object, Remote};
use crate::repository::encoded;

/// Ends the line about verification, which each later commit replaces.
const NOTE_MARKER: &str = "<!-- devart:verification -->";
const LONGEST_NOTE: usize = 4000;
const MOST_NAMES: usize = 20;
const LONGEST_TITLE: usize = 256;

#[derive(Clone, Deserialize)]
pub struct Pull {
    pub number: i32,
    pub html_url: String,
    pub title: String,
    pub head: Object,
    state: String,
    merged_at: Option<String>,
    body: Option<String>,
    requested_reviewers: Option<Vec<Value>>,
}

impl Pull {
    /// Open, closed or merged. GitHub's lists lack the member `merged`.
    pub fn state(&self) -> &str {
        match self.merged_at {
            Some(_) if self.state == "closed" => "merged",
            _ => &self.state,
        }
    }
}

/// Also finds a closed pull request, so that one whose response was lost is never opened again.
pub async fn find(remote: &Remote<'_>, proposal: &Proposal) -> Result<Option<Pull>, Refusal> {
    match proposal.pull_number {
        Some(number) => remote.get(&format!("/pulls/{number}")).await.map(Some),
        None => from_branch(remote, &proposal.branch).await,
    }
}

pub async fn from_branch(remote: &Remote<'_>, branch: &str) -> Result<Option<Pull>, Refusal> {
    // The owner may have been renamed, and GitHub does not apply a filter that it cannot resolve.
    let owner = remote.text("", "/owner/login").await?;
    let head = encoded(&format!("{owner}:{branch}"));
    let pulls: Vec<Pull> = remote.get(&format!("/pulls?state=all&head={head}")).await?;
    Ok(pulls.into_iter().min_by_key(|it| it.state != "open"))
}

pub fn title(to: &Destination, proposal: &Proposal) -> String {
    let title = proposal
        .pull_request_title
        .as_deref()
        .or(proposal.title.as_deref());
    markdown::short(&to.plain(title.unwrap_or_default()), LONGEST_TITLE)
}

fn text(to: &Destination, proposal: &Proposal, commit: &str) -> String {
    let text = markdown::closed(proposal.body.as_deref().unwrap_or_default());
    // A squash merge can make this text a commit message, in which even code closes issues.
    let text = to.closing_no_other(&to.markdown(&text, commit));
    let mut text = markdown::cut(&text, LONGEST - 2 * LONGEST_NOTE);
    text.extend(to.issue_number.map(|it| format!("\n\nCloses #{it}")));
    with_note(&text, proposal, commit)
        .trim_start_matches('\n')
        .to_owned()
}

pub async fn open(
    remote: &Remote<'_>,
    to: &Destination,
    proposal: &Proposal,
    commit: &str,
) -> Result<Pull, Refusal> {
    let mut body = json!({
        "title": title(to, proposal), "body": text(to, proposal, commit),
        "head": proposal.branch, "base": proposal.base_ref,
        "draft": !proposal.is_ready,
    });
    match remote.post("/pulls", &body).await {
        Err(refusal)
            if refusal
                .words
                .contains("Draft pull requests are not supported") =>
        {
            body["draft"] = json!(false);
            remote.post("/pulls", &body).await
        }
        outcome => outcome,
    }
}

/// Sets the title and the line about verification. The rest of the text may have users' edits, so it
/// stays unless the work was done again.
pub async fn update(
    remote: &Remote<'_>,
    to: &Destination,
    proposal: &Proposal,
    commit: &str,
    number: i32,
) -> Result<Pull, Refusal> {
    let path = format!("/pulls/{number}");
    let pull: Pull = remote.get(&path).await?;
    let mut changes = Map::new();
    let title = title(to, proposal);
    if proposal.pull_request_title.is_some() && title != pull.title {
        changes.insert("title".to_owned(), json!(title));
    }
    let old = pull.body.as_deref().unwrap_or_default().trim_end();
    let new = match proposal.replaces_text {
        true => text(to, proposal, commit),
        false => with_note(old, proposal, commit),
    };
    if new != old && !proposal.is_only_title() {
        changes.insert("body".to_owned(), json!(new));
    }
    if !changes.is_empty() {
        remote.patch(&path, &Value::Object(changes)).await?;
    }
    Ok(pull)
}

/// GitHub refuses a reviewer who is the author or has lost access. The change is still published.
pub async fn request_review(remote: &Remote<'_>, pull: &Pull, login: &str) -> Result<(), Refusal> {
    if pull
        .requested_reviewers
        .iter()
        .flatten()
        .any(|it| it["login"] == login)
    {
        return Ok(());
    }
    let path = format!("/pulls/{}/requested_reviewers", pull.number);
    let body = match login.split_once('/') {
        Some((_, team)) => json!({"team_reviewers": [team]}),
        None => json!({"reviewers": [login]}),
    };
    try_post(remote, &path, &body).await
}

/// Each reviewer has a request of their own, because GitHub refuses all of a request for one.
pub async fn triage(remote: &Remote<'_>, pull: &Pull, triage: &Triage) -> Result<(), Refusal> {
    if !triage.labels.is_empty() {
        let path = format!("/issues/{}/labels", pull.number);
        try_post(remote, &path, &json!({"labels": triage.labels})).await?;
    }
    for reviewer in &triage.reviewers {
        request_review(remote, pull, reviewer).await?;
    }
    Ok(())
}

async fn try_post(remote: &Remote<'_>, path: &str, body: &Value) -> Result<(), Refusal> {
    match remote.post::<Value>(path, body).await {
        Err(refusal) if refusal.is_permanent() => {
            tracing::warn!("{}: could not add {body}: {refusal}", remote.repository);
            Ok(())
        }
        outcome => outcome.map(drop),
    }
}

/// The note names its commit, so that it stays true after a user's push.
fn with_note(text: &str, proposal: &Proposal, commit: &str) -> String {
    let lines = text.split_inclusive('\n');
    let kept: String = lines
        .filter(|it| !it.trim_end().ends_with(NOTE_MARKER))
        .collect();
    let goal = proposal.goal.as_ref().map(|it| match it {
        Goal::Met => format!("Commit {commit} meets the assignment's goal."),
        Goal::Failed => format!("**Commit {commit} does not meet the assignment's goal.**"),
        Goal::NotRun => format!("**The assignment's goal was not checked on commit {commit}.**"),
    });
    let verification = proposal.verification.as_ref();
    let verification = verification.map(|it| verification_note(it, commit));
    match Vec::from_iter(verification.into_iter().chain(goal)).join(" ") {
        note if note.is_empty() => kept.trim_end().to_owned(),
        note => format!("{}\n\n{note} {NOTE_MARKER}", kept.trim_end()),
    }
}

fn verification_note(it: &Verification, commit: &str) -> String {
    let mut note = match it.verdict {
        Verdict::Verified => format!("devart verified commit {commit}."),
        other => format!(
            "**devart's verdict on commit {commit}: {}.**",
            other.in_words()
        ),
    };
    note.extend(
        it.reason
            .iter()
            .chain(&it.summary)
            .map(|it| format!(" {it}")),
    );
    note += match it.commands_from.as_deref() {
        Some("assignment") => " The requester chose the commands.",
        Some("inferred") => " devart inferred the commands.",
        _ => " The commands are the repository's own.",
    };
    if it.also_fails_without_change && it.verdict == Verdict::Failed {
        note += " It also fails without this change, so devart cannot tell whether the change \
            broke more.";
    }
    for (outcome, names) in [
        ("Failed", &it.failed),
        ("Passed", &it.passed),
        (
            "Tests or their settings that the branch has changed",
            &it.edited_tests,
        ),
    ] {
        let names: Vec<String> = names
            .iter()
            .map(|it| it.replace(['`', '\n', '\r'], " "))
            .collect();
        let (shown, others) = names.split_at(names.len().min(MOST_NAMES));
        if !shown.is_empty() {
            note += &format!(" {outcome}: `{}`", shown.join("`, `"));
            note += &match others.len() {
                0 => ".".to_owned(),
                count => format!(" and {count} more."),
            };
        }
    }
    markdown::short(&note, LONGEST_NOTE)
}
