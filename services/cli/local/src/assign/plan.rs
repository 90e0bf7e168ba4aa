//! What `devart assign` will do for a folder, and the user's consent to it. Nothing changes here.

use std::collections::BTreeSet;
use std::io::{IsTerminal, stdin};
use std::path::PathBuf;
use std::process::Command;

use anyhow::{Result, bail, ensure};
use devart_common::hash::text_sha256;
use devart_common::layout::Layout;
use devart_common::output::one_line;
use devart_operator::commands::assign::OwnRunner;
use devart_operator::git;
use devart_operator::remote::Remote;
use rust_decimal::Decimal;

use super::agents::{Agent, Machine, is_on_path};
use super::registries::{self, Registries};
use crate::embedded;

pub const DEFAULT_BUDGET: Decimal = Decimal::from_parts(5, 0, 0, false, 0);
const OLDEST_GIT: [u32; 2] = [2, 38];

/// The errors join the list of what is missing.
pub struct Work {
    pub folder: Result<String>,
    pub base: Result<String>,
    pub needs_agent: bool,
    pub budget: Decimal,
    pub options: OwnRunner,
}

pub struct Plan {
    pub folder: String,
    pub base: String,
    pub budget: Decimal,
    pub options: OwnRunner,
    /// `None` for a script without a prompt.
    pub agent: Option<Agent>,
    pub registries: Registries,
    /// The names of the installation's models.
    pub models: Vec<String>,
    is_first_start: bool,
}

impl Plan {
    /// Fails with one message that has everything that is missing.
    pub async fn make(layout: &Layout, work: Work, remote: Option<&Remote>) -> Result<Self> {
        let Work {
            folder,
            base,
            needs_agent,
            budget,
            mut options,
        } = work;
        let mut models = Vec::new();
        if let Some(remote) = remote.filter(|_| needs_agent) {
            let listed = remote.all("/api/models").await?;
            models.extend(
                listed
                    .iter()
                    .filter_map(|it| it["name"].as_str().map(str::to_owned)),
            );
        }
        let mut stored = layout.env_overrides()?;
        stored.extend(embedded::recorded(layout)?);
        let machine = Machine {
            stored: &stored,
            models: &models,
            variable: &|name| layout.explicit(name),
            has_program: &is_on_path,
        };
        let mut missing = missing_tools();
        missing.extend(
            layout
                .embedded()
                .and(embedded::obstacle())
                .map(|it| format!("another user. {it}")),
        );
        let agent = needs_agent.then(|| machine.choose(&options)).transpose();
        let agent = agent.unwrap_or_else(|lacks| {
            missing.extend(lacks);
            None
        });
        let place = folder.and_then(|folder| Ok((folder, base?)));
        missing.extend(
            place
                .as_ref()
                .err()
                .map(|it| format!("a branch to start from: {it:#}")),
        );
        ensure!(
            missing.is_empty(),
            "nothing was set up. This needs:\n  {}",
            missing.join("\n  ")
        );
        let (folder, base) = place?;
        ensure!(!folder.contains('\n'), "the folder's path has a line break");
        if let Some(agent) = &agent {
            (options.preset, options.model) =
                (Some(agent.preset.clone()), Some(agent.model.clone()));
        }
        options.mounts = options
            .mounts
            .iter()
            .map(std::path::absolute)
            .collect::<Result<_, _>>()?;
        Ok(Self {
            registries: registries::of(&folder, &base),
            is_first_start: remote.is_none(),
            folder,
            base,
            budget,
            options,
            agent,
            models,
        })
    }

