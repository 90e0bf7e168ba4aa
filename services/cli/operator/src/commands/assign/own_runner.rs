//! What `devart-local` needs of `devart assign`, to do the work with a runner of its own.

use std::path::PathBuf;

use anyhow::{Context, Result, ensure};
use clap::Args;
use devart_api_types::assignment::Assignment;
use rust_decimal::Decimal;
use serde::{Deserialize, Serialize};

use super::{Assign, clone};
use crate::ids::GivenId;
use crate::remote::Remote;

/// The options of the runner that `devart assign` starts.
#[derive(Debug, Clone, Default, PartialEq, Eq, Args, Serialize, Deserialize)]
#[serde(default)]
pub struct OwnRunner {
    /// codex, claude, gemini, opencode or aider [default: the first on PATH with a provider's key]
    #[arg(long)]
    pub preset: Option<String>,
    /// The model that the coding agent uses
    #[arg(long)]
    pub model: Option<String>,
    /// A host that the sandbox can reach, besides your package registries; may be repeated
    #[arg(long, value_name = "HOST:PORT")]
    pub egress: Vec<String>,
    /// A file or folder that the sandbox can read; may be repeated
    #[arg(long = "mount", value_name = "PATH")]
    pub mounts: Vec<PathBuf>,
    /// Pass a variable to the sandbox, as NAME or NAME=VALUE; may be repeated
    #[arg(long, value_name = "NAME")]
    pub env: Vec<String>,
}

/// What a command asks for, as far as a runner of its own could do it.
pub enum Request<'a> {
    /// An assignment in the current folder.
    New {
        /// Whether there is a prompt for a coding agent.
        needs_agent: bool,
        /// `--base`
        base: Option<&'a str>,
        /// `--budget`
        budget: Option<Decimal>,
    },
    /// `--continue`
    Message(&'a GivenId),
    /// `--resume`
    Resume(&'a GivenId),
}

impl Assign {
    /// `None` for a campaign, for a named repository, and for a command that only prints.
    pub fn request(&self) -> Option<Request<'_>> {
        let new = &self.new;
        let is_for_others =
            new.is_campaign() || !new.repositories.is_empty() || new.max_open.is_some();
        match (&self.resume, &self.continued) {
            _ if self.format.json || self.show.is_some() || is_for_others => None,
            (Some(id), _) => Some(Request::Resume(id)),
            (_, Some(id)) => Some(Request::Message(id)),
            _ => Some(Request::New {
                needs_agent: (self.prompt.is_some() || self.prompt_file.is_some()) && !new.dry_run,
                base: new.base.as_deref(),
                budget: new.budget,
            }),
        }
    }

    /// Fails for a mistake that shows without the API, so that nothing is set up for it.
    pub fn check(&self) -> Result<()> {
        ensure!(
            self.read_prompt()?.is_none_or(|it| !it.trim().is_empty()),
            "the prompt is empty"
        );
        ensure!(
            self.new.budget.is_none_or(|it| it > Decimal::ZERO),
            "--budget must be more than 0"
        );
        for path in self.new.files.iter().chain(&self.runner.mounts) {
            path.metadata()
                .with_context(|| format!("cannot read {}", path.display()))?;
        }
        self.new.instructions.read().map(drop)
    }

    /// Sends the message, or makes the assignment in the current folder, which devart knows.
    pub async fn start(mut self, remote: &Remote, budget: Decimal) -> Result<Assignment> {
        if self.continued.is_none() {
            clone::adopt(remote, &mut self.new).await?;
            self.new.budget = Some(budget);
        }
        let prompt = self.read_prompt()?.unwrap_or_default();
        Ok(serde_json::from_value(
            self.send(remote, &prompt, true).await?,
        )?)
    }
}
