//! Collects the change and the texts that the agent has left, and checks that they can be proposed.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Read;

use anyhow::Result;
use devart_masking::MASK;
use devart_snapshot::Folder;
use serde::{Deserialize, Serialize};

use super::Turn;
use crate::attempt::Outcome;
use crate::checkout::{AgentUse, Change, GitFailed, Stage};
use crate::directory::OWN_FOLDER;
use crate::scripts::Run;
use crate::{output, secrets, summary};

/// The API's limits.
const TITLE_CHARACTERS: usize = 200;
const MESSAGE_CHARACTERS: usize = 5000;
const LEFT_OUT_PATHS: usize = 100;
/// The output file that devart posts if the turn ends without a change.
const REPLY_FILE: &str = "proposal.reply";

/// A change on its way to a proposal.
pub struct Draft {
    pub change: Change,
    pub text: Text,
    pub repairs: Repairs,
}

#[derive(Serialize, Deserialize)]
pub struct Text {
    pub summary: String,
    /// False if the summary says nothing about the change of an earlier turn.
    pub replaces_body: bool,
    pub commit_message: Option<String>,
    pub pull_request_title: Option<String>,
    pub left_out: Vec<String>,
}

#[derive(Default, Serialize, Deserialize)]
pub struct Repairs {
    pub count: u32,
    pub paths: BTreeSet<String>,
    /// The failed verification of each tree, also from earlier attempts.
    #[serde(default)]
    pub failures: BTreeMap<String, Vec<Run>>,
    #[serde(default)]
    pub maker: Maker,
    /// Whether the agent has been given the change of a script or a merge.
    #[serde(default)]
    pub is_handed_over: bool,
}

/// Who has changed files in this turn.
#[derive(Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Maker {
    #[default]
    Agent,
    Script,
    Both,
    /// The change is a merge, or that of an earlier turn.
    Nobody,
}

impl Repairs {
    pub fn has_had_agent(&self) -> bool {
        self.is_handed_over || matches!(self.maker, Maker::Agent | Maker::Both)
    }
}

impl Turn<'_, '_> {
    /// Completes the turn if there is nothing to propose, unless the agent only claims to have met
    /// a goal or revised instructions. That draft is verified and repaired like any other.
    pub(super) async fn collect(&mut self, summary: String) -> Result<Draft, Outcome> {
        let draft = self.read_draft(summary).await?;
        let checkout = self.repository.checkout;
        let is_claim = (checkout.requires_goal() || checkout.plan.checks_head)
            && !summary::has_reply(&draft.text.summary);
        if is_claim || !self.is_empty(&draft) {
            return Ok(draft);
        }
        let text = draft.text;
        let nested = self.repository.text("nested")?;
        if let Some((path, _)) = nested.split_once('\0')
            && !summary::has_reply(&text.summary)
        {
            return Err(self.refuse(&format!(
                "it has only the clone {path:?}, whose own .git would make it a submodule"
            )));
        }
        Err(self.end_without_change(text.summary).await?)
    }

    pub(super) async fn read_draft(&mut self, summary: String) -> Result<Draft, Outcome> {
        let change = self.read_change().await?;
        let stranded = self.repository.text("stranded")?;
        if let Some(path) = self.repository.text("submodules")?.lines().next() {
            return Err(self.refuse(&format!("it edits files in the submodule {path:?}")));
        } else if let Some(path) = self.repository.text("entangled")?.lines().next() {
            return Err(self.refuse(&format!(
                "the agent's edit of {path:?} cannot be separated from that of the setup. Have the \
                 setup write to HOME or to an untracked file"
            )));
        } else if !stranded.is_empty() {
            return Err(self.refuse(&format!(
                "it is not in the working tree, but in a stash or on another branch ({stranded})"
            )));
        }
        Ok(Draft {
            change,
            text: self.read_text(summary)?,
            repairs: Repairs::default(),
        })
    }

    /// Whether the draft only claims to have met the goal.
    pub(super) fn lacks_change(&self, draft: &Draft) -> bool {
        let checkout = self.repository.checkout;
        checkout.requires_goal() && !checkout.plan.checks_head && self.is_empty(draft)
    }

    pub(super) async fn end_without_change(&self, summary: String) -> Result<Outcome> {
        self.attempt
            .log("git sees no change, so nothing is proposed")
            .await;
        if self.attempt.program.has_preset {
            self.store(REPLY_FILE, summary.as_bytes()).await?;
        }
        Ok(Outcome::Completed(summary))
    }

