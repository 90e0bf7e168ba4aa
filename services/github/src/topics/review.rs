//! `github.review`: posts an agent's review of a pull request once, with its line comments.

use std::collections::HashMap;
use std::sync::Arc;

use devart_kit::outbox::{Delivery, HandlerError, OutboxHandler};
use hyper::Method;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{Bridge, find, marker, patiently};
use crate::access::Access;
use crate::diff::{Shown, Side};
use crate::files::{self, File};
use crate::github::Github;
use crate::markdown::{self, LONGEST};
use crate::pull::{About, Place};
use crate::refusal::Refusal;

pub struct Reviews(pub Arc<Bridge>);

#[derive(Debug, Deserialize)]
pub struct Review {
    /// `None` in a message that was queued before 0.8.0, whose marker has the outbox's id.
    review_id: Option<String>,
    /// `None` means the current head.
    head_sha: Option<String>,
    event: Event,
    body: String,
    #[serde(default)]
    comments: Vec<Remark>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
enum Event {
    Comment,
    Approve,
    RequestChanges,
}

/// A review comment on a line or a range of lines.
#[derive(Debug, Clone, PartialEq, Deserialize)]
struct Remark {
    path: String,
    line: u32,
    #[serde(default)]
    start_line: Option<u32>,
    #[serde(default)]
    side: Option<Side>,
    body: String,
}

/// A review prepared for posting.
struct Draft<'a> {
    marker: String,
    commit: String,
    event: Event,
    /// Shown before the body.
    note: Option<String>,
    body: &'a str,
    on_lines: Vec<Remark>,
    /// Comments on lines outside the diff. They are appended to the body.
    elsewhere: Vec<Remark>,
}

impl OutboxHandler for Reviews {
    const TOPIC: &'static str = "github.review";
    type Message = About<Review>;

    async fn handle(&self, delivery: Delivery<About<Review>>) -> Result<(), HandlerError> {
        let About { place, message } = &delivery.message;
        let Some(github) = self.0.github(|| format!("a review: {}", message.body)) else {
            return Ok(());
        };
        let id = message.review_id.clone();
        let marker = marker("review", id.unwrap_or_else(|| delivery.id.to_string()));
        patiently(|| message.tell(github, place, &marker)).await
    }
}

impl Review {
    async fn tell(&self, github: &Github, place: &Place, marker: &str) -> Result<(), Refusal> {
        let access = github.access(&place.repository, place.installation_id);
        let access = access.await?;
        let reviews = format!("{}/reviews", place.path());
        // Already posted by an earlier attempt whose response was lost.
        if find(github, &access, &reviews, marker).await?.is_some() {
            return Ok(());
        }
        let draft = self.draft(&access, place, marker).await?;
        draft.post(&access, &reviews).await
    }

    async fn draft(
        &self,
        access: &Access,
        place: &Place,
        marker: &str,
    ) -> Result<Draft<'_>, Refusal> {
        let newest = place.read(access).await?.head.sha;
        let mut draft = Draft {
            marker: marker.to_owned(),
            commit: self.head_sha.as_ref().unwrap_or(&newest).clone(),
            event: self.event,
            note: None,
            body: &self.body,
            on_lines: Vec::new(),
            elsewhere: self.comments.clone(),
        };
        if draft.commit != newest {
            draft.is_late();
        } else if !self.comments.is_empty() {
            match files::changed(access, place).await {
                Ok(files) => draft.place(&shown(&files)),
                // For example, the diff is too large for GitHub. The comments go in the body.
                Err(refusal) if refusal.is_for_good() => {
                    tracing::info!("posting a review without line comments: {refusal}");
                }
                Err(refusal) => return Err(refusal),
            }
        }
        Ok(draft)
    }
}

/// The lines of the diff, by path.
fn shown(files: &[File]) -> HashMap<&str, Shown> {
    let shown = files.iter().filter_map(|file| {
        let patch = file.patch.as_deref()?;
        Some((file.path.as_str(), Shown::by(patch)))
    });
    shown.collect()
}

