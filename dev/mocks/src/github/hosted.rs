//! A repository that was pushed to the mock, with its issues, pull requests and CI jobs.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use serde::Serialize;
use serde_json::{Value, json};

use super::answers::{answer, now, user};
use super::bare::Bare;
use super::git_data;
use super::grants::forbidden;
use super::merges::{MergeRequest, Protection};
use super::rulesets::Ruleset;
use super::world::{Asked, Reply, World, author};

/// A job of GitHub Actions.
pub struct Job {
    pub check_run: Value,
    pub log: String,
    pub annotations: Vec<Value>,
    pub continues_on_error: bool,
}

pub struct Hosted {
    pub id: u32,
    pub name: String,
    pub bare: Bare,
    /// Whether git can fetch it without a token.
    pub is_public: bool,
    pub is_archived: bool,
    pub is_disabled: bool,
    pub topics: Vec<String>,
    /// Whether the caller's role is only "read".
    pub is_read_only: bool,
    /// Whether a fine-grained token was not given it, although the token's owner can write to it.
    pub is_outside_token: bool,
    /// Whether its organization has single sign-on, for which a token is not authorized.
    pub needs_sso: bool,
    pub is_fork: bool,
    pub has_pull_requests: bool,
    /// Whether it has no commit.
    pub is_empty: bool,
    pub rulesets: Vec<Ruleset>,
    pub protection: Protection,
    pub merge_requests: Vec<MergeRequest>,
    pub issues: BTreeMap<u64, Issue>,
    pub reviews: Vec<Value>,
    /// The line comments of users' reviews.
    pub line_comments: Vec<Value>,
    pub jobs: Vec<Job>,
    pub workflow_runs: Vec<Value>,
    pub statuses: Vec<Value>,
    /// How many more reads of a pull request do not know whether it conflicts.
    pub merge_delay: u64,
}

/// An issue, or a pull request if it has a branch.
#[derive(Default, Serialize)]
pub struct Issue {
    pub title: String,
    pub body: String,
    pub author: String,
    pub state: &'static str,
    pub labels: Vec<Value>,
    pub branch: Option<String>,
    /// The branch that a pull request is merged into.
    pub base: String,
    pub draft: bool,
    pub merged: bool,
    #[serde(skip)]
    pub merge_commit: Option<String>,
    /// The head with which a pull request is in the merge queue.
    #[serde(skip)]
    pub queued: Option<String>,
    /// When a draft was last marked ready.
    #[serde(skip)]
    pub ready_at: Option<String>,
    /// Whether GraphQL does not find it, as after GitHub has removed it.
    #[serde(skip)]
    pub is_hidden: bool,
    /// The head with which a pull request was closed.
    #[serde(skip)]
    pub last_head: Option<String>,
    /// One entry for each request for a review.
    pub reviewers: Vec<String>,
    /// The App's replies in review threads.
    pub replies: Vec<Value>,
    /// The time of the last action on it.
    #[serde(skip)]
    pub updated_at: String,
}

impl Hosted {
    fn create(id: u32, name: &str) -> Result<Self> {
        Ok(Self {
            id,
            name: name.to_owned(),
            bare: Bare::create()?,
            is_public: false,
            is_archived: false,
            is_disabled: false,
            topics: Vec::new(),
            is_read_only: false,
            is_outside_token: false,
            needs_sso: false,
            is_fork: false,
            has_pull_requests: true,
            is_empty: true,
            rulesets: Vec::new(),
            protection: Protection::default(),
            merge_requests: Vec::new(),
            issues: BTreeMap::new(),
            reviews: Vec::new(),
            line_comments: Vec::new(),
            jobs: Vec::new(),
            workflow_runs: Vec::new(),
            statuses: Vec::new(),
            merge_delay: 0,
        })
    }

