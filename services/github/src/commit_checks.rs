//! Reads whether the checks of a commit have passed.
//!
//! A fine-grained token has no permission for check runs. So the runs of Actions and the statuses
//! count for every credential, and the check runs of other Apps only where they can be read.

use std::collections::{BTreeMap, HashMap};
use std::sync::{Mutex, MutexGuard, PoisonError};

use hyper::header::ETAG;
use serde::Serialize;
use serde_json::Value;

use crate::access::PAGE;
use crate::hidden_text::printable;
use crate::markdown::short;
use crate::pull_facts::Facts;
use crate::refusal::{OfGithub, Refusal};
use crate::remote::Remote;

/// At this size the cache is emptied.
const MOST_LISTS: usize = 20_000;
const MOST_PAGES: usize = 10;
const LONGEST_NAME: usize = 100;
/// The events of the runs that a push starts, itself or through another run.
const AFTER_PUSH: [&str; 4] = ["push", "workflow_run", "deployment", "deployment_status"];

#[derive(Default, Serialize)]
pub struct Checks {
    failed: Vec<String>,
    running: Vec<String>,
    passed: usize,
    /// The failed jobs of runs that have passed, as with `continue-on-error`.
    tolerated: Vec<String>,
    /// Those of `failed` that can start a turn.
    failures: Vec<Failure>,
    /// Why some could not be read.
    problem: Option<String>,
}

#[derive(Serialize)]
struct Failure {
    key: String,
    at: Value,
}

#[derive(Clone)]
struct Check {
    /// A newer check with the same key replaces it.
    key: String,
    id: u64,
    name: String,
    /// `None` while it runs.
    conclusion: Option<String>,
    at: Value,
    /// What has started a run of Actions.
    event: Option<String>,
}

#[derive(Clone)]
struct Page {
    etag: Option<String>,
    checks: Vec<Check>,
    is_last: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Source {
    Actions,
    Statuses,
    OtherApps,
    /// The failed jobs of one run.
    Jobs(u64),
}

/// The requests of one reading.
#[derive(Default)]
pub struct Cost {
    pub requests: u32,
    /// GitHub does not count a response that says that nothing has changed.
    pub counted: u32,
}

/// Keeps the last responses by their paths, for conditional requests.
#[derive(Default)]
pub struct Reader(Mutex<HashMap<String, Page>>);

impl Reader {
    /// `commit` is the head of an open pull request, or the commit with which one was merged.
    pub async fn read(
        &self,
        remote: &Remote<'_>,
        pull: &Facts,
        commit: &str,
        cost: &mut Cost,
    ) -> Result<Checks, Refusal> {
        let mut sources = vec![Source::Actions, Source::Statuses];
        sources.extend((!remote.github.has_fine_grained_token()).then_some(Source::OtherApps));
        let mut checks = Checks::default();
        let mut newest = BTreeMap::new();
        for source in sources {
            match self.list(remote, source, commit, cost).await {
                Ok(mut all) => {
                    all.sort_by_key(|it| it.id);
                    newest.extend(all.into_iter().map(|it| (it.key.clone(), it)));
                }
                // `mergeStateStatus` still covers them.
                Err(it) if it.is_forbidden() && source == Source::OtherApps => {}
                Err(it) if it.is_permanent() => checks.problem = Some(it.words),
                Err(it) => return Err(it),
            }
        }
        // A schedule or a user can start a run on the base's head too.
        newest.retain(|_, it| {
            pull.state != "merged"
                || (it.event.as_deref()).is_none_or(|it| AFTER_PUSH.contains(&it))
        });
        let runs = newest.values().filter(|it| it.event.is_some());
        let runs = Vec::from_iter(runs.map(|it| it.id));
        for Check {
            key,
            name,
            conclusion,
            at,
            ..
        } in newest.into_values()
        {
            match conclusion.as_deref() {
                None => checks.running.push(name),
                Some("success") => checks.passed += 1,
                Some("neutral" | "skipped") => {}
                Some("failure" | "error" | "timed_out") => {
                    checks.failed.push(name);
                    checks.failures.push(Failure { key, at });
                }
                Some(other) => checks.failed.push(format!("{name} ({other})")),
            }
        }
        if pull.merge_state == "UNSTABLE" && checks.failed.is_empty() && checks.running.is_empty() {
            for run in runs {
                match self.list(remote, Source::Jobs(run), commit, cost).await {
                    Ok(jobs) => checks.tolerated.extend(jobs.into_iter().map(|it| it.name)),
                    Err(it) if it.is_permanent() => {}
                    Err(it) => return Err(it),
                }
            }
        }
        Ok(checks)
    }