impl Draft<'_> {
    /// Downgrades the review to a comment when the pull request has newer commits, so that its
    /// verdict does not apply to unreviewed code.
    fn is_late(&mut self) {
        let commit: String = self.commit.chars().take(7).collect();
        self.event = Event::Comment;
        self.note = Some(format!(
            "*(This is about {commit}; there are newer commits.)*"
        ));
    }

    /// Attaches each comment to its line, if the line is in the diff.
    fn place(&mut self, shown: &HashMap<&str, Shown>) {
        for mut remark in std::mem::take(&mut self.elsewhere) {
            let side = remark.side.unwrap_or_default();
            let file = shown.get(remark.path.as_str());
            let Some(file) = file.filter(|it| it.has(side, remark.line)) else {
                self.elsewhere.push(remark);
                continue;
            };
            let is_range = |first: &u32| file.has_range(side, *first, remark.line);
            remark.start_line = remark.start_line.filter(is_range);
            self.on_lines.push(remark);
        }
    }

    /// Posts the review, and retries in a simpler form if GitHub rejects the content.
    async fn post(mut self, access: &Access, reviews: &str) -> Result<(), Refusal> {
        loop {
            match access.change(Method::POST, reviews, &self.json()).await {
                Err(refusal) if refusal.is_about_content() && self.simplify() => {
                    tracing::info!("a review is posted in a simpler form: {refusal}");
                }
                outcome => return outcome,
            }
        }
    }

    /// Moves line comments into the body, or else drops the verdict. Returns false if neither is
    /// left. GitHub may reject a comment on a line in the diff (a moved line, for example), a
    /// verdict on the author's own pull request, or a removed commit.
    fn simplify(&mut self) -> bool {
        if !self.on_lines.is_empty() {
            self.elsewhere
                .splice(0..0, std::mem::take(&mut self.on_lines));
        } else if self.event != Event::Comment {
            self.event = Event::Comment;
        } else {
            return false;
        }
        true
    }

    fn json(&self) -> Value {
        let mut body = json!({
            "event": self.event, "body": self.text(),
            "comments": self.on_lines.iter().map(Remark::json).collect::<Vec<_>>(),
        });
        // Without a commit ID, the review applies to the current head.
        if self.note.is_none() {
            body["commit_id"] = json!(self.commit);
        }
        body
    }

    fn text(&self) -> String {
        let parts = [
            Some(self.marker.as_str()),
            self.note.as_deref(),
            Some(self.body),
        ];
        let parts = parts.into_iter().flatten().filter(|it| !it.is_empty());
        let parts = parts.map(str::to_owned);
        let elsewhere = self.elsewhere.iter().map(Remark::with_its_place);
        let parts = parts.chain(elsewhere);
        // Agents quote untrusted input, which may leave markup open.
        let parts: Vec<String> = parts.map(|part| markdown::closed(&part)).collect();
        markdown::cut(&parts.join("\n\n"), LONGEST)
    }
}

impl Remark {
    fn json(&self) -> Value {
        let side = self.side.unwrap_or_default();
        let mut comment = json!({
            "path": self.path, "line": self.line, "side": side,
            "body": markdown::cut(&self.body, LONGEST),
        });
        if let Some(first) = self.start_line {
            comment["start_line"] = json!(first);
            comment["start_side"] = json!(side);
        }
        comment
    }

    fn with_its_place(&self) -> String {
        let path = self.path.replace(['`', '\n', '\r'], "'");
        let lines = match self.start_line {
            Some(first) if first < self.line => format!("{first}-{}", self.line),
            _ => self.line.to_string(),
        };
        format!("`{path}:{lines}`\n\n{}", self.body)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn remark(line: u32, start_line: Option<u32>) -> Remark {
        Remark {
            path: "a.rs".to_owned(),
            line,
            start_line,
            side: None,
            body: format!("about {line}"),
        }
    }

    fn draft(remarks: Vec<Remark>) -> Draft<'static> {
        let mut draft = Draft {
            marker: marker("review", 7),
            commit: "0123456789".to_owned(),
            event: Event::RequestChanges,
            note: None,
            body: "All in all",
            on_lines: Vec::new(),
            elsewhere: remarks,
        };
        let patch = "@@ -1,2 +1,3 @@\n one\n+two\n three";
        draft.place(&HashMap::from([("a.rs", Shown::by(patch))]));
        draft
    }

    #[test]
    fn remarks_are_on_the_lines_that_are_shown_and_the_others_in_the_body() {
        let mut elsewhere = remark(2, None);
        elsewhere.path = "b.rs".to_owned();
        let remarks = vec![
            remark(3, Some(1)),
            remark(9, Some(8)),
            remark(2, Some(0)),
            elsewhere,
        ];
        let review = draft(remarks).json();
        let on_lines = json!([
            {"path": "a.rs", "line": 3, "side": "RIGHT", "body": "about 3",
             "start_line": 1, "start_side": "RIGHT"},
            {"path": "a.rs", "line": 2, "side": "RIGHT", "body": "about 2"},
        ]);
        assert_eq!(review["comments"], on_lines);
        assert_eq!(
            review["body"],
            "<!-- devart:review:7 -->\n\nAll in all\n\n`a.rs:8-9`\n\nabout 9\n\n`b.rs:2`\n\nabout 2"
        );
        assert_eq!(review["commit_id"], "0123456789");
    }

    #[test]
    fn no_remark_hides_those_behind_it() {
        let mut quote = remark(8, None);
        quote.body = "What is this?\n<!-- ".to_owned();
        let text = draft(vec![quote, remark(9, None)]).text();
        assert!(
            text.ends_with("<!-- \n-->\n\n`a.rs:9`\n\nabout 9"),
            "{text}"
        );
    }

    #[test]
    fn a_verdict_on_an_older_commit_is_none_on_the_newest() {
        let mut draft = draft(Vec::new());
        draft.is_late();
        let review = draft.json();
        assert_eq!(review["event"], "COMMENT");
        assert!(review.get("commit_id").is_none());
        let body = review["body"].as_str().expect("a text");
        assert!(body.contains("about 0123456;"), "{body}");
    }

    #[test]
    fn what_github_does_not_take_becomes_simpler_until_it_is_only_text() {
        let mut draft = draft(vec![remark(2, None)]);
        assert!(draft.simplify());
        assert_eq!(draft.json()["comments"], json!([]));
        assert_eq!(draft.json()["event"], "REQUEST_CHANGES");
        assert!(draft.text().ends_with("`a.rs:2`\n\nabout 2"));
        assert!(draft.simplify());
        assert_eq!(draft.json()["event"], "COMMENT");
        assert!(!draft.simplify());
    }
}
