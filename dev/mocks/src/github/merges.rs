//! Whether a pull request can be merged, and the routes and the queue that merge it.

use std::collections::BTreeMap;

use anyhow::{Context, Result, ensure};
use serde::Deserialize;
use serde_json::{Value, json};

use super::answers::now;
use super::hosted::Hosted;
use super::user_reviews::on_pull;
use super::world::{Asked, Reply};

/// A repository's rules for merging into any branch.
#[derive(Default, Deserialize)]
#[serde(default)]
#[expect(clippy::struct_excessive_bools, reason = "independent settings")]
pub struct Protection {
    pub required_reviews: usize,
    /// The names of jobs and statuses.
    pub required_checks: Vec<String>,
    /// Whether a branch must be up to date.
    pub strict: bool,
    pub merge_queue: bool,
    /// The allowed methods, or all if it is empty.
    pub methods: Vec<String>,
    /// Whether the caller may always bypass these rules.
    pub bypass: bool,
    /// Whether the server is too old for `merge-async`.
    pub no_merge_async: bool,
    /// Whether it is an Enterprise Server with a pre-receive hook.
    pub has_hooks: bool,
    /// A query with more pull requests exceeds its resources, and returns partial data.
    pub pulls_in_query: Option<usize>,
}

/// A request of `merge-async`. It runs when its result is first read.
pub struct MergeRequest {
    number: u64,
    body: Value,
    result: Option<Value>,
}

impl Protection {
    pub fn allows(&self, method: &str) -> bool {
        self.methods.is_empty() || self.methods.iter().any(|it| it == method)
    }
}

impl Hosted {
    pub fn head_of(&self, number: u64) -> Option<String> {
        let pull = self.issues.get(&number)?;
        let head = || self.bare.head(pull.branch.as_ref()?);
        pull.last_head.clone().or_else(head)
    }

    /// Each writer's last review that approves or requests changes.
    pub fn opinions(&self, number: u64, readers: &[String]) -> Vec<Value> {
        let mut last = BTreeMap::new();
        for review in on_pull(Some(&self.reviews), &number.to_string()) {
            let login = review["user"]["login"].as_str().unwrap_or_default();
            let is_writer = login != "stranger" && readers.iter().all(|it| it != login);
            if is_writer && review["state"] != "COMMENTED" {
                last.insert(login.to_owned(), review);
            }
        }
        last.into_values().collect()
    }

