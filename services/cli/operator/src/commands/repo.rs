//! `devart repo`: the repositories in which agents can work, and the rules that allow it.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use clap::{Args, Subcommand};
use devart_api_types::repository::{Repositories, Repository, RepositoryStatus};
use devart_common::layout::Layout;
use devart_common::output::one_line;
use serde_json::json;
use url::form_urlencoded::byte_serialize;

use super::github::{self, Rules};
use crate::remote::{Refusal, Remote, without_nulls};
use crate::table::{Column, Format, counted};
use crate::target::Target;
use crate::{api, names};

const PATH: &str = "/api/repositories";
const COLUMNS: [Column; 7] = [
    ("NAME", "name"),
    ("HOST", "host"),
    ("BASE", "base"),
    ("STATUS", "status"),
    ("ASSIGNABLE", "is_assignable"),
    ("LOCATION", "location"),
    ("PROBLEM", "problem"),
];
/// The bridge gives a host 30 seconds by default.
const CHECK_TIMEOUT: Duration = Duration::from_secs(90);
const CHECK_PAUSE: Duration = Duration::from_millis(100);

/// The subcommands of `devart repo`.
#[derive(Debug, Subcommand)]
pub enum Repo {
    /// Add folders or remotes, such as those on GitLab and Gitea, or change one
    Add(Add),
    /// List the repositories of all hosts
    List(Format),
    /// Remove a folder or a remote from devart; its files and branches stay
    Remove {
        /// Its name, as `list` shows it
        #[arg(value_name = "OWNER/NAME", value_parser = names::name)]
        name: String,
    },
    /// Manage the rules that say what agents may do in repositories; lists them by default
    Rules {
        #[command(subcommand)]
        command: Option<Box<Rules>>,
        #[command(flatten)]
        format: Format,
    },
}

/// The arguments of `devart repo add`.
#[derive(Debug, Args)]
pub struct Add {
    /// A folder, or an HTTPS or SSH URL without a password
    #[arg(required = true, value_name = "LOCATION")]
    locations: Vec<String>,
    /// Its name in devart [default: local/FOLDER, or the end of the URL]
    #[arg(long, value_name = "OWNER/NAME", value_parser = names::name)]
    name: Option<String>,
    /// The branch from which a campaign starts [default: that of its HEAD]
    #[arg(long, value_name = "BRANCH")]
    base: Option<String>,
    /// Sent with each push to a remote, such as merge_request.create; may be repeated
    #[arg(long = "push-option", value_name = "OPTION")]
    push_options: Vec<String>,
}

/// Runs the command.
///
/// # Errors
/// When the API or the git bridge refuses it.
pub async fn run(command: Repo) -> Result<()> {
    match command {
        Repo::Add(it) => add(&Remote::to_operate(false).await?, &it).await?,
        Repo::List(format) => {
            let mut listed = Remote::to_read().await?.get(PATH).await?;
            let advice = "No repositories yet. To add one: devart repo add FOLDER";
            format.list(
                serde_json::from_value(listed["items"].take())?,
                &COLUMNS,
                advice,
            );
        }
        Repo::Remove { name } => {
            remove(&Remote::to_operate(false).await?, &name).await?;
            say!("Removed {name}.");
        }
        Repo::Rules { command, format } => github::rules(command.map(|it| *it), format).await?,
    }
    Ok(())
}

/// A location that is refused does not keep the others out.
async fn add(remote: &Remote, it: &Add) -> Result<()> {
    ensure!(
        it.name.is_none() || it.locations.len() == 1,
        "--name takes only one location"
    );
    let known = BTreeSet::from_iter(list(remote).await?.into_iter().map(|it| it.name));
    let (mut names, mut refused) = (BTreeSet::new(), 0);
    for (place, given) in it.locations.iter().enumerate() {
        let body = json!({
            "location": absolute(given), "name": it.name, "base": it.base,
            "push_options": it.push_options,
        });
        match remote.post(PATH, &without_nulls(body)).await {
            Ok(added) => drop(names.insert(api::text(&added, "name")?)),
            Err(error) if matches!(Refusal::status_of(&error), Some(400 | 409 | 422)) => {
                // A URL that is refused may have a password.
                let shown = match given.contains('@') {
                    true => format!("location {}", place + 1),
                    false => one_line(given),
                };
                warn!("{shown}: {error:#}");
                refused += 1;
            }
            Err(error) => return Err(error),
        }
    }
    let (added, failed): (Vec<_>, Vec<_>) = checked(remote, &names)
        .await?
        .into_iter()
        .partition(|it| it.problem.is_none());
    for it in &failed {
        report_refusal(it);
        if !known.contains(&it.name) {
            remove(remote, &it.name).await?;
        }
    }
    for it in &added {
        say!(
            "{}  {}",
            it.name,
            one_line(it.base.as_deref().unwrap_or_default())
        );
    }
    let unruled = added.iter().filter(|it| !it.is_assignable);
    for owner in BTreeSet::from_iter(unruled.filter_map(|it| it.name.split('/').next())) {
        warn!(
            "To allow assignments: devart repo rules set '{owner}/*' --event work --capability coding --assignable"
        );
    }
    refused += failed.len();
    ensure!(
        refused == 0,
        "{} refused",
        counted(refused, "location was", "locations were")
    );
    Ok(())
}

/// A path that this machine lacks may exist where the bridge runs.
fn absolute(location: &str) -> String {
    match Path::new(location).canonicalize() {
        Ok(path) => path
            .display()
            .to_string()
            .trim_end_matches("/.git")
            .to_owned(),
        Err(_) => location.to_owned(),
    }
}

fn report_refusal(it: &Repository) {
    let problem = one_line(it.problem.as_deref().unwrap_or_default());
    warn!("{}: {problem}", it.name);
    let mut settings = ["GIT_BRIDGE_FOLDERS", "GIT_BRIDGE_HOSTS"].into_iter();
    if let Some(setting) = settings.find(|it| problem.contains(it))
        && Target::find().is_ok_and(|it| it.is_of_clone())
        && let Ok(layout) = Layout::find()
    {
        warn!(
            "    Set {setting} in {}, and run: devart up",
            layout.repo.join(".env").display()
        );
    }
}

/// Waits until the bridge has checked these repositories.
pub async fn checked(remote: &Remote, names: &BTreeSet<String>) -> Result<Vec<Repository>> {
    let started = Instant::now();
    loop {
        let mut all = list(remote).await?;
        all.retain(|it| names.contains(&it.name));
        if all.iter().all(|it| it.status != RepositoryStatus::Checking) {
            return Ok(all);
        }
        ensure!(
            started.elapsed() < CHECK_TIMEOUT,
            "the git bridge has not checked everything yet. See `devart status` and `devart repo list`"
        );
        tokio::time::sleep(CHECK_PAUSE).await;
    }
}

/// The repositories of all hosts.
pub async fn list(remote: &Remote) -> Result<Vec<Repository>> {
    Ok(serde_json::from_value::<Repositories>(remote.get(PATH).await?)?.items)
}

async fn remove(remote: &Remote, name: &str) -> Result<()> {
    let name = String::from_iter(byte_serialize(name.as_bytes()));
    remote
        .delete(&format!("{PATH}?name={name}"))
        .await
        .map(drop)
}