    /// Asks, unless the user has agreed to the same for this folder before.
    pub fn confirm(&self, layout: &Layout, is_agreed: bool) -> Result<()> {
        let (standing, once) = (self.standing(), self.once(layout));
        let agreed = std::fs::read_to_string(self.consent_file(layout)).unwrap_or_default();
        if once.is_empty()
            && standing
                .iter()
                .all(|it| agreed.lines().any(|line| line == it))
        {
            return Ok(());
        }
        warn!("This will, for {}:", one_line(&self.folder));
        standing.iter().chain(&once).for_each(|it| warn!("  {it}"));
        if is_agreed {
            return Ok(());
        }
        ensure!(
            stdin().is_terminal(),
            "nothing was set up. To go on without a terminal, add --yes"
        );
        warn!("Continue? [Y/n]");
        let mut typed = String::new();
        match (
            stdin().read_line(&mut typed)?,
            typed.trim().to_lowercase().as_str(),
        ) {
            (1.., "" | "y" | "yes") => Ok(()),
            _ => bail!("nothing was set up"),
        }
    }

    pub fn consent_file(&self, layout: &Layout) -> PathBuf {
        super::runner::folder(layout).join(format!("{:.16}.agreed", text_sha256(&self.folder)))
    }

    /// What holds for each turn.
    pub fn standing(&self) -> Vec<String> {
        let mut lines = vec![match &self.agent {
            Some(Agent { title, model, .. }) => {
                format!(
                    "run {title} in a sandbox, with {model}, for at most ${}",
                    self.budget.normalize()
                )
            }
            None => "run the script and the tests in a sandbox, without a model".to_owned(),
        }];
        let hosts = self.registries.egress.iter().chain(&self.options.egress);
        let hosts = hosts.map(|it| it.trim_end_matches(":443").to_owned());
        let mounts = self
            .options
            .mounts
            .iter()
            .map(|it| it.display().to_string());
        let variables = self
            .options
            .env
            .iter()
            .map(|it| it.split('=').next().unwrap_or_default().to_owned());
        for (what, items) in [
            ("reach", Vec::from_iter(hosts)),
            // A path can have a token in it, which the user should see.
            (
                "use",
                BTreeSet::from_iter(self.registries.variables.values().cloned())
                    .into_iter()
                    .collect(),
            ),
            ("read", mounts.collect()),
            ("have", variables.collect()),
        ] {
            if !items.is_empty() {
                lines.push(format!("let the sandbox {what} {}", items.join(", ")));
            }
        }
        lines.push(
            "add a branch for each change that you approve, and change none of your files"
                .to_owned(),
        );
        lines.iter().map(|it| one_line(it)).collect()
    }

    /// What is done only now.
    fn once(&self, layout: &Layout) -> Vec<String> {
        let (home, mut lines) = (layout.repo.display(), Vec::new());
        if let Some(Agent {
            provider,
            new_key: Some((_, url)),
            ..
        }) = &self.agent
        {
            let host = url
                .as_ref()
                .and_then(|it| Some(format!(" for {}", url::Url::parse(it).ok()?.host_str()?)));
            lines.push(format!(
                "give devart's gateway your {}{}, and store it in {home}",
                provider.key_variable,
                host.unwrap_or_default()
            ));
        }
        if self.is_first_start {
            lines.push(format!(
                "start devart in the background, with its data in {home}"
            ));
        }
        lines
    }
}

fn missing_tools() -> Vec<String> {
    let mut missing = Vec::new();
    let version = git::ask(&["version"]).unwrap_or_default();
    let numbers = version
        .split([' ', '.'])
        .filter_map(|it| it.parse::<u32>().ok());
    if numbers.lt(OLDEST_GIT) {
        missing.push(format!("git {}.{} or later", OLDEST_GIT[0], OLDEST_GIT[1]));
    }
    let mut sandbox = Command::new("bwrap");
    sandbox.args([
        "--unshare-all",
        "--unshare-user",
        "--disable-userns",
        "--ro-bind",
        "/",
        "/",
        "true",
    ]);
    if !is_on_path("bwrap") {
        missing.push("bubblewrap 0.8 or later, for the sandbox: apt install bubblewrap".to_owned());
    } else if let Err(error) = devart_common::run_as::run(&mut sandbox) {
        missing.push(format!(
            "bubblewrap 0.8 or later with user namespaces, for the sandbox (see \
             docs/operations/runners.md): {}",
            one_line(&format!("{error:#}"))
        ));
    }
    missing
}
