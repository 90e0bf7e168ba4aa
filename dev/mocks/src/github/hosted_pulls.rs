//! The pull requests of a hosted repository: their conflicts, merges, edits, reviewers and replies.

use anyhow::{Context, Result};
use serde_json::{Value, json};

use super::answers::{now, user};
use super::hosted::Hosted;
use super::seen::visible;
use super::world::{Asked, Reply, author, unfit};

/// Above the ids of users' comments and reviews.
const FIRST_REPLY_ID: usize = 1_000_000_000;

impl Hosted {
    pub fn read_pull(&mut self, number: u64) -> Option<Value> {
        let mut pull = self.describe("pull", number)?;
        if self.merge_delay > 0 {
            self.merge_delay -= 1;
        } else if let Ok(tree) = self
            .bare
            .merge(pull["base"]["ref"].as_str()?, pull["head"]["sha"].as_str()?)
        {
            pull["mergeable"] = json!(tree.is_some());
            pull["mergeable_state"] = json!(tree.map_or("dirty", |_| "clean"));
        }
        Some(pull)
    }

    pub fn write_pull(&mut self, number: u64, path: &[&str], asked: &Asked) -> Option<Reply> {
        let pull = self.issues.get_mut(&number)?;
        let status = match (asked.method.as_str(), path) {
            ("PATCH", []) => {
                for (name, field) in [("title", &mut pull.title), ("body", &mut pull.body)] {
                    if asked.body[name].is_string() {
                        *field = asked.text(name);
                    }
                }
                if asked.body["state"] == "closed" && pull.state == "open" {
                    (pull.state, pull.queued, pull.updated_at) = ("closed", None, now());
                    pull.last_head = pull.branch.as_ref().and_then(|it| self.bare.head(it));
                }
                200
            }
            ("POST", ["requested_reviewers"]) => {
                let login = asked.body["reviewers"][0].as_str()?;
                if login == pull.author {
                    let message = "Review cannot be requested from pull request author.";
                    return Some(Reply::refusal(422, message));
                }
                pull.reviewers.push(login.to_owned());
                201
            }
            ("POST", ["comments", thread, "replies"]) => {
                let body = asked.text("body");
                return unfit(&body).or_else(|| self.reply(number, thread.parse().ok()?, &body));
            }
            _ => return None,
        };
        Some(Reply::new(status, self.describe("pull", number)?))
    }

    /// GitHub takes replies only to the first comment of a thread.
    fn reply(&mut self, number: u64, thread: u64, body: &str) -> Option<Reply> {
        let mut all = self.line_comments.iter();
        let mut reply = all
            .find(|it| it["id"] == thread && it["in_reply_to_id"].is_null())?
            .clone();
        let id = FIRST_REPLY_ID + self.line_comments.len();
        reply["id"] = json!(id);
        reply["pull_request_review_id"] = json!(id);
        reply["in_reply_to_id"] = json!(thread);
        reply["user"] = user(&author());
        reply["body"] = json!(body);
        reply["created_at"] = json!(now());
        reply["updated_at"] = reply["created_at"].clone();
        self.line_comments.push(reply.clone());
        let seen = json!({"thread": thread, "body": visible(body)});
        self.issues.get_mut(&number)?.replies.push(seen);
        Some(Reply::new(201, reply))
    }

    /// Merges a pull request into its base, with one commit. Only the method `merge` gives that the
    /// branch as a parent.
    pub fn merge(&mut self, number: u64, method: &str) -> Result<()> {
        let pull = self
            .issues
            .get_mut(&number)
            .context("no such pull request")?;
        let branch = pull
            .branch
            .as_deref()
            .context("an issue cannot be merged")?;
        let tree = self
            .bare
            .merge(&pull.base, branch)?
            .context("the pull request has conflicts")?;
        let mut arguments = vec!["commit-tree", &tree, "-m", &pull.title, "-p", &pull.base];
        if method == "merge" {
            arguments.extend(["-p", branch]);
        }
        let commit = self.bare.git(&arguments)?;
        self.bare
            .git(&["update-ref", &format!("refs/heads/{}", pull.base), &commit])?;
        pull.last_head = self.bare.head(branch);
        (pull.state, pull.merged, pull.updated_at) = ("closed", true, now());
        pull.merge_commit = Some(commit);
        Ok(())
    }
}
