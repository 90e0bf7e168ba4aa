//! The content of one request that creates a review.

use std::collections::HashMap;

use hyper::Method;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::access::Access;
use crate::diff::{Shown, Side};
use crate::markdown::{self, LONGEST};
use crate::refusal::Refusal;
use crate::topics::Written;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum Event {
    Comment,
    Approve,
    RequestChanges,
    /// Posts no review, and dismisses the earlier requests for changes.
    Dismiss,
}

/// A review comment on a line or a range of lines.
#[derive(Debug, Clone, PartialEq, Deserialize)]
pub struct LineComment {
    path: String,
    line: u32,
    #[serde(default)]
    start_line: Option<u32>,
    #[serde(default)]
    side: Option<Side>,
    body: String,
}

/// A review prepared for posting.
pub struct Draft<'a> {
    marker: String,
    commit: String,
    event: Event,
    /// Shown before the body.
    note: Option<String>,
    body: &'a str,
    on_lines: Vec<LineComment>,
    /// Comments that start no thread. They are appended to the body.
    elsewhere: Vec<LineComment>,
    /// Comments that a thread already has. The body lists their places.
    repeated: Vec<LineComment>,
}

impl<'a> Draft<'a> {
    pub fn new(
        marker: String,
        commit: &str,
        event: Event,
        body: &'a str,
        comments: &[LineComment],
    ) -> Self {
        Self {
            marker,
            commit: commit.to_owned(),
            event,
            note: None,
            body,
            on_lines: Vec::new(),
            elsewhere: comments.to_vec(),
            repeated: Vec::new(),
        }
    }

    pub fn has_new_comments(&self) -> bool {
        !self.on_lines.is_empty() || !self.elsewhere.is_empty()
    }

    /// Downgrades the review to a comment when the pull request has newer commits, so that its
    /// verdict does not apply to unreviewed code.
    pub fn is_late(&mut self) {
        let commit: String = self.commit.chars().take(7).collect();
        self.event = Event::Comment;
        self.note = Some(format!(
            "*(This is about {commit}; there are newer commits.)*"
        ));
    }

    /// Attaches each comment to its line, if the line is in the diff.
    pub fn place(&mut self, shown: &HashMap<&str, Shown>) {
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

    /// Starts no second thread on a line that has one from an earlier commit. Different text may be
    /// a reworded finding or a new one, so it goes into the body.
    pub fn avoid(&mut self, threads: &[Written]) {
        for remark in std::mem::take(&mut self.on_lines) {
            let mut on_line = threads.iter().filter(|it| remark.is_at(it));
            let text = Some(remark.body.trim());
            if on_line
                .clone()
                .any(|it| it.body.as_deref().map(str::trim) == text)
            {
                self.repeated.push(remark);
            } else if on_line.any(|it| it.original_commit_id.as_ref() != Some(&self.commit)) {
                self.elsewhere.push(remark);
            } else {
                self.on_lines.push(remark);
            }
        }
    }

    /// Posts the review, and retries in a simpler form if GitHub rejects the content.
    pub async fn post(mut self, access: &Access, reviews: &str) -> Result<(), Refusal> {
        loop {
            match access.change(Method::POST, reviews, &self.json()).await {
                Err(refusal)
                    if refusal.is_unprocessable()
                        && (self.drop_refused_verdict(&refusal) || self.simplify()) =>
                {
                    tracing::info!("a review is posted in a simpler form: {refusal}");
                }
                outcome => return outcome,
            }
        }
    }

    /// Drops only the verdict if GitHub refused that. Returns whether it did.
    fn drop_refused_verdict(&mut self, refusal: &Refusal) -> bool {
        refusal.words.contains("your own pull request")
            && std::mem::replace(&mut self.event, Event::Comment) != Event::Comment
    }

    /// Moves line comments into the body, or else drops the verdict. Returns false if neither is
    /// left. GitHub may reject a comment on a line in the diff (a moved line, for example), or a
    /// removed commit.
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
            "comments": self.on_lines.iter().map(LineComment::json).collect::<Vec<_>>(),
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
        let elsewhere = self.elsewhere.iter().map(LineComment::with_its_place);
        let places: Vec<String> = self.repeated.iter().map(LineComment::location).collect();
        let repeated = (!places.is_empty())
            .then(|| format!("Earlier comments still apply: {}", places.join(", ")));
        let parts = parts.chain(elsewhere).chain(repeated);
        // Agents quote untrusted input, which may leave markup open.
        let parts: Vec<String> = parts.map(|part| markdown::closed(&part)).collect();
        markdown::cut(&parts.join("\n\n"), LONGEST)
    }
}

impl LineComment {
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

    fn is_at(&self, thread: &Written) -> bool {
        thread.path.as_ref() == Some(&self.path)
            && thread.line == Some(self.line)
            && thread.side.unwrap_or_default() == self.side.unwrap_or_default()
    }

    fn with_its_place(&self) -> String {
        format!("{}\n\n{}", self.location(), self.body)
    }

    fn location(&self) -> String {
        let path = self.path.replace(['`', '\n', '\r'], "'");
        let lines = match self.start_line {
            Some(first) if first < self.line => format!("{first}-{}", self.line),
            _ => self.line.to_string(),
        };
        format!("`{path}:{lines}`")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::topics::marker;

    fn remark(line: u32, start_line: Option<u32>) -> LineComment {
        LineComment {
            path: "a.rs".to_owned(),
            line,
            start_line,
            side: None,
            body: format!("about {line}"),
        }
    }

    fn draft(remarks: Vec<LineComment>) -> Draft<'static> {
        let (marker, event) = (marker("review", 7), Event::RequestChanges);
        let mut draft = Draft::new(marker, "0123456789", event, "All in all", &remarks);
        let patch = "@@ -1,2 +1,3 @@\n one\n+two\n three";
        draft.place(&HashMap::from([("a.rs", Shown::by(patch))]));
        draft
    }

    #[test]
    fn comments_outside_the_diff_move_to_the_body() {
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
    fn comment_cannot_hide_later_comments() {
        let mut quote = remark(8, None);
        quote.body = "What is this?\n<!-- ".to_owned();
        let text = draft(vec![quote, remark(9, None)]).text();
        assert!(
            text.ends_with("<!-- \n-->\n\n`a.rs:9`\n\nabout 9"),
            "{text}"
        );
    }

    #[test]
    fn verdict_on_an_older_commit_does_not_apply_to_the_newest() {
        let mut draft = draft(Vec::new());
        draft.is_late();
        let review = draft.json();
        assert_eq!(review["event"], "COMMENT");
        assert!(review.get("commit_id").is_none());
        let body = review["body"].as_str().expect("a text");
        assert!(body.contains("about 0123456;"), "{body}");
    }

    #[test]
    fn refused_review_is_simplified_down_to_plain_text() {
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