    pub(super) async fn read_change(&mut self) -> Result<Change, Outcome> {
        if let Err(error) = self.repository.run(self.shell, Stage::Collect).await {
            return Err(match error.downcast_ref() {
                // Such as an unreadable file, which a retry would create again.
                Some(GitFailed(cause)) if cause.contains("adding files failed") => {
                    self.refuse(cause)
                }
                _ => error.into(),
            });
        }
        let notes = self.repository.text("notes")?;
        if !notes.is_empty() {
            let notes = output::readable(notes.as_bytes(), &self.shell.secrets);
            self.attempt.log(&notes).await;
        }
        if let Some(path) = self.repository.text("reverted")?.lines().next() {
            return Err(self.refuse(&format!(
                "the command has undone the merge of the base branch, which would revert {path:?}"
            )));
        }
        let change = Change::read(self.repository)?;
        if let Some(path) = change.find_added(&self.shell.secrets) {
            return Err(self.refuse(&format!(
                "{path:?} contains a token of the task or the value of a --secret or of an --env \
                 that looks like one (if it is none, use --plain-env)"
            )));
        } else if let Some(path) = change.find_added(&[MASK.to_owned()]) {
            return Err(self.refuse(&format!(
                "{path:?} contains {MASK}, which the model has read in place of a secret (if the \
                 model needs that value, pass it with --plain-env)"
            )));
        }
        Ok(change)
    }

    /// A merge counts only if it is the turn's purpose, or an agent has worked on it.
    pub(super) fn is_empty(&self, Draft { change, text, .. }: &Draft) -> bool {
        let (repository, checkout) = (self.repository, self.repository.checkout);
        let titles = (&checkout.pull_request_title, &text.pull_request_title);
        let is_retitled = matches!(titles, (Some(old), Some(new)) if old != new);
        if checkout.merge_commit.is_none() {
            return change.files.is_empty() && !is_retitled;
        }
        let is_resolved = (repository.has("earlier.patch")
            || checkout.plan.agent != AgentUse::First)
            && !repository.has("unapplied")
            && !repository.has("merge-conflicts");
        repository.has("untouched") && text.commit_message.is_none() && !is_resolved && !is_retitled
    }

    fn read_text(&self, summary: String) -> Result<Text> {
        let repository = self.repository;
        let masked = |bytes: &[u8]| output::readable(bytes, &self.shell.secrets);
        let mut title = Vec::new();
        if let Ok(file) = Folder::open(&self.shell.directory.join("work"))?
            .read(format!("{OWN_FOLDER}/title.txt"))
        {
            file.take(1 << 16).read_to_end(&mut title)?;
        }
        let message = masked(repository.text("message")?.trim().as_bytes());
        let left_out = masked(repository.text("left-out")?.as_bytes());
        let only_replies = repository.has("untouched") && summary::has_reply(&summary);
        Ok(Text {
            replaces_body: !only_replies && !summary.trim().is_empty(),
            summary,
            commit_message: Some(format!("{message:.MESSAGE_CHARACTERS$}"))
                .filter(|it| !it.is_empty()),
            // The current title still overrides the new one of a continued proposal.
            pull_request_title: repository
                .checkout
                .plan
                .title
                .clone()
                .or(first_line(&masked(&title)))
                .filter(|it| {
                    let checkout = repository.checkout;
                    checkout.patch.is_some() || Some(it) != checkout.pull_request_title.as_ref()
                }),
            left_out: left_out
                .lines()
                .take(LEFT_OUT_PATHS)
                .map(str::to_owned)
                .collect(),
        })
    }

    pub(super) fn check(&self, change: &Change) -> Result<(), Outcome> {
        change
            .check(self.repository.checkout)
            .map_err(|cause| self.refuse(&cause.to_string()))
    }

    fn refuse(&self, cause: &str) -> Outcome {
        let (id, cause) = (
            self.attempt.lease.task_id,
            secrets::masked(cause, &self.shell.secrets),
        );
        Outcome::FailedPermanently(format!(
            "the change cannot be proposed: {cause}. `devart task download {id}` gets its files"
        ))
    }
}

/// The first line that is not empty, as a title.
pub fn first_line(text: &str) -> Option<String> {
    let is_invisible =
        |it: char| it.is_control() || matches!(it, '\u{feff}' | '\u{2028}' | '\u{2029}');
    let mut lines = text.lines().map(|it| it.replace(is_invisible, " "));
    let line = lines.find(|it| !it.trim().is_empty())?;
    Some(format!("{:.TITLE_CHARACTERS$}", line.trim()))
}