    pub fn json(&self) -> Value {
        let id = self.id;
        let owner = json!({"login": self.name.split('/').next()});
        let known = json!({
            "id": id, "node_id": format!("R_{id}"), "owner": owner, "archived": self.is_archived,
            "disabled": self.is_disabled, "topics": self.topics, "private": !self.is_public,
            "fork": self.is_fork, "has_pull_requests": self.has_pull_requests,
            "permissions": {"admin": false, "pull": true, "push": !self.is_read_only},
        });
        answer("repository", &self.name, known)
    }

    /// Opens an issue, or a pull request from `branch`, and returns its number.
    pub fn open(&mut self, author: &str, fields: &Value, branch: Option<&str>) -> Result<u64> {
        let next = self.issues.keys().last().map_or(1, |it| it + 1);
        let number = fields["number"].as_u64().unwrap_or(next);
        let title = fields["title"].as_str().context("title is missing")?;
        let base = fields["base"].as_str().unwrap_or("main");
        if let Some(branch) = branch {
            let head = self.bare.head(branch).context("head is invalid")?;
            let mut open = self.issues.values().filter(|it| it.state == "open");
            let exists = open.any(|it| it.branch.as_deref() == Some(branch));
            ensure!(!exists, "A pull request already exists for {branch}.");
            ensure!(
                !self.bare.is_ancestor(&head, base),
                "No commits between {base} and {branch}"
            );
            self.bare
                .git(&["update-ref", &format!("refs/pull/{number}/head"), &head])?;
        }
        let issue = Issue {
            title: title.to_owned(),
            body: fields["body"].as_str().unwrap_or_default().to_owned(),
            author: author.to_owned(),
            state: "open",
            branch: branch.map(str::to_owned),
            base: base.to_owned(),
            draft: fields["draft"] == true,
            updated_at: now(),
            ..Issue::default()
        };
        self.issues.insert(number, issue);
        Ok(number)
    }

    /// Describes a number as an `issue` or as a `pull`.
    pub fn describe(&self, kind: &str, number: u64) -> Option<Value> {
        let it = self.issues.get(&number)?;
        let about = format!("{}#{number}", self.name);
        let mut known = json!({
            "id": number, "number": number, "title": it.title, "body": it.body, "state": it.state,
            "user": user(&it.author), "labels": it.labels, "draft": it.draft,
            "updated_at": it.updated_at,
        });
        if kind == "pull" {
            for (side, branch) in [("head", it.branch.as_deref()?), ("base", &it.base)] {
                // The head of a closed pull request no longer follows its branch.
                let sha = match it.last_head.as_ref().filter(|_| side == "head") {
                    Some(sha) => sha.clone(),
                    None => self.bare.head(branch).unwrap_or_default(),
                };
                known[side] = json!({"ref": branch, "sha": sha, "repo": self.json()});
            }
            known["merged"] = json!(it.merged);
            known["merged_at"] = json!(it.merged.then_some(&it.updated_at));
            known["requested_reviewers"] = it.reviewers.iter().map(|it| user(it)).collect();
        } else if it.branch.is_some() {
            known["pull_request"] = answer("pull_links", &about, json!({}));
        }
        Some(answer(kind, &about, known))
    }

    pub fn pulls_from(&self, branch: &str) -> Vec<Value> {
        let pulls = self
            .issues
            .iter()
            .filter(|(_, it)| it.branch.as_deref() == Some(branch));
        pulls
            .filter_map(|(number, _)| self.describe("pull", *number))
            .collect()
    }

    /// A run has the id of its suite.
    fn jobs_of_run(&self, id: u64) -> Value {
        let runs = self.jobs.iter().map(|it| &it.check_run);
        let job = |it: &Value| {
            json!({
                "id": it["id"], "run_id": id, "name": it["name"], "head_sha": it["head_sha"],
                "status": it["status"], "conclusion": it["conclusion"],
            })
        };
        let jobs = Vec::from_iter(runs.filter(|it| it["check_suite"]["id"] == id).map(job));
        json!({"total_count": jobs.len(), "jobs": jobs})
    }

