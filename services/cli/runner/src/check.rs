//! `devart agent check`: runs a clone's `.github/devart.yml` as a runner would, without a server.

mod init;

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, anyhow, ensure};
use clap::Args;
use devart_common::say;
use devart_repository_file::{PATH, RepositoryFile};
use tokio::sync::oneshot;
use uuid::Uuid;

use crate::checkout::{Checkout, Remote, Repository, Stage};
use crate::directory::Directory;
use crate::environment::{self, Variables};
use crate::executable;
use crate::obstacle::Interruption;
use crate::options::{SandboxOptions, VariableOptions};
use crate::output::{Log, without_tabs};
use crate::sandbox::Sandbox;
use crate::scripts::{Checks, Run, Scripts, Start};
use crate::secrets;
use crate::shell::Shell;

/// The arguments of `devart agent check`.
#[derive(Args)]
pub struct CheckOptions {
    /// First write .github/devart.yml from the clone's manifests, unless it exists
    #[arg(long)]
    init: bool,
    /// Let this run reach any public host, and print the --egress flags that it needed
    #[arg(long)]
    discover_egress: bool,
    #[command(flatten)]
    sandbox: SandboxOptions,
    #[command(flatten)]
    variables: VariableOptions,
    /// Fail a script that runs longer than this; by default, 30 minutes
    #[arg(long, value_name = "SECONDS", value_parser = clap::value_parser!(u32).range(1..))]
    timeout: Option<u32>,
    /// Keep the copy of the clone after the scripts end
    #[arg(long)]
    keep: bool,
}

/// Runs `setup`, `services` and `verify` on a copy of the current clone. Stops at the first failure.
pub async fn check(options: CheckOptions) -> Result<()> {
    let clone = output(Command::new("git").args(["rev-parse", "--show-toplevel"]));
    let clone = PathBuf::from(clone.context("run this command in a clone of the repository")?);
    let uncovered = match options.init {
        true => init::write(&clone)?,
        false => Vec::new(),
    };
    let content = std::fs::read(clone.join(PATH));
    let missing = || format!("cannot read {PATH}; `devart agent check --init` writes a first one");
    let file = RepositoryFile::parse(&content.with_context(missing)?)?;
    let mut variables = without_own_environment(&clone);
    let (passed, secrets) = secrets::read(&options.variables)?;
    ensure!(
        secrets.is_empty() || !options.discover_egress,
        "--discover-egress cannot be used with a secret, which the scripts could send to any host. \
         Leave out the variable, or pass it with --plain-env if it is no secret"
    );
    variables.extend(passed);
    let bash = executable::find("bash")?;
    let mut sandbox = Sandbox::new(&options.sandbox, &variables, &bash, &[])?;
    sandbox.check(&bash).await?;
    if options.discover_egress {
        sandbox.discover_egress();
    }
    let directory = Directory::create(Uuid::new_v4(), options.keep, None).await?;
    if options.keep {
        say!("devart: the files are in {}", directory.path.display());
    }
    let shell = &mut Shell {
        // The clone is copied without the sandbox, which cannot see it.
        sandbox: None,
        directory: &directory.path,
        timeout: None,
        log: Log::Terminal,
        secrets,
        interrupted: &mut on_ctrl_c(),
    };
    let checkout = working_tree(&clone, &directory.path.join("index"))?;
    let repository = Repository::create(&checkout, &directory.path)?;
    copy(&clone, &repository, shell).await?;
    shell.sandbox = Some(&sandbox);
    // This gives the copy to the sandbox's user.
    repository.run(shell, Stage::Carry).await?;
    shell.timeout = options.timeout;
    let mut scripts = Scripts::new(&file, &repository, Start::Clean, variables);
    let result = scripts.run_all(shell, None, Checks::All).await;
    report_egress(&sandbox, &options.sandbox.egress, result.is_ok());
    for note in uncovered
        .into_iter()
        .chain(scripts.runs.iter().filter_map(Run::many_skips))
    {
        say!("Not covered: {note}");
    }
    result.map_err(|it| anyhow!(without_tabs(&format!("{it:#}"))))?;
    match file.verify.is_empty() {
        true => say!("{PATH} works, but it has no verify command, so no test ran."),
        false => say!("{PATH} works, and every verify command passed."),
    }
    say!("{}", next_step(&clone)?);
    Ok(())
}

fn report_egress(sandbox: &Sandbox, given: &[String], has_passed: bool) {
    let Some((allowed, refused)) = sandbox.discovered() else {
        return;
    };
    for reason in refused {
        say!("The sandbox refused {reason}.");
    }
    if allowed.is_empty() {
        say!("This run reached no host that needs a further --egress flag.");
    } else {
        // A shell would take the brackets of an IPv6 address for a pattern.
        let flag = |it: &String| match it.contains('[') {
            true => format!(" --egress '{it}'"),
            false => format!(" --egress {it}"),
        };
        let flags = String::from_iter(given.iter().chain(&allowed).map(flag));
        say!("Review these hosts, since an agent can send them your code. The runner needs:");
        say!("   {flags}");
    }
    if !has_passed {
        say!("The run ended early, so it may not have found every host.");
    }
}

