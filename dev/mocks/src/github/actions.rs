//! The actions of users and CI on the mock. Each returns the webhook that GitHub would send.
//! For an App without a URL that webhook is also put into the delivery log, unless `is_logged` is
//! false.

use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use serde_json::{Value, json};

use super::answers::{answer, now, user};
use super::bare::NO_OBJECT;
use super::hosted::{Hosted, Job};
use super::world::World;

type Webhook = (&'static str, Value);

struct Action<'a> {
    fields: &'a Value,
    sender: &'a str,
    /// The id of the object that the action creates.
    id: u64,
}

impl World {
    pub fn act(&mut self, fields: &Value) -> Result<Value> {
        let name = fields["repository"]
            .as_str()
            .context("repository is missing")?;
        let sender = fields["sender"].as_str().unwrap_or("octocat");
        let action = Action {
            fields,
            sender,
            id: self.next_id(),
        };
        let kind = action.text("action", "");
        if self.hosted.is_empty() {
            // Only an App that works on issues asks for this.
            self.grants.permissions["workflows"] = json!("write");
        }
        if matches!(kind, "push" | "settings") && !self.hosted.contains_key(name) {
            self.host(name)?;
        }
        let old = name;
        let name = match kind {
            "rename" => action.text("name", ""),
            _ => name,
        };
        if name != old {
            self.rename(old, name)?;
        }
        let hosted = self.hosted.get_mut(name);
        let hosted = hosted.with_context(|| format!("{name} does not exist: push to it first"))?;
        let repository = hosted.json();
        if let Some(issue) = hosted.issues.get_mut(&action.number()) {
            issue.updated_at = now();
        }
        let (event, mut payload) = match kind {
            "push" => action.push(hosted)?,
            "open_issue" | "open_pull" => {
                let number = hosted.open(sender, fields, fields["branch"].as_str())?;
                changed(hosted, number, "opened")
            }
            "merge" => {
                hosted.merge(action.number(), "merge")?;
                changed(hosted, action.number(), "closed")
            }
            "protect" => {
                hosted.protection = serde_json::from_value(fields.clone())?;
                ("repository_ruleset", json!({"action": "edited"}))
            }
            "leave_queue" => {
                hosted.leave_queue(action.number(), fields["merged"] == true)?;
                changed(hosted, action.number(), "dequeued")
            }
            "edit_pull" => action.edit_pull(hosted)?,
            "settings" => action.settings(hosted)?,
            "rename" => {
                let changes = json!({"repository": {"name": {"from": old.rsplit('/').next()}}});
                (
                    "repository",
                    json!({"action": "renamed", "changes": changes}),
                )
            }
            "install" => {
                self.installations.install(name, fields)?;
                let is_suspended = fields["suspended"] == true;
                let action = if is_suspended { "suspend" } else { "created" };
                let payload = json!({"action": action, "installation": self.installation(name)});
                ("installation", payload)
            }
            "set_base" => {
                let pull = hosted.issues.get_mut(&action.number()).context(NO_ISSUE)?;
                action.text("base", "main").clone_into(&mut pull.base);
                changed(hosted, action.number(), "edited")
            }
            "label" => action.label(hosted)?,
            "close" => action.close(hosted)?,
            "reopen" => {
                let issue = hosted.issues.get_mut(&action.number()).context(NO_ISSUE)?;
                ensure!(!issue.merged, "a merged pull request cannot be reopened");
                (issue.state, issue.last_head) = ("open", None);
                changed(hosted, action.number(), "reopened")
            }
            "review" => action.review(hosted)?,
            "check" => action.check(hosted)?,
            "status" => action.status(hosted)?,
            "comment" => {
                let issue = hosted
                    .describe("issue", action.number())
                    .context(NO_ISSUE)?;
                let comment =
                    self.comment_by(name, action.number(), sender, action.text("body", ""));
                (
                    "issue_comment",
                    json!({"action": "created", "issue": issue, "comment": comment}),
                )
            }
            "edit_comment" => self.edit_comment(name, &action)?,
            "permissions" => self.accept(name, &fields["permissions"]),
            _ => bail!(
                "action must be push, open_issue, open_pull, label, comment, close, reopen, review, \
                 check, edit_comment, status, merge, set_base, edit_pull, leave_queue, protect, \
                 settings, rename, install or permissions"
            ),
        };
        payload["repository"] = repository;
        payload["sender"] = user(sender);
        payload["installation"]["id"] = json!(self.installations.id_of(name));
        let webhook = json!({"event": event, "payload": payload});
        if self.deliveries.has_no_url && fields["is_logged"] != false {
            self.deliveries.record_event(&webhook, Duration::ZERO);
        }
        Ok(webhook)
    }