    fn permission_for(&self, path: &[&str]) -> Option<&'static str> {
        let is_issue = |number: &str| {
            let issue = number.parse().ok().and_then(|it| self.issues.get(&it));
            issue.is_some_and(|it| it.branch.is_none())
        };
        Some(match path {
            ["git" | "compare", ..] | ["pulls", _, "merge" | "merge-async", ..] => "contents",
            ["issues", number, ..] if is_issue(number) => "issues",
            ["issues" | "pulls", ..] => "pull_requests",
            ["actions", ..] => "actions",
            ["commits", _, "status"] => "statuses",
            ["commits" | "check-runs", ..] => "checks",
            _ => return None,
        })
    }

    fn respond(&mut self, path: &[&str], asked: &Asked) -> Option<Reply> {
        let ok = |body| Reply::new(200, body);
        Some(match (asked.method.as_str(), path) {
            (_, ["pulls", ..]) if !self.has_pull_requests => Reply::refusal(404, "Not Found"),
            (_, ["git", ..]) if self.is_empty => Reply::refusal(409, "Git Repository is empty."),
            ("POST", ["git", "refs"]) if self.forbids(&asked.text("ref"), false, asked) => {
                Reply::refusal(422, "Repository rule violations found")
            }
            ("GET", ["rules", "branches", branch @ ..]) => {
                self.rules_of_branch(&branch.join("/"), asked)
            }
            ("GET", ["rulesets", id]) => ok(self.ruleset(id.parse().ok()?)?),
            (_, ["git" | "compare", ..]) => git_data::respond(&self.bare, path, asked),
            ("GET", []) => ok(self.json()),
            ("GET", ["issues", number]) => ok(self.describe("issue", number.parse().ok()?)?),
            ("POST", ["issues", number, "labels"]) => {
                let labels = &mut self.issues.get_mut(&number.parse().ok()?)?.labels;
                for name in asked.body["labels"].as_array()? {
                    labels.retain(|it| it["name"] != *name);
                    labels.push(json!({"name": name}));
                }
                ok(json!(labels))
            }
            ("GET", ["pulls", number]) => ok(self.read_pull(number.parse().ok()?)?),
            (_, ["pulls", number, rest @ ..]) if matches!(rest, ["merge" | "merge-async", ..]) => {
                self.answer_merge(number.parse().ok()?, rest, asked)?
            }
            ("PATCH" | "POST", ["pulls", number, rest @ ..]) => {
                self.write_pull(number.parse().ok()?, rest, asked)?
            }
            ("GET", ["pulls"]) => {
                let mut pulls = self.pulls_from(asked.parameter("head")?.split_once(':')?.1);
                let state = asked
                    .parameter("state")
                    .unwrap_or_else(|| "open".to_owned());
                pulls.retain(|it| state == "all" || it["state"] == state);
                for pull in pulls.iter_mut().filter_map(Value::as_object_mut) {
                    pull.remove("merged");
                }
                asked.page(pulls)
            }
            ("POST", ["pulls"]) if self.bare.head(&asked.text("base")).is_none() => {
                Reply::invalid("base is invalid")
            }
            ("POST", ["pulls"]) => {
                match self.open(&author(), &asked.body, Some(&asked.text("head"))) {
                    Ok(number) => Reply::new(201, self.describe("pull", number)?),
                    Err(error) => Reply::invalid(&error.to_string()),
                }
            }
            ("GET", ["commits", sha, "status"]) => {
                let statuses: Vec<_> = self
                    .statuses
                    .iter()
                    .filter(|it| it["sha"] == *sha)
                    .collect();
                let repository = self.json();
                ok(json!({
                    "state": statuses.last().map_or(&json!("pending"), |it| &it["state"]),
                    "sha": sha, "total_count": statuses.len(), "statuses": statuses,
                    "url": repository["url"], "commit_url": repository["url"],
                    "repository": repository,
                }))
            }
            ("GET", ["check-runs", id, "annotations"]) => {
                let id: u64 = id.parse().ok()?;
                let job = self.jobs.iter().find(|it| it.check_run["id"] == id)?;
                asked.page(job.annotations.clone())
            }
            ("GET", ["actions", "runs"]) => {
                let (head, runs) = (asked.parameter("head_sha"), self.workflow_runs.iter());
                let is_asked =
                    |it: &&Value| head.as_ref().is_none_or(|head| it["head_sha"] == *head);
                let runs: Vec<_> = runs.filter(is_asked).collect();
                ok(json!({"total_count": runs.len(), "workflow_runs": runs}))
            }
            ("GET", ["actions", "runs", id, "jobs"]) => ok(self.jobs_of_run(id.parse().ok()?)),
            ("GET", ["actions", "jobs", id, "logs"]) => {
                // Another host name, because GitHub keeps logs outside its API.
                let storage = asked.host.replace("127.0.0.1", "localhost");
                Reply::new(302, Value::Null)
                    .with("location", format!("http://{storage}/_logs/{id}"))
            }
            _ => return None,
        })
    }
}

