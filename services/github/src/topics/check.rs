//! `github.check`: shows a review's progress and result on its commit, as one check run per commit
//! and kind. Tokens cannot create check runs, so with a token it posts a commit status.

use std::sync::Arc;

use devart_kit::outbox::{Delivery, HandlerError, OutboxHandler};
use hyper::{Method, StatusCode, Uri};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{Bridge, with_lag_retry};
use crate::access::Access;
use crate::github::{Github, Identity};
use crate::markdown::{self, LONGEST, short};
use crate::recent_ids::RecentIds;
use crate::refusal::{Kind, Refusal};
use crate::repository::{Repository, encoded};

/// GitHub's length limit for the description of a commit status.
const LONGEST_DESCRIPTION: usize = 140;

const LONGEST_TITLE: usize = 255;

pub struct Checks {
    bridge: Arc<Bridge>,
    made: RecentIds,
}

impl Checks {
    pub fn new(bridge: Arc<Bridge>) -> Self {
        let made = RecentIds::default();
        Self { bridge, made }
    }
}

#[derive(Debug, Clone, Deserialize)]
pub struct Check {
    installation_id: Option<u64>,
    repository: Repository,
    head_sha: String,
    /// The name of the check.
    kind: String,
    status: Status,
    conclusion: Option<Conclusion>,
    title: Option<String>,
    summary: Option<String>,
    details_url: Option<String>,
    /// The ID of the task or run.
    external_id: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Status {
    Queued,
    InProgress,
    Completed,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Conclusion {
    Success,
    Failure,
    Neutral,
    Cancelled,
    TimedOut,
    ActionRequired,
    Skipped,
}

#[derive(Debug, Deserialize)]
struct CheckRuns {
    check_runs: Vec<CheckRun>,
}

/// An existing check run.
#[derive(Debug, Deserialize)]
struct CheckRun {
    id: u64,
    status: String,
    #[serde(default)]
    conclusion: Value,
}

impl CheckRun {
    fn has_ended(&self) -> bool {
        self.status == "completed"
    }
}

impl OutboxHandler for Checks {
    const TOPIC: &'static str = "github.check";
    type Message = Check;

    async fn handle(&self, delivery: Delivery<Check>) -> Result<(), HandlerError> {
        let check = delivery.message;
        let Some(github) = self.bridge.github(|| check.to_string()) else {
            return Ok(());
        };
        with_lag_retry(|| check.deliver(github, &self.made)).await
    }
}

impl Check {
    async fn deliver(&self, github: &Github, made: &RecentIds) -> Result<(), Refusal> {
        let access = github.access(&self.repository, self.installation_id);
        let access = access.await?;
        match github.identity {
            Identity::App(id) => self.show(&access, id, made).await,
            Identity::Token => self.show_as_status(&access).await,
        }
    }

    async fn show(&self, access: &Access, app: u64, made: &RecentIds) -> Result<(), Refusal> {
        let name = format!("{}@{}/{}", self.repository, self.head_sha, self.kind);
        let mut newest = self.find(access, app).await?;
        if let Some(id) = made.id_of(&name)
            && newest.as_ref().is_none_or(|listed| listed.id < id)
        {
            newest = Some(access.get(&self.path_of(id)).await?);
        }
        if let Some(newest) = newest
            && self.update(access, &newest).await?
        {
            return Ok(());
        }
        // Create a check run, because none exists or GitHub rejected every update. If several have
        // the same name, GitHub shows the newest.
        let mut body = self.check_run();
        body["head_sha"] = json!(self.head_sha);
        let path = format!("/repos/{}/check-runs", self.repository);
        let answer = access.send_write(Method::POST, &path, Some(&body)).await?;
        made.note(name, answer.json::<CheckRun>()?.id);
        Ok(())
    }

    fn path_of(&self, id: u64) -> String {
        format!("/repos/{}/check-runs/{id}", self.repository)
    }

    /// Updates a check run, and returns whether GitHub applied the update. If GitHub does not
    /// reopen a completed run, sets the new text with a conclusion that blocks merging.
    async fn update(&self, access: &Access, known: &CheckRun) -> Result<bool, Refusal> {
        let is_changed = self.change(access, known).await?;
        if is_changed || self.status == Status::Completed {
            return Ok(is_changed);
        }
        let undecided = Self {
            status: Status::Completed,
            conclusion: Some(Conclusion::ActionRequired),
            ..self.clone()
        };
        undecided.change(access, known).await
    }

    /// Sends one update. For a completed run, GitHub may report success without applying the
    /// change, so the response is checked.
    async fn change(&self, access: &Access, known: &CheckRun) -> Result<bool, Refusal> {
        let (path, body) = (self.path_of(known.id), self.check_run());
        match access.send_write(Method::PATCH, &path, Some(&body)).await {
            Ok(answer) if known.has_ended() => Ok(self.is_shown_by(&answer.json()?)),
            Ok(_) => Ok(true),
            Err(refusal) if known.has_ended() && refusal.is_unprocessable() => Ok(false),
            Err(refusal) => Err(refusal),
        }
    }

    /// Finds the App's newest check run with this name on the commit.
    async fn find(&self, access: &Access, app: u64) -> Result<Option<CheckRun>, Refusal> {
        let path = format!(
            "/repos/{}/commits/{}/check-runs?check_name={}&app_id={app}",
            self.repository,
            encoded(&self.head_sha),
            encoded(&self.kind)
        );
        let CheckRuns { check_runs } = access.get(&path).await?;
        Ok(check_runs.into_iter().max_by_key(|run| run.id))
    }

    /// Whether the check run has the desired completion state and conclusion.
    fn is_shown_by(&self, known: &CheckRun) -> bool {
        let conclusion = (self.status == Status::Completed).then(|| self.conclusion());
        known.has_ended() == conclusion.is_some() && known.conclusion == json!(conclusion)
    }

    fn check_run(&self) -> Value {
        // GitHub rejects a blank title or summary.
        let is_said = |text: &&str| !text.trim().is_empty();
        let title = self.title.as_deref().filter(is_said);
        let title = title.unwrap_or(&self.kind);
        let summary = self.summary.as_deref().filter(is_said).unwrap_or(title);
        let mut body = json!({
            "name": self.kind, "status": self.status,
            "output": {
                "title": short(title, LONGEST_TITLE),
                "summary": markdown::cut_to_bytes(summary, LONGEST),
            },
        });
        if self.status == Status::Completed {
            body["conclusion"] = json!(self.conclusion());
        }
        if let Some(url) = self.details_url() {
            body["details_url"] = json!(url);
        }
        if let Some(id) = &self.external_id {
            body["external_id"] = json!(id);
        }
        body
    }

    async fn show_as_status(&self, access: &Access) -> Result<(), Refusal> {
        let path = format!(
            "/repos/{}/statuses/{}",
            self.repository,
            encoded(&self.head_sha)
        );
        // GitHub refuses four-byte characters here, such as emoji.
        let title = self.title.as_deref().unwrap_or_default();
        let title = title.replace(|it: char| it.len_utf8() == 4, "");
        let body = json!({
            "state": self.state(), "context": self.kind, "target_url": self.details_url(),
            "description": short(title.trim(), LONGEST_DESCRIPTION),
        });
        let changed = access.change(Method::POST, &path, &body).await;
        changed.map_err(|mut refusal| {
            if refusal.kind == Kind::Permanent(StatusCode::FORBIDDEN) {
                refusal.words.push_str(
                    ". GITHUB_BRIDGE_TOKEN needs the permission \"Commit statuses: write\"",
                );
            }
            refusal
        })
    }

    /// A completed check needs a conclusion. The default is neutral.
    fn conclusion(&self) -> Conclusion {
        self.conclusion.unwrap_or(Conclusion::Neutral)
    }

    /// The equivalent state of a commit status.
    fn state(&self) -> &'static str {
        use Conclusion::{ActionRequired, Cancelled, Failure, Neutral, Skipped, Success, TimedOut};
        match (self.status, self.conclusion()) {
            (Status::Queued | Status::InProgress, _) => "pending",
            (Status::Completed, Success | Neutral | Skipped) => "success",
            (Status::Completed, Failure | ActionRequired) => "failure",
            (Status::Completed, Cancelled | TimedOut) => "error",
        }
    }

    /// Returns the details URL if it is HTTP(S). GitHub rejects a check with any other URL, so the
    /// check would never complete.
    fn details_url(&self) -> Option<&str> {
        let url = self.details_url.as_deref()?;
        let address: Uri = url.parse().ok()?;
        let is_page = matches!(address.scheme_str(), Some("https" | "http"));
        let has_host = address.host().is_some_and(|it| !it.is_empty());
        (is_page && has_host).then_some(url)
    }
}

/// Formats a check for the log.
impl std::fmt::Display for Check {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let (state, title) = (self.state(), self.title.as_deref().unwrap_or_default());
        write!(
            formatter,
            "{} of {}: {state}, {title}",
            self.kind, self.repository
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(more: Value) -> Check {
        let mut check = json!({
            "installation_id": null, "repository": "o/r", "head_sha": "abc", "kind": "devart/a b",
            "status": "in_progress",
        });
        let more = more.as_object().expect("an object").clone();
        check.as_object_mut().expect("an object").extend(more);
        serde_json::from_value(check).expect("a check")
    }

    #[test]
    fn finished_check_has_a_conclusion() {
        assert!(check(json!({})).check_run().get("conclusion").is_none());
        let ended = check(json!({"status": "completed", "conclusion": null}));
        assert_eq!(ended.check_run()["conclusion"], "neutral");
        let blank = check(json!({"title": " ", "summary": "\n"})).check_run();
        let output = json!({"title": "devart/a b", "summary": "devart/a b"});
        assert_eq!(blank["output"], output);
        let ended = check(json!({"status": "completed", "conclusion": "timed_out"}));
        assert_eq!(ended.check_run()["conclusion"], "timed_out");
        assert_eq!(ended.state(), "error");
    }

    #[test]
    fn check_run_matches_only_the_sent_status_and_conclusion() {
        let known = |status: &str, conclusion: Value| -> CheckRun {
            let known = json!({"id": 1, "status": status, "conclusion": conclusion});
            serde_json::from_value(known).expect("a check run")
        };
        let begins = check(json!({}));
        let fails = check(json!({"status": "completed", "conclusion": "failure"}));
        for (status, conclusion, has_begun, has_failed) in [
            ("queued", json!(null), true, false),
            ("in_progress", json!(null), true, false),
            ("in_progress", json!("success"), false, false),
            ("completed", json!("failure"), false, true),
            ("completed", json!("success"), false, false),
        ] {
            let known = known(status, conclusion);
            let shown = (begins.is_shown_by(&known), fails.is_shown_by(&known));
            assert_eq!(shown, (has_begun, has_failed), "{known:?}");
        }
    }

    #[test]
    fn only_web_urls_become_links() {
        for (url, is_link) in [
            ("https://a/b", true),
            ("javascript:a", false),
            ("/a", false),
            ("https://", false),
            ("https://a b", false),
            ("https://a/b\n", false),
        ] {
            let body = check(json!({"details_url": url})).check_run();
            assert_eq!(body.get("details_url").is_some(), is_link, "{url}");
        }
    }

    #[test]
    fn names_are_percent_encoded() {
        assert_eq!(encoded("devart/a b&c=ü"), "devart%2Fa%20b%26c%3D%C3%BC");
    }
}