    fn edit_comment(&mut self, repository: &str, action: &Action) -> Result<Webhook> {
        let about = format!("{repository}#{}", action.number());
        let mut comments = self
            .pulls
            .get_mut(&about)
            .context(NO_ISSUE)?
            .comments
            .iter_mut();
        let comment = comments
            .find(|it| action.fields["id"] == it.id)
            .context("no comment has this id")?;
        comment.edit(action.text("body", "").to_owned());
        Ok((
            "issue_comment",
            json!({"action": "edited", "comment": comment.json(&about)}),
        ))
    }

    fn accept(&mut self, repository: &str, changes: &Value) -> Webhook {
        if let Some(permissions) = self.grants.permissions.as_object_mut() {
            permissions.extend(changes.as_object().cloned().unwrap_or_default());
            permissions.retain(|_, level| !level.is_null());
        }
        let installation = self.installation(repository);
        (
            "installation",
            json!({"action": "new_permissions_accepted", "installation": installation}),
        )
    }
}

const NO_ISSUE: &str = "no issue or pull request has this number";

fn changed(hosted: &Hosted, number: u64, action: &str) -> Webhook {
    match hosted.describe("pull", number) {
        Some(pull) => (
            "pull_request",
            json!({"action": action, "number": number, "pull_request": pull}),
        ),
        None => (
            "issues",
            json!({"action": action, "issue": hosted.describe("issue", number)}),
        ),
    }
}

/// Gives a workflow run the worst state of its jobs, other than those with `continue_on_error`.
fn update_run(hosted: &mut Hosted, suite: &Value) {
    let jobs = hosted
        .jobs
        .iter()
        .filter(|it| !it.continues_on_error)
        .map(|it| &it.check_run);
    let jobs = jobs.filter(|it| it["check_suite"]["id"] == *suite);
    let rank = |it: &&Value| match it["conclusion"].as_str() {
        None => 0,
        Some("failure" | "timed_out") => 1,
        Some("success") => 3,
        Some(_) => 2,
    };
    let mut runs = hosted.workflow_runs.iter_mut();
    let run = runs.find(|it| it["check_suite_id"] == *suite);
    if let (Some(run), Some(worst)) = (run, jobs.min_by_key(rank)) {
        run["status"] = worst["status"].clone();
        run["conclusion"] = worst["conclusion"].clone();
        run["updated_at"] = json!(now());
    }
}