impl World {
    /// Creates a repository. Its id comes from its name, so that it is the same after a restart.
    pub fn host(&mut self, name: &str) -> Result<()> {
        let bytes = name.bytes();
        let mut id = bytes.fold(0_u32, |id, it| id.wrapping_mul(31) ^ u32::from(it));
        while self.by_id(id).is_some() {
            id = id.wrapping_add(1);
        }
        self.hosted
            .insert(name.to_owned(), Hosted::create(id, name)?);
        Ok(())
    }

    /// Enforces permissions and rate limits in a hosted repository, and serves its own routes.
    pub fn answer_hosted(
        &mut self,
        repository: &str,
        path: &[&str],
        asked: &Asked,
    ) -> Option<Reply> {
        let hosted = self.hosted.get_mut(repository)?;
        if !self.grants.is_replicated(&asked.token) {
            return Some(Reply::refusal(404, "Not Found"));
        }
        if hosted.is_disabled {
            return Some(Reply::refusal(403, "Repository access blocked"));
        }
        if hosted.needs_sso && asked.has_personal_token() {
            let words = "Resource protected by organization SAML enforcement.";
            return Some(Reply::refusal(403, words));
        }
        if !self
            .grants
            .allows(&asked.token, repository, "workflows", true)
            && git_data::changes_workflows(&hosted.bare, path, asked)
        {
            return Some(forbidden(asked));
        }
        let (permission, writes) = (hosted.permission_for(path), asked.method != "GET");
        if permission.is_some_and(|it| !self.grants.allows(&asked.token, repository, it, writes)) {
            return Some(forbidden(asked));
        }
        let lacks_grant = match permission {
            Some("checks") => writes || !hosted.is_public,
            _ => writes && hosted.is_outside_token,
        };
        if lacks_grant && asked.token.starts_with("github_pat_") {
            return Some(forbidden(asked));
        }
        if writes && hosted.is_archived {
            return Some(Reply::refusal(
                403,
                "Repository was archived so is read-only.",
            ));
        }
        if writes && hosted.is_read_only && permission == Some("contents") {
            return Some(Reply::refusal(404, "Not Found"));
        }
        let throttled = writes.then(|| self.grants.throttle()).flatten();
        let reply = throttled.or_else(|| hosted.respond(path, asked))?;
        if self.deliveries.has_no_url && path == ["pulls"] && reply.status == 201 {
            let payload = json!({
                "action": "opened", "number": reply.body["number"], "pull_request": reply.body,
                "repository": hosted.json(), "sender": user(&author()), "installation": {"id": 1},
            });
            let webhook = json!({"event": "pull_request", "payload": payload});
            self.deliveries.record_event(&webhook, Duration::ZERO);
        }
        Some(reply)
    }

    pub fn log(&self, job: u64) -> Option<String> {
        let mut jobs = self.hosted.values().flat_map(|it| &it.jobs);
        jobs.find(|it| it.check_run["id"] == job)
            .map(|it| it.log.clone())
    }
}