/// A repository's own file takes precedence over that of an assignment.
fn next_step(clone: &Path) -> Result<String> {
    let has_file = |name: &&str| git(clone, &["cat-file", "-e", &format!("{name}:{PATH}")]).is_ok();
    if ["origin/HEAD", "@{upstream}"].iter().any(has_file) {
        return Ok(
            "devart reads this repository's file from GitHub, so push your edits.".to_owned(),
        );
    }
    let up = output(Command::new("git").args(["rev-parse", "--show-cdup"]))?;
    Ok(format!(
        "Next, without pushing it: devart assign 'PROMPT' --environment {up}{PATH}"
    ))
}

/// A runner has neither the user's activated virtual environment nor programs within the clone.
fn without_own_environment(clone: &Path) -> Variables {
    let mut variables = environment::inherited();
    let own = variables.remove("VIRTUAL_ENV").filter(|it| !it.is_empty());
    let is_own = |it: &Path| it.starts_with(clone) || own.iter().any(|own| it.starts_with(own));
    if let Some(path) = variables.get_mut("PATH") {
        *path = Vec::from_iter(path.split(':').filter(|it| !is_own(it.as_ref()))).join(":");
    }
    variables
}

/// Commits what `git add --all` would, without changing the clone's index or branches.
fn working_tree(clone: &Path, index: &Path) -> Result<Checkout> {
    let own_index = git(clone, &["rev-parse", "--git-path", "index"])?;
    let head = git(clone, &["rev-parse", "HEAD"]).context("the clone has no commit")?;
    std::fs::copy(clone.join(own_index), index).context("reading git's index")?;
    let run = |arguments: &[&str]| {
        let identity = [
            "-c",
            "user.name=devart",
            "-c",
            "user.email=agent@devart.invalid",
        ];
        output(
            Command::new("git")
                .current_dir(clone)
                .env("GIT_INDEX_FILE", index)
                .args(identity)
                .args(arguments),
        )
    };
    // Reading the tree again drops the timestamps, which are not reliable in a copy of an index.
    run(&["read-tree", &run(&["write-tree"])?])?;
    run(&["add", "--all"])?;
    let tree = run(&["write-tree"])?;
    let commit = match tree == run(&["rev-parse", "HEAD^{tree}"])? {
        true => head.clone(),
        false => run(&[
            "commit-tree",
            "-p",
            &head,
            "-m",
            "Uncommitted changes",
            &tree,
        ])?,
    };
    let default_branch = run(&["symbolic-ref", "refs/remotes/origin/HEAD"]);
    let base = default_branch.or_else(|_| run(&["branch", "--show-current"]))?;
    Ok(Checkout {
        repository: clone.display().to_string(),
        commit,
        branch: Some("devart/check".to_owned()),
        base_ref: Some(base.trim_start_matches("refs/remotes/origin/").to_owned()),
        base_commit: (!base.is_empty()).then_some(head),
        ..Checkout::default()
    })
}

async fn copy(clone: &Path, repository: &Repository<'_>, shell: &mut Shell<'_>) -> Result<()> {
    let remote = |path: &Path| Remote {
        url: path.display().to_string(),
        token: None,
    };
    let fetched = repository.run(shell, Stage::Fetch(&remote(clone))).await;
    fetched.context("copying the clone, which must not have been made with --filter")?;
    let entries = git(clone, &["ls-tree", "-rdz", &repository.checkout.commit])?;
    let submodules = entries
        .split('\0')
        .filter_map(|it| it.strip_prefix("160000 ")?.split_once('\t'));
    for (_, path) in submodules.filter(|it| clone.join(it.1).join(".git").exists()) {
        repository
            .run(shell, Stage::Submodule(&remote(&clone.join(path)), path))
            .await?;
    }
    Ok(())
}

fn git(clone: &Path, arguments: &[&str]) -> Result<String> {
    output(Command::new("git").current_dir(clone).args(arguments))
}

fn output(git: &mut Command) -> Result<String> {
    let output = git.output().context("starting git")?;
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{}", errors.trim_end());
    Ok(String::from_utf8(output.stdout)?.trim_end().to_owned())
}

fn on_ctrl_c() -> oneshot::Receiver<Interruption> {
    let (sender, receiver) = oneshot::channel();
    tokio::spawn(async {
        let _received = tokio::signal::ctrl_c().await;
        sender.send(Interruption::Requeue("interrupted".to_owned()))
    });
    receiver
}
