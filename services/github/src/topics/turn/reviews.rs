//! The reviews that a turn's message includes, with the threads of their line comments.

use serde::Deserialize;
use time::OffsetDateTime;
use time::serde::rfc3339;

use super::comments::left_out;
use super::line_comment::LineComment;
use super::{Event, Turn, User};
use crate::hidden_text::visible;
use crate::refusal::Refusal;
use crate::remote::Remote;

#[derive(Deserialize)]
pub struct Review {
    id: u64,
    body: Option<String>,
    state: String,
    user: Option<User>,
    #[serde(default, with = "rfc3339::option")]
    submitted_at: Option<OffsetDateTime>,
}

#[derive(Default)]
pub struct Reviews {
    pub parts: Vec<String>,
    pub keys: Vec<String>,
    /// The thread that has the whole request, and so gets the reply.
    pub thread_id: Option<u64>,
}

impl Review {
    fn text(&self) -> String {
        visible(self.body.as_deref().unwrap_or_default())
    }

    fn key(&self) -> String {
        format!("review {}", self.id)
    }

    fn comments<'a>(&self, all: &'a [LineComment]) -> Vec<&'a LineComment> {
        let own = all
            .iter()
            .filter(|it| it.pull_request_review_id == Some(self.id));
        own.filter(|it| !it.comment.has_marker()).collect()
    }

    /// Fails if it asks nothing of the agent. Returns its thread, if it has nothing outside one.
    fn check(&self, all: &[LineComment], own_login: &str) -> Result<Option<u64>, Refusal> {
        if !self.text().is_empty() {
            return Ok(None);
        }
        let mut comments = self.comments(all);
        if comments.is_empty() {
            return Err(Refusal::invalid(
                "The review has neither a text nor line comments.",
            ));
        }
        if !self.state.eq_ignore_ascii_case("changes_requested") {
            comments.retain(|it| !it.is_for_another_user(own_login));
        }
        let thread = comments.first().map(|it| it.thread()).ok_or_else(|| {
            Refusal::invalid(
                "The reply is addressed to another user. Begin it with /devart to start a turn.",
            )
        })?;
        Ok(comments
            .iter()
            .all(|it| it.thread() == thread)
            .then_some(thread))
    }
}

impl Turn {
    /// The event's review. A label or a command also gets the approvals that no turn has, since an
    /// approval starts none.
    pub(super) async fn reviews(
        &mut self,
        remote: &Remote<'_>,
        number: i32,
        event: &Event,
    ) -> Result<Reviews, Refusal> {
        // The list of one review's comments has no line numbers, and no threads.
        let all: Vec<LineComment> = remote.list(&format!("/pulls/{number}/comments")).await?;
        let mut found = Reviews::default();
        let mut has_command = true;
        if let Some(review) = &event.review {
            found.thread_id = review.check(&all, remote.github.login().await?)?;
            has_command = is_command(&review.text())
                || review
                    .comments(&all)
                    .iter()
                    .any(|it| is_command(&it.comment.text()));
        }
        let approvals = match has_command {
            true => self.approvals(remote, number, event).await?,
            false => Vec::new(),
        };
        for review in approvals.iter().chain(&event.review) {
            let (text, comments) = (review.text(), review.comments(&all));
            if text.is_empty() && comments.is_empty() {
                continue;
            }
            let login = match &review.user {
                Some(user) => user.login.as_str(),
                None => event.login.as_deref().unwrap_or_default(),
            };
            found.keys.push(review.key());
            found.parts.push(format!("Review by {login}:\n\n{text}"));
            for it in comments {
                found
                    .parts
                    .extend(self.thread(remote, event, &all, it).await?);
            }
        }
        Ok(found)
    }

    async fn approvals(
        &mut self,
        remote: &Remote<'_>,
        number: i32,
        event: &Event,
    ) -> Result<Vec<Review>, Refusal> {
        let mut approvals = Vec::new();
        for it in remote
            .list::<Review>(&format!("/pulls/{number}/reviews"))
            .await?
        {
            if it.state == "APPROVED"
                && it.submitted_at.is_some_and(|at| at <= event.at)
                && event.review.as_ref().is_none_or(|own| own.id != it.id)
                && !event.known.contains(&it.key())
                && self.is_by_writer(remote, it.user.as_ref()).await?
            {
                approvals.push(it);
            }
        }
        Ok(approvals)
    }

    /// A thread up to a writer's comment, with the comments of writers and of devart. A command
    /// also admits the first comment, whoever wrote it, as it admits an issue's text.
    async fn thread(
        &mut self,
        remote: &Remote<'_>,
        event: &Event,
        all: &[LineComment],
        last: &LineComment,
    ) -> Result<Vec<String>, Refusal> {
        let (root, text) = (last.thread(), last.comment.text());
        let mut earlier: Vec<&LineComment> = all.iter().collect();
        earlier.retain(|it| it.thread() == root && it.comment.id < last.comment.id);
        let Some(first) = earlier.first() else {
            return Ok(vec![format!("{}\n\n{text}", last.place())]);
        };
        let own = remote.github.login().await?;
        let mut parts = vec![first.place()];
        for LineComment { comment: it, .. } in &earlier {
            let role = if it.login() == own && (own.ends_with("[bot]") || it.has_marker()) {
                " (devart)"
            } else if self.is_by_writer(remote, it.user.as_ref()).await? {
                ""
            } else if it.id == root && is_command(&text) && !it.is_edited_since(event.at) {
                " (without write access)"
            } else {
                continue;
            };
            parts.push(format!(
                "Earlier in this thread, by {}{role}:\n\n{}",
                it.login(),
                it.text()
            ));
        }
        parts.extend(left_out(earlier.len() + 1 - parts.len()));
        parts.push(format!("Reply by {}:\n\n{text}", last.comment.login()));
        Ok(parts)
    }
}

fn is_command(text: &str) -> bool {
    let mut words = text
        .trim_start()
        .split(|it: char| it.is_whitespace() || ":,".contains(it));
    words
        .next()
        .is_some_and(|it| it.eq_ignore_ascii_case("/devart"))
}
