//! The comments on an issue or its pull request that a turn's message includes.

use serde::Deserialize;
use time::OffsetDateTime;
use time::serde::rfc3339;

use super::{Event, Turn, User};
use crate::hidden_text::visible;
use crate::refusal::Refusal;
use crate::remote::Remote;
use crate::topics::work::Work;

#[derive(Deserialize)]
pub struct Comment {
    pub id: u64,
    body: Option<String>,
    pub user: Option<User>,
    #[serde(with = "rfc3339")]
    created_at: OffsetDateTime,
    #[serde(with = "rfc3339")]
    updated_at: OffsetDateTime,
}

#[derive(Deserialize)]
struct Issue {
    user: Option<User>,
}

impl Comment {
    pub fn text(&self) -> String {
        visible(self.body.as_deref().unwrap_or_default())
    }

    pub fn login(&self) -> &str {
        self.user.as_ref().map_or("ghost", |it| &it.login)
    }

    /// With a personal token, only the marker tells the bridge's comments from a writer's.
    pub fn has_marker(&self) -> bool {
        self.body
            .as_ref()
            .is_some_and(|it| it.starts_with("<!-- devart:"))
    }

    /// GitHub's times are whole seconds, so an edit in the same second may have come later.
    pub fn is_edited_since(&self, time: OffsetDateTime) -> bool {
        self.updated_at > self.created_at && self.updated_at >= time
    }
}

impl Turn {
    /// The comments of writers and of the issue's author that the sender could see, and that no
    /// earlier turn has.
    pub(super) async fn comments(
        &mut self,
        remote: &Remote<'_>,
        work: &Work,
        event: &Event,
    ) -> Result<Vec<String>, Refusal> {
        let on_pull = work.pull_number.filter(|_| event.issue.is_none());
        let Some(number) = on_pull.or(work.issue_number) else {
            return Ok(Vec::new());
        };
        let path = format!("/issues/{number}/comments");
        let trigger = event.comment.as_ref().and_then(|it| it.id);
        let mut comments: Vec<Comment> = remote.list(&path).await?;
        comments.retain(|it| {
            let is_new = |since| it.created_at > since || it.is_edited_since(since);
            let is_earlier = it.created_at <= event.at && trigger.is_none_or(|id| it.id < id);
            event.since.is_none_or(is_new) && is_earlier && !it.has_marker()
        });
        let mut parts = Vec::new();
        if comments.is_empty() {
            return Ok(parts);
        }
        let author = match work.issue_number {
            Some(number) => {
                remote
                    .get::<Issue>(&format!("/issues/{number}"))
                    .await?
                    .user
            }
            None => None,
        };
        // GitHub attributes the texts of all deleted accounts to one user.
        let author = author.map(|it| it.login).filter(|it| it != "ghost");
        for it in &comments {
            let role = if it.is_edited_since(event.at) {
                continue;
            } else if self.is_by_writer(remote, it.user.as_ref()).await? {
                ""
            } else if author.as_deref() == Some(it.login()) {
                " (the issue's author, without write access)"
            } else {
                continue;
            };
            parts.push(format!("Comment by {}{role}:\n\n{}", it.login(), it.text()));
        }
        parts.extend(left_out(comments.len() - parts.len()));
        Ok(parts)
    }
}

pub fn left_out(count: usize) -> Option<String> {
    let comments = match count {
        0 => return None,
        1 => "comment is",
        _ => "comments are",
    };
    Some(format!(
        "({count} other {comments} left out: not by a writer, or edited after the request.)"
    ))
}