    async fn list(
        &self,
        remote: &Remote<'_>,
        source: Source,
        commit: &str,
        cost: &mut Cost,
    ) -> Result<Vec<Check>, Refusal> {
        let mut all = Vec::new();
        for number in 1..=MOST_PAGES {
            let path = format!("{}per_page={PAGE}&page={number}", source.path(commit));
            let page = self.page(remote, source, remote.path(&path), cost).await;
            let page = page.map_err(|it| it.needs(source.permission(), "read"))?;
            all.extend(page.checks);
            if page.is_last {
                return Ok(all);
            }
        }
        Err(Refusal::invalid("The commit has more than 1,000 checks."))
    }

    async fn page(
        &self,
        remote: &Remote<'_>,
        source: Source,
        path: String,
        cost: &mut Cost,
    ) -> Result<Page, Refusal> {
        let known = self.lock().get(&path).cloned();
        let etag = known.as_ref().and_then(|it| it.etag.as_deref());
        let response = remote.access.get_if_changed(&path, etag).await;
        cost.requests += 1;
        cost.counted += u32::from(!matches!(response, Ok(None)));
        let Some(response) = response? else {
            return known.ok_or_else(|| Refusal::unreadable("it is empty"));
        };
        let body: Value = response.json()?;
        let items = body[source.member()].as_array();
        let items = items.ok_or_else(|| Refusal::unreadable("it lists no checks"))?;
        let etag = response.headers.get(ETAG).and_then(|it| it.to_str().ok());
        let page = Page {
            etag: etag.map(str::to_owned),
            checks: items.iter().filter_map(|it| source.check(it)).collect(),
            is_last: items.len() < PAGE,
        };
        let mut cache = self.lock();
        if cache.len() >= MOST_LISTS {
            cache.clear();
        }
        cache.insert(path, page.clone());
        Ok(page)
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<String, Page>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Source {
    fn path(self, commit: &str) -> String {
        match self {
            Self::Actions => format!("/actions/runs?head_sha={commit}&"),
            Self::Statuses => format!("/commits/{commit}/status?"),
            Self::OtherApps => format!("/commits/{commit}/check-runs?"),
            Self::Jobs(run) => format!("/actions/runs/{run}/jobs?"),
        }
    }

    fn member(self) -> &'static str {
        match self {
            Self::Actions => "workflow_runs",
            Self::Statuses => "statuses",
            Self::OtherApps => "check_runs",
            Self::Jobs(_) => "jobs",
        }
    }

    fn permission(self) -> &'static str {
        match self {
            Self::Actions | Self::Jobs(_) => "Actions",
            Self::Statuses => "Commit statuses",
            Self::OtherApps => "Checks",
        }
    }

    fn check(self, it: &Value) -> Option<Check> {
        let name = it["name"].as_str().or(it["context"].as_str());
        let name = short(&printable(name.unwrap_or("a workflow")), LONGEST_NAME);
        let ended = (it["status"] == "completed").then_some(&it["conclusion"]);
        let (key, conclusion, at) = match self {
            Self::Actions => {
                let key = format!("run {} {}", it["workflow_id"], it["event"]);
                (key, ended, &it["updated_at"])
            }
            Self::Statuses => {
                let state = Some(&it["state"]).filter(|it| *it != "pending");
                (
                    format!("status {}", it["context"]),
                    state,
                    &it["updated_at"],
                )
            }
            Self::Jobs(_) if it["conclusion"] != "failure" => return None,
            Self::Jobs(_) => (format!("job {}", it["id"]), ended, &it["completed_at"]),
            Self::OtherApps if it["app"]["slug"] == "github-actions" => return None,
            Self::OtherApps => {
                let key = format!("check {} {}", it["app"]["id"], it["name"]);
                (key, ended, &it["completed_at"])
            }
        };
        Some(Check {
            key,
            id: it["id"].as_u64().unwrap_or_default(),
            name,
            conclusion: conclusion.map(|it| it.as_str().unwrap_or("unknown").to_owned()),
            at: at.clone(),
            event: it["event"].as_str().map(str::to_owned),
        })
    }
}
