//! Merges a pull request at the head that the database has cleared, and never bypasses a rule.

use std::time::Duration;

use serde::Deserialize;
use serde_json::json;

use super::{Attempt, deferral};
use crate::commit_checks::Cost;
use crate::pull_facts::Facts;
use crate::refusal::{OfGithub, Refusal};
use crate::repository::encoded;
use crate::rulesets::Rules;
use crate::store::Clearance;

/// The waits for GitHub's background work, in milliseconds.
const WAITS: [u64; 6] = [250, 500, 1000, 2000, 4000, 8000];
const DEFERRAL: Duration = Duration::from_secs(30);

#[derive(Deserialize)]
#[serde(tag = "status", content = "details", rename_all = "snake_case")]
enum Progress {
    Pending { uuid: String },
    Merged {},
    Enqueued {},
    Failed { message: String },
}

impl Attempt<'_> {
    pub(super) async fn merge(&self) -> Result<(), Refusal> {
        self.await_merge_state().await?;
        let progress = {
            // The last checks come after all waiting.
            let _writing = self.remote.access.lock_writes().await;
            let mut facts = self.read().await?;
            if facts.state == "merged" {
                Progress::Merged {}
            } else if facts.is_queued {
                Progress::Enqueued {}
            } else {
                let rules = Rules::of(self.remote, &facts.base).await;
                facts.methods.retain(|it| rules.allow_method(it));
                let (reader, mut cost) = (&self.remote.github.checks, Cost::default());
                let checks = reader
                    .read(self.remote, &facts, &facts.head, &mut cost)
                    .await?;
                let clearance = self.store.begin_pull_action(self.id, &facts, Some(&checks));
                match clearance.await? {
                    Some(clearance) => self.send(&facts, &clearance).await?,
                    None => return Ok(()),
                }
            }
        };
        self.conclude(progress).await
    }

    /// GitHub computes it only on request, and again after each push to the base.
    async fn await_merge_state(&self) -> Result<(), Refusal> {
        for wait in WAITS {
            let facts = self.read().await?;
            if facts.merge_state != "UNKNOWN" || facts.state != "open" {
                break;
            }
            tokio::time::sleep(Duration::from_millis(wait)).await;
        }
        Ok(())
    }

    fn path(&self, route: &str) -> String {
        let number = self.action.pull_number.unwrap_or_default();
        self.remote.path(&format!("/pulls/{number}/{route}"))
    }

    async fn send(&self, facts: &Facts, clearance: &Clearance) -> Result<Progress, Refusal> {
        let head = clearance.head.as_deref();
        let mut body = json!({"sha": head.ok_or_else(|| Refusal::invalid("No head was named."))?});
        // A queue has its own method.
        if !facts.needs_queue {
            body["merge_method"] = json!(clearance.method);
        }
        let access = &self.remote.access;
        let outcome = match access.merge(&self.path("merge-async"), &body).await {
            // With the older route, a caller who may bypass rules would skip the queue.
            Err(it) if it.is_missing() && !facts.needs_queue => {
                let outcome = access.merge(&self.path("merge"), &body).await;
                outcome.map(|_| Progress::Merged {})
            }
            Err(it) if it.is_missing() => Err(Refusal::invalid(
                "This GitHub server has no route with which devart can use a merge queue.",
            )),
            outcome => outcome.and_then(|it| it.json()),
        };
        match outcome {
            Err(it) if it.is_permanent() => Ok(Progress::Failed {
                message: it.needs("Contents", "write").words,
            }),
            outcome => outcome,
        }
    }

    /// The database compares the merged head with its own, since the older route reports success
    /// for any head once the pull request is merged.
    async fn conclude(&self, mut progress: Progress) -> Result<(), Refusal> {
        for wait in WAITS {
            let Progress::Pending { uuid } = &progress else {
                break;
            };
            tokio::time::sleep(Duration::from_millis(wait)).await;
            let path = self.path(&format!("merge-async/{}", encoded(uuid)));
            progress = self.remote.access.get(&path).await?;
        }
        if self.read_and_report().await?.state == "merged" {
            let problem = "The pull request was already merged.";
            return self.finish("refused", Some(problem)).await;
        }
        match progress {
            Progress::Pending { .. } => Err(deferral("GitHub is still merging it", DEFERRAL)),
            Progress::Merged {} => Err(Refusal::temporary(
                "GitHub has reported the merge, but still shows the pull request as open.",
            )),
            Progress::Enqueued {} => self.finish("enqueued", None).await,
            Progress::Failed { message } => self.finish("refused", Some(&message)).await,
        }
    }
}