impl Action<'_> {
    fn text(&self, name: &str, default: &'static str) -> &str {
        self.fields[name].as_str().unwrap_or(default)
    }

    fn number(&self) -> u64 {
        self.fields["number"].as_u64().unwrap_or_default()
    }

    /// Each of `files` is a text, null to delete it, or `{"commit": ID}` for a submodule. `tag` adds
    /// an annotated tag, and `public` sets the repository's visibility. `merge_delay` is the number of
    /// reads for which pull requests do not know whether they conflict.
    fn push(&self, hosted: &mut Hosted) -> Result<Webhook> {
        hosted.is_public = self.fields["public"].as_bool().unwrap_or(hosted.is_public);
        hosted.is_empty = false;
        hosted.merge_delay = self.fields["merge_delay"].as_u64().unwrap_or_default();
        let (bare, branch) = (&hosted.bare, self.text("branch", "main"));
        let mut pulls = hosted.issues.values();
        ensure!(
            !pulls.any(|it| it.queued.is_some() && it.branch.as_deref() == Some(branch)),
            "a branch in the merge queue takes no push"
        );
        let before = bare.head(branch);
        let parent = before.clone().or_else(|| bare.head("main"));
        let mut entries = Vec::new();
        for (path, text) in self.fields["files"]
            .as_object()
            .context("files is missing")?
        {
            if let Some(commit) = text["commit"].as_str() {
                entries.push((path.as_str(), "160000", Some(commit.to_owned())));
                continue;
            }
            let blob = text.as_str().map(|it| bare.write_blob(it.as_bytes()));
            entries.push((path.as_str(), "100644", blob.transpose()?));
        }
        let tree = bare.write_tree(parent.as_deref(), &entries)?;
        let after = bare.write_commit(
            &tree,
            parent.as_deref(),
            self.text("message", "Change files"),
        )?;
        let name = format!("refs/heads/{branch}");
        bare.git(&["update-ref", &name, &after])?;
        if let Some(tag) = self.fields["tag"].as_str() {
            bare.git(&["tag", "--message", tag, "--", tag, &after])?;
        }
        let before = before.as_deref().unwrap_or(NO_OBJECT);
        Ok((
            "push",
            json!({"ref": name, "before": before, "after": after}),
        ))
    }

    /// Replaces `archived`, `disabled`, `read_only`, `outside_token`, `needs_sso`, `fork`,
    /// `has_pull_requests`, `topics` and `rulesets`. A new repository is empty.
    fn settings(&self, hosted: &mut Hosted) -> Result<Webhook> {
        hosted.is_archived = self.fields["archived"] == true;
        hosted.is_disabled = self.fields["disabled"] == true;
        let topics: Option<_> = serde_json::from_value(self.fields["topics"].clone())?;
        hosted.topics = topics.unwrap_or_default();
        hosted.is_read_only = self.fields["read_only"] == true;
        hosted.is_outside_token = self.fields["outside_token"] == true;
        hosted.needs_sso = self.fields["needs_sso"] == true;
        hosted.is_fork = self.fields["fork"] == true;
        hosted.has_pull_requests = self.fields["has_pull_requests"] != false;
        let rulesets: Option<_> = serde_json::from_value(self.fields["rulesets"].clone())?;
        hosted.rulesets = rulesets.unwrap_or_default();
        Ok(("repository", json!({"action": "edited"})))
    }

    /// Sets `draft` or `hidden`, or requests the review of a `reviewer`.
    fn edit_pull(&self, hosted: &mut Hosted) -> Result<Webhook> {
        let pull = hosted.issues.get_mut(&self.number()).context(NO_ISSUE)?;
        if pull.draft && self.fields["draft"] == false {
            pull.ready_at = Some(now());
        }
        pull.draft = self.fields["draft"].as_bool().unwrap_or(pull.draft);
        pull.is_hidden = self.fields["hidden"] == true;
        let reviewer = self.fields["reviewer"].as_str();
        pull.reviewers.extend(reviewer.map(str::to_owned));
        Ok(changed(hosted, self.number(), "edited"))
    }

    fn label(&self, hosted: &mut Hosted) -> Result<Webhook> {
        let label = json!({"name": self.text("label", "devart")});
        let issue = hosted.issues.get_mut(&self.number()).context(NO_ISSUE)?;
        issue.labels.retain(|it| *it != label);
        issue.labels.push(label.clone());
        let (event, mut payload) = changed(hosted, self.number(), "labeled");
        payload["label"] = label;
        Ok((event, payload))
    }

    fn close(&self, hosted: &mut Hosted) -> Result<Webhook> {
        let issue = hosted.issues.get_mut(&self.number()).context(NO_ISSUE)?;
        (issue.state, issue.merged) = ("closed", self.fields["merged"] == true);
        issue.last_head = issue.branch.as_ref().and_then(|it| hosted.bare.head(it));
        Ok(changed(hosted, self.number(), "closed"))
    }

    fn review(&self, hosted: &mut Hosted) -> Result<Webhook> {
        let pull = hosted.describe("pull", self.number()).context(NO_ISSUE)?;
        let (about, head) = (
            format!("{}#{}", hosted.name, self.number()),
            &pull["head"]["sha"],
        );
        let known = json!({
            "id": self.id, "body": self.fields["body"], "user": user(self.sender),
            "state": self.text("state", "changes_requested"), "commit_id": head,
            "submitted_at": now(),
        });
        let review = answer("review", &about, known);
        hosted.add_review(&about, &review, &self.fields["comments"])?;
        Ok((
            "pull_request_review",
            json!({"action": "submitted", "review": review, "pull_request": pull}),
        ))
    }

    /// Ends a job of the `workflow` with this id. Each `event` starts a run with its own suite.
    /// `annotation` is a message, such as the reason for a cancellation. `webhook` can be `check_run`.
    /// With `running`, it starts the job instead.
    fn check(&self, hosted: &mut Hosted) -> Result<Webhook> {
        let (branch, name) = (self.text("branch", "main"), self.text("name", "test"));
        let head = hosted
            .bare
            .head(branch)
            .context("the branch does not exist")?;
        let mut known = json!({
            "id": self.id, "name": name, "head_sha": head, "status": "completed",
            "conclusion": self.text("conclusion", "failure"),
            "app": {"id": 15368, "slug": "github-actions"},
        });
        if self.fields["running"] == true {
            (known["status"], known["conclusion"]) = (json!("in_progress"), Value::Null);
        }
        let suite = self.check_suite(hosted, branch, &head);
        let message = self.fields.get("annotation").into_iter();
        let annotations: Vec<_> = message
            .map(|it| answer("annotation", &hosted.name, json!({"message": it})))
            .collect();
        let mut check_run = answer("check_run", &hosted.name, known.clone());
        check_run["check_suite"]["id"] = suite.clone();
        check_run["output"]["annotations_count"] = json!(annotations.len());
        hosted.jobs.retain(|it| {
            it.check_run["name"] != name || it.check_run["check_suite"]["id"] != suite
        });
        let log = self.text("log", "").to_owned();
        hosted.jobs.push(Job {
            check_run: check_run.clone(),
            log,
            annotations,
            continues_on_error: self.fields["continue_on_error"] == true,
        });
        update_run(hosted, &suite);
        if self.fields["webhook"] == "check_run" {
            check_run["check_suite"]["head_branch"] = json!(branch);
            return Ok((
                "check_run",
                json!({"action": "completed", "check_run": check_run}),
            ));
        }
        known["id"] = suite;
        known["head_branch"] = json!(branch);
        known["updated_at"] = json!(now());
        known["pull_requests"] = json!(hosted.pulls_from(branch));
        Ok((
            "check_suite",
            json!({"action": "completed", "check_suite": known}),
        ))
    }

    /// The id of the suite of the job's workflow run, which begins with its first job.
    fn check_suite(&self, hosted: &mut Hosted, branch: &str, head: &str) -> Value {
        let workflow = self.fields["workflow"].as_u64().unwrap_or(1);
        let event = self.text("event", "push");
        let mut runs = hosted.workflow_runs.iter();
        if let Some(run) = runs.find(|it| {
            it["workflow_id"] == workflow && it["event"] == event && it["head_sha"] == head
        }) {
            return run["check_suite_id"].clone();
        }
        let known = json!({
            "id": self.id, "check_suite_id": self.id, "workflow_id": workflow, "event": event,
            "name": "CI", "head_sha": head, "head_branch": branch, "repository": hosted.json(),
            "head_repository": hosted.json(),
        });
        hosted
            .workflow_runs
            .push(answer("workflow_run", &hosted.name, known));
        json!(self.id)
    }

    fn status(&self, hosted: &mut Hosted) -> Result<Webhook> {
        let (branch, name) = (self.text("branch", "main"), self.text("name", "test"));
        let head = hosted
            .bare
            .head(branch)
            .context("the branch does not exist")?;
        let known = json!({
            "id": self.id, "sha": head, "context": name, "state": self.text("state", "failure"),
            "description": self.fields["description"], "target_url": null, "updated_at": now(),
            "branches": [{"name": branch, "commit": {"sha": head}}],
        });
        let status = answer("status", &hosted.name, known);
        hosted
            .statuses
            .retain(|it| it["context"] != name || it["sha"] != head);
        hosted.statuses.push(status.clone());
        Ok(("status", status))
    }
}