    /// `None` unless a rule requires reviews.
    pub fn review_decision(&self, number: u64) -> Option<&'static str> {
        let opinions = self.opinions(number, &[]);
        let count = |state: &str| opinions.iter().filter(|it| it["state"] == state).count();
        Some(match self.protection.required_reviews {
            0 => return None,
            _ if count("CHANGES_REQUESTED") > 0 => "CHANGES_REQUESTED",
            required if count("APPROVED") < required => "REVIEW_REQUIRED",
            _ => "APPROVED",
        })
    }

    /// `mergeStateStatus` of an open pull request. It ignores who may bypass the rules.
    pub fn merge_state(&self, number: u64) -> Option<&'static str> {
        let (base, head) = (&self.issues.get(&number)?.base, self.head_of(number)?);
        let jobs = self.jobs.iter().map(|it| &it.check_run);
        let jobs = jobs.filter(|it| it["head_sha"] == head);
        let statuses = self.statuses.iter().filter(|it| it["sha"] == head);
        let checks: Vec<_> = jobs
            .map(|it| (&it["name"], it["conclusion"] == "success"))
            .chain(statuses.map(|it| (&it["context"], it["state"] == "success")))
            .collect();
        let has_passed = |name: &String| checks.contains(&(&json!(name), true));
        let is_reviewed = matches!(self.review_decision(number), None | Some("APPROVED"));
        Some(if self.bare.merge(base, &head).ok()?.is_none() {
            "DIRTY"
        } else if self.protection.strict && !self.bare.is_ancestor(base, &head) {
            "BEHIND"
        } else if !is_reviewed || !self.protection.required_checks.iter().all(has_passed) {
            "BLOCKED"
        } else if checks.iter().any(|it| !it.1) {
            "UNSTABLE"
        } else if self.protection.has_hooks {
            "HAS_HOOKS"
        } else {
            "CLEAN"
        })
    }

    pub fn answer_merge(&mut self, number: u64, path: &[&str], asked: &Asked) -> Option<Reply> {
        match (asked.method.as_str(), path) {
            (_, ["merge-async", ..]) if self.protection.no_merge_async => {
                Some(Reply::refusal(404, "Not Found"))
            }
            ("PUT", ["merge"]) => self.merge_at_once(number, &asked.body),
            ("PUT", ["merge-async"]) => self.request_merge(number, &asked.body),
            ("GET", ["merge-async", id]) => Some(Reply::new(200, self.run(id.parse().ok()?)?)),
            _ => None,
        }
    }

    /// The older route. It succeeds for any `sha` once the pull request is merged, and a caller who
    /// may bypass the rules does so without asking.
    fn merge_at_once(&mut self, number: u64, body: &Value) -> Option<Reply> {
        if !self.issues.get(&number)?.merged {
            if body["sha"].is_string() && body["sha"] != self.head_of(number)? {
                return Some(Reply::refusal(409, "Head branch was modified."));
            }
            let bypasses = self.protection.bypass;
            if self.protection.merge_queue && !bypasses {
                let words = "Changes must be made through the merge queue";
                return Some(Reply::refusal(405, words));
            }
            let outcome = self.check_rules(number, body, bypasses);
            if let Err(error) = outcome.and_then(|()| self.merge(number, method(body))) {
                return Some(Reply::refusal(405, &error.to_string()));
            }
        }
        let sha = &self.issues[&number].merge_commit;
        let merged = json!({"sha": sha, "merged": true, "message": "Pull Request merged"});
        Some(Reply::new(200, merged))
    }

    fn request_merge(&mut self, number: u64, body: &Value) -> Option<Reply> {
        let pull = self.issues.get(&number)?;
        let mut requests = self.merge_requests.iter();
        let pending = requests.position(|it| it.number == number && it.result.is_none());
        let (status, id) = if pull.merged || pull.queued.is_some() {
            return Some(Reply::new(200, self.success(number)));
        } else if pull.state != "open" || pull.draft {
            let failed = result("failed", "Pull request is closed, or still a draft.");
            return Some(Reply::new(400, failed));
        } else if let Some(id) = pending {
            (409, id)
        } else {
            let mut body = body.clone();
            if body["sha"].is_null() {
                body["sha"] = json!(self.head_of(number));
            }
            let result = None;
            self.merge_requests.push(MergeRequest {
                number,
                body,
                result,
            });
            (202, self.merge_requests.len() - 1)
        };
        let body = &self.merge_requests[id].body;
        let details = json!({
            "message": "Merge request enqueued.", "uuid": id.to_string(),
            "merge_method": method(body), "merge_action": "default",
            "expected_head_sha": body["sha"],
        });
        let pending = json!({"status": "pending", "details": details});
        Some(Reply::new(status, pending))
    }

    fn run(&mut self, id: usize) -> Option<Value> {
        let request = self.merge_requests.get(id)?;
        if request.result.is_none() {
            let (number, body) = (request.number, request.body.clone());
            self.merge_requests[id].result = Some(match self.merge_or_enqueue(number, &body) {
                Ok(()) => self.success(number),
                Err(error) => result("failed", &error.to_string()),
            });
        }
        self.merge_requests[id].result.clone()
    }

    fn merge_or_enqueue(&mut self, number: u64, body: &Value) -> Result<()> {
        let head = self.head_of(number).context("The branch was deleted.")?;
        ensure!(body["sha"] == head, "Head branch was modified.");
        let bypasses = self.protection.bypass && body["bypass_rules"] == true;
        self.check_rules(number, body, bypasses)?;
        if !self.protection.merge_queue || bypasses {
            return self.merge(number, method(body));
        }
        let pull = self.issues.get_mut(&number).context("no pull request")?;
        (pull.queued, pull.updated_at) = (Some(head), now());
        Ok(())
    }

    fn check_rules(&self, number: u64, body: &Value, bypasses: bool) -> Result<()> {
        let (pull, state) = (&self.issues[&number], self.merge_state(number));
        ensure!(
            pull.state == "open" && !pull.draft && state != Some("DIRTY"),
            "Pull Request is not mergeable"
        );
        ensure!(
            self.protection.merge_queue || self.protection.allows(method(body)),
            "This merge method is not allowed on this repository."
        );
        ensure!(
            bypasses
                || matches!(state, Some("CLEAN" | "HAS_HOOKS" | "UNSTABLE"))
                    && self.rulesets_allow(&pull.base, method(body)),
            "Repository rule violations found"
        );
        Ok(())
    }

    fn success(&self, number: u64) -> Value {
        let Some(commit) = &self.issues[&number].merge_commit else {
            return result("enqueued", "Pull request is in the merge queue.");
        };
        let mut merged = result("merged", "Pull request was merged.");
        merged["details"]["sha"] = json!(commit);
        merged
    }

    /// The queue merges a pull request, or ejects it.
    pub fn leave_queue(&mut self, number: u64, is_merged: bool) -> Result<()> {
        let pull = self.issues.get_mut(&number).context("no pull request")?;
        pull.queued.take().context("it is not in the merge queue")?;
        match is_merged {
            true => self.merge(number, "squash"),
            false => Ok(()),
        }
    }
}

fn method(body: &Value) -> &str {
    body["merge_method"].as_str().unwrap_or("merge")
}

fn result(status: &str, message: &str) -> Value {
    json!({"status": status, "details": {"message": message}})
}
