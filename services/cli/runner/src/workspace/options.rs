//! The command line of `--workspace`.

use std::time::Duration;

use anyhow::{Result, ensure};
use clap::Args;
use devart_snapshot::{DEFAULT_EXCLUDED, Selection};

use crate::directory::OWN_FOLDER;

#[derive(Args)]
#[group(skip)]
pub struct Options {
    /// Save the changed files and the session with the task, and continue on any runner
    #[arg(id = "workspace", long = "workspace", conflicts_with = "resume")]
    pub is_enabled: bool,
    /// Time between saves of the workspace
    #[arg(long, value_name = "SECONDS", default_value = "10", value_parser = interval)]
    pub save_interval: Duration,
    /// In folders with this name, save only what git tracks; may be repeated
    #[arg(long, value_name = "NAME", value_parser = folder_name)]
    exclude: Vec<String>,
    /// Save folders that are excluded by default; may be repeated
    #[arg(long, value_name = "NAME", value_parser = DEFAULT_EXCLUDED)]
    include: Vec<String>,
}

impl Options {
    pub fn selection(&self, is_checkout: bool) -> Selection {
        if is_checkout {
            return Selection::Checkout {
                excluded: self.exclude.clone(),
                kept: [&self.include[..], &[OWN_FOLDER.to_owned()]].concat(),
            };
        }
        let defaults = DEFAULT_EXCLUDED.map(str::to_owned).into_iter();
        let defaults = defaults.filter(|it| !self.include.contains(it));
        Selection::Except(defaults.chain(self.exclude.clone()).collect())
    }
}

fn interval(text: &str) -> Result<Duration> {
    let seconds = text.parse()?;
    ensure!(
        (0.1..=86_400.0).contains(&seconds),
        "it must be from 0.1 to 86400"
    );
    Ok(Duration::from_secs_f64(seconds))
}

fn folder_name(text: &str) -> Result<String> {
    let name = text.trim_end_matches('/');
    ensure!(name != ".git", "commits are always saved");
    ensure!(
        !matches!(name, "" | "." | "..") && !name.contains(['/', '*', '?']),
        "give a folder's name, such as dist, not a path or a pattern"
    );
    Ok(name.to_owned())
}
