//! Runs the scripts of a repository's `.github/devart.yml` in its checkout, and a turn's goal.

mod cache_trial;
mod codemod;
mod goal;
mod guards;
mod record;
mod strict;

use std::fmt;
use std::io::Read;
use std::path::Path;
use std::process::Command;

use anyhow::{Result, ensure};
use devart_core::coding::turn_report::Cause;
use devart_repository_file::{Check, RepositoryFile};
use devart_snapshot::Folder;
use tokio::task::block_in_place;

use crate::access::Access;
use crate::cache::Cache;
use crate::checkout::{Goal, Repository, Stage};
use crate::environment::{self, Variables};
use crate::hints;
use crate::reports::{self, Moment};
use crate::shell::{Ended, Group, Shell};
use crate::{directory, executable};
pub use record::Run;
pub use strict::strict_setup;

/// Runs the script `$2`, and writes its variables to the file `$1` before each command. So they are
/// known even if it is killed, calls `exec`, or has an exit trap of its own.
/// It also numbers the commands, for the names of reports. The trap's argument preserves `$_`.
/// It is one line, so that errors have the script's line numbers.
const WRAPPER: &str = concat!(
    r#"devart_file=$1; devart_save() { export DEVART_COMMAND=$((${DEVART_COMMAND:-0} + 1)); "#,
    r#"/usr/bin/env -0 >|"$devart_file" || :; }; "#,
    r#"trap '{ devart_save "$_"; } 2>/dev/null' DEBUG EXIT; eval "set --; $2"; exit"#,
);
/// That file, in the state directory.
const EXPORTS: &str = ".devart-exports";
const MAX_EXPORTS_BYTES: u64 = 2 << 20;
/// The trace of the goal's commands, in the same directory.
const TRACE: &str = ".devart-goal";
const MAX_TRACE_BYTES: u64 = 16 << 20;

/// For `verify` and the goal, unless a variable replaces it. Test runners then refuse focused tests,
/// and write no snapshots. `setup` lacks it, because pnpm would refuse to update its lock file.
const CI: [(&str, &str); 1] = [("CI", "true")];

/// What follows `setup` and `services`.
#[derive(Clone, Copy, PartialEq)]
pub enum Checks {
    All,
    OnlyGoal,
}

/// The code on which the scripts run.
#[derive(Clone, Copy, PartialEq)]
pub enum Start {
    /// Only the base branch's.
    Clean,
    /// Also an agent's. A failure may be the agent's own, and only the agent can repair it.
    Changed,
    /// A change, or its parent, in a fresh checkout.
    Verification,
    /// Like `Clean`, but a failed command does not stop the others.
    Trial,
    /// A change with the base's tests. Their manifest may not match the change's lock file.
    OldTests,
}

/// The error of a script, as opposed to one of the runner.
#[derive(Debug)]
pub struct ScriptFailed(String, pub Cause);

impl fmt::Display for ScriptFailed {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.0)
    }
}

impl std::error::Error for ScriptFailed {}

pub struct Scripts<'a> {
    file: &'a RepositoryFile,
    repository: &'a Repository<'a>,
    start: Start,
    /// The runner's variables, as the scripts have changed them.
    pub variables: Variables,
    before_services: Option<Variables>,
    failures: Vec<String>,
    pub runs: Vec<Run>,
}

impl<'a> Scripts<'a> {
    pub fn new(
        file: &'a RepositoryFile,
        repository: &'a Repository<'a>,
        start: Start,
        variables: Variables,
    ) -> Self {
        Self {
            file,
            repository,
            start,
            variables,
            before_services: None,
            failures: Vec::new(),
            runs: Vec::new(),
        }
    }

    /// Runs `setup`. Only a clean checkout updates the cache, so it has nothing of an agent's.
    pub async fn set_up(&mut self, shell: &mut Shell<'_>, cache: Option<Cache<'_>>) -> Result<()> {
        let Some(script) = &self.file.setup else {
            return Ok(());
        };
        let (home, variables) = (shell.directory.join("home"), self.variables.clone());
        let restored = cache
            .as_ref()
            .map(|it| block_in_place(|| it.restore(&home)));
        if let Some(Err(error)) = &restored {
            shell
                .log
                .note(&format!("the cache was not used: {error:#}"))
                .await;
            directory::empty(&home)?;
        }
        let mut error = self.run_setup(shell, script).await?;
        if let (Some(_), Some(cache), Some(Ok(true))) = (&error, &cache, restored)
            && self
                .may_blame_cache(shell, cache, script, &variables)
                .await?
        {
            shell
                .log
                .note("setup failed with the cache; trying again without it")
                .await;
            for name in ["home", "tmp"] {
                directory::empty(&shell.directory.join(name))?;
            }
            self.repository.run(shell, Stage::Reset).await?;
            self.variables = variables;
            self.runs.pop();
            error = self.run_setup(shell, script).await?;
        }
        self.conclude(shell, "setup", error).await?;
        if let Some(cache) = cache.filter(|_| matches!(self.start, Start::Clean | Start::Trial))
            && let Err(error) = block_in_place(|| cache.save(&home))
        {
            shell
                .log
                .note(&format!("the cache was not saved: {error:#}"))
                .await;
        }
        Ok(())
    }

    async fn run_setup(&mut self, shell: &mut Shell<'_>, script: &str) -> Result<Option<String>> {
        let mut group = shell.open(&Access::for_scripts()).await?;
        let ended = self.run(shell, &mut group, "setup", script).await;
        group.end().await;
        self.take_exports(shell.directory);
        Ok(ended?.error(&self.title("setup")))
    }

    /// Runs `services`, and returns the group in which its processes go on running.
    pub async fn start_services(
        &mut self,
        shell: &mut Shell<'_>,
        access: &Access,
    ) -> Result<Group> {
        let mut group = shell.open(access).await?;
        let Some(script) = &self.file.services else {
            return Ok(group);
        };
        directory::empty(&shell.directory.join("tmp"))?;
        self.before_services = Some(self.variables.clone());
        let ended = self.run(shell, &mut group, "services", script).await?;
        self.take_exports(shell.directory);
        let mut error = ended.error(&self.title("services"));
        if ended.status.is_err() {
            group.end().await;
            group = shell.open(access).await?;
            error =
                error.map(|it| it + "\nThe script must exit, so start servers in the background.");
        }
        if let Err(error) = self.conclude(shell, "services", error).await {
            group.end().await;
            return Err(error);
        }
        Ok(group)
    }

    /// Runs `setup`, `services` and the checks.
    pub async fn run_all(
        &mut self,
        shell: &mut Shell<'_>,
        cache: Option<Cache<'_>>,
        checks: Checks,
    ) -> Result<()> {
        self.set_up(shell, cache).await?;
        self.run_checks(shell, checks).await
    }

    /// Runs `services` and the checks.
    pub async fn run_checks(&mut self, shell: &mut Shell<'_>, checks: Checks) -> Result<()> {
        let mut group = self.start_services(shell, &Access::for_scripts()).await?;
        let verified = self.verify(shell, &mut group, checks).await;
        group.end().await;
        verified
    }

    /// A verification goes on after a failed command, so that one repair can address all of them.
    async fn verify(
        &mut self,
        shell: &mut Shell<'_>,
        group: &mut Group,
        checks: Checks,
    ) -> Result<()> {
        let commands = self.file.verify.iter().filter(|_| checks == Checks::All);
        for Check { name, command } in commands {
            let name = format!("verify.{name}");
            let began = Moment::now(shell.directory)?;
            let mut ended = self.run(shell, group, &name, command).await?;
            // Test tools also connect for telemetry and updates. The log names every refusal.
            let is_related = hints::blames_proxy(&ended.printed);
            ended.refusal.take_if(|_| !is_related);
            let hidden = self.count_tests(shell, began, &ended).await;
            let can_go_on = self.start != Start::Clean && ended.status.is_ok();
            let error = ended.error(&self.title(&name)).or(hidden);
            self.conclude(shell, &name, error.filter(|_| !can_go_on))
                .await?;
        }
        let goal = self.repository.checkout.goal.as_ref();
        if let Some(goal) = goal.filter(|_| self.start != Start::OldTests) {
            shell.log.note("running the goal").await;
            let run = self.run_goal(shell, group, goal).await?;
            shell.log.note(&run.summary()).await;
            self.runs.push(run);
        }
        Ok(())
    }

    /// Adds the reports of the last command to its record. Returns an error if they have a failure.
    async fn count_tests(
        &mut self,
        shell: &Shell<'_>,
        began: Moment,
        ended: &Ended,
    ) -> Option<String> {
        let (patterns, output) = (&self.file.reports, &ended.printed.result);
        let run = self.runs.last_mut()?;
        match block_in_place(|| reports::read(shell.directory, patterns, began, output)) {
            Ok(results) => run.count_tests(results?),
            Err(error) => {
                let note = format!("the tests of {} were not counted: {error:#}", run.name());
                shell
                    .log
                    .note(&crate::secrets::masked(&note, &shell.secrets))
                    .await;
            }
        }
        (!run.has_passed()).then(|| format!("verify.{} failed ({})", run.name(), run.cause()))
    }

    /// The goal is judged on the committed files, so it must find them, and leave them, as they are.
    pub async fn run_goal(
        &self,
        shell: &mut Shell<'_>,
        group: &mut Group,
        goal: &Goal,
    ) -> Result<Run> {
        let (bash, state) = (executable::find("bash")?, shell.directory.join("state"));
        if let Some(name) = goal.missing_variable() {
            let problem = format!(
                "{name} is not set: the run has no such variable, or its value is too large"
            );
            return Ok(Run::of_invalid_goal(goal.stage(), &goal.command, problem));
        }
        let prepared = match block_in_place(|| goal::prepare(&bash, &goal.command))? {
            Ok(prepared) => prepared,
            Err(problem) => return Ok(Run::of_invalid_goal(goal.stage(), &goal.command, problem)),
        };
        // With `verify`, a script that changes tracked files has failed by now.
        if self.file.verify.is_empty() && !self.runs.is_empty() {
            self.repository.run(shell, Stage::Restore).await?;
        }
        Folder::open(&state)?.write(TRACE, "")?;
        let mut command = Command::new(bash);
        command
            .args(["-eo", "pipefail", "-c", goal::WRAPPER, "goal"])
            .arg(state.join(TRACE))
            .arg(prepared.code)
            .envs(CI)
            .envs(&self.variables)
            .envs(goal.variables());
        let ended = shell.run_script(group, command).await?;
        let mut run = Run::new(
            goal.stage(),
            &goal.command,
            &ended,
            self.file.verify.len() + 3,
        );
        if let Some(exit_code) = run.exit_code {
            let trace = Folder::open(&state)?.read(TRACE)?.take(MAX_TRACE_BYTES);
            let trace = std::io::read_to_string(trace)?;
            ensure!(
                (trace.len() as u64) < MAX_TRACE_BYTES,
                "the goal runs too many commands"
            );
            run.problem = goal::examine(exit_code, &trace, goal.is_condition);
        }
        let has_found_changes = prepared.compares && !run.has_passed();
        if run.problem.is_none() && prepared.may_write && !has_found_changes && !goal.is_condition {
            run.problem = self.changed_files(shell).await?.map(|paths| {
                format!(
                    "it changed tracked files: {paths:.800}. A goal must only check, so leave out \
                     options such as --fix"
                )
            });
        }
        Ok(run)
    }

    /// Prepares for another run of `services`, after the agent has changed the checkout.
    pub fn rewind(&mut self) {
        self.start = Start::Changed;
        self.failures.clear();
        if let Some(variables) = self.before_services.take() {
            self.variables = variables;
        }
    }

    pub fn record(&mut self, key: &str, script: &str, ended: &Ended) {
        self.runs
            .push(Run::new(key, script, ended, self.file.verify.len() + 2));
    }

    /// Keeps the error for an agent that is about to start on its own change, and otherwise fails.
    async fn fail(&mut self, shell: &Shell<'_>, error: String, cause: Cause) -> Result<()> {
        ensure!(self.start == Start::Changed, ScriptFailed(error, cause));
        let summary = error.lines().next().unwrap_or_default();
        shell
            .log
            .note(&format!("{summary}; the agent gets the error"))
            .await;
        self.failures.push(error);
        Ok(())
    }

    /// Checks how the script with this key has ended.
    pub async fn conclude(
        &mut self,
        shell: &mut Shell<'_>,
        key: &str,
        error: Option<String>,
    ) -> Result<()> {
        let cause = match (key, error.is_some()) {
            ("--setup", _) => Cause::RunnerSetupFailed,
            _ if !self.repository.checkout.has_own_file() => Cause::EnvironmentFailed,
            ("setup", true) => Cause::SetupFailed,
            ("setup", false) => Cause::SetupChangedFiles,
            ("services", true) => Cause::ServicesFailed,
            ("services", false) => Cause::ServicesChangedFiles,
            _ => Cause::Other,
        };
        let error = match error {
            None if !matches!(self.start, Start::Changed | Start::OldTests)
                && !self.file.verify.is_empty() =>
            {
                self.find_changed_files(shell, &self.title(key)).await?
            }
            error => error,
        };
        if let Some(run) = self.runs.last() {
            shell.log.note(&run.summary()).await;
        }
        match error {
            Some(error) => self.fail(shell, error, cause).await,
            None => Ok(()),
        }
    }

    /// Names the first tracked files that scripts have changed.
    async fn changed_files(&self, shell: &mut Shell<'_>) -> Result<Option<String>> {
        let paths = self.repository.altered_paths(shell).await?;
        Ok((!paths.is_empty()).then(|| paths[..paths.len().min(20)].join(", ")))
    }

    /// Returns the error of a script that has changed tracked files.
    async fn find_changed_files(
        &mut self,
        shell: &mut Shell<'_>,
        name: &str,
    ) -> Result<Option<String>> {
        let Some(paths) = self.changed_files(shell).await? else {
            return Ok(None);
        };
        if let Some(run) = self.runs.last_mut() {
            run.problem = Some(format!("it changed tracked files: {paths:.900}"));
        }
        Ok(Some(format!(
            "{name} failed (it changed tracked files)\nverify would not test the committed code. Commit \
             these files as the script leaves them, or use a command that keeps them, such as \
             `npm ci`: {paths}"
        )))
    }

    async fn run(
        &mut self,
        shell: &mut Shell<'_>,
        group: &mut Group,
        name: &str,
        script: &str,
    ) -> Result<Ended> {
        shell
            .log
            .note(&format!("running {}", self.title(name)))
            .await;
        let bash = executable::find("bash")?;
        let mut command = Command::new(&bash);
        let is_check = name.starts_with("verify.");
        command.envs(CI.into_iter().filter(|_| is_check));
        let code = block_in_place(|| match name {
            "setup" => strict::with_checks_for_setup(&bash, script),
            _ => strict::with_checks(&bash, script),
        })?;
        let home = shell.directory.join("home");
        let requests = reports::requests(&self.variables, &home, &shell.temporary());
        command
            .args(["-eo", "pipefail", "-c", WRAPPER, name])
            .arg(shell.directory.join("state").join(EXPORTS))
            .arg(code)
            .envs(&self.variables)
            .envs(requests.into_iter().filter(|_| is_check));
        let ended = shell.run_script(group, command).await?;
        self.record(name, script, &ended);
        Ok(ended)
    }

    fn take_exports(&mut self, directory: &Path) {
        let (state, mut bytes) = (directory.join("state"), Vec::new());
        let file = Folder::open(&state).and_then(|it| it.read(EXPORTS));
        // The script may have been killed while it wrote the file.
        if let Ok(1..) = file.and_then(|it| it.take(MAX_EXPORTS_BYTES).read_to_end(&mut bytes)) {
            let entries = bytes.split(|it| *it == 0);
            let pairs = entries.filter_map(|it| str::from_utf8(it).ok()?.split_once('='));
            let pairs = pairs.filter(|(name, _)| !environment::is_reserved(name));
            self.variables
                .retain(|name, _| environment::is_reserved(name));
            self.variables
                .extend(pairs.map(|(name, it)| (name.to_owned(), it.to_owned())));
        }
        let _removed = std::fs::remove_file(state.join(EXPORTS));
    }

    /// What the agent must know about the scripts and their failures.
    pub fn prompt(&self) -> String {
        let (file, mut text) = (self.file, String::new());
        for (name, script) in [("setup", &file.setup), ("services", &file.services)] {
            if let Some(script) = script {
                text += &format!(
                    "\nThe script {} has already run, and your commands have its variables:\n\n{}",
                    self.title(name),
                    indented(script)
                );
            }
        }
        if !file.verify.is_empty() {
            text += &format!(
                "\nYour change must pass the commands of {} in a fresh checkout:\n\n",
                self.title("verify")
            );
            for Check { name, command } in &file.verify {
                text += &indented(&format!("# {name}\n{command}"));
            }
        }
        if let Some(goal) = &self.repository.checkout.goal {
            text += match goal.is_required {
                true => {
                    "\nThe work is done when this command, its goal, passes in a fresh checkout of \
                    your change. Do what it stands for, and do not just evade it:\n\n"
                }
                false => {
                    "\nThis command was the goal of the work. Keep it passing, unless you are \
                    asked for an exception:\n\n"
                }
            };
            text += &indented(&goal.command);
        }
        let has_checks = !file.verify.is_empty() || self.repository.checkout.goal.is_some();
        if has_checks && !self.variables.contains_key("CI") {
            text += "\ndevart runs that with CI=true, so test with that variable too.\n";
        }
        for error in &self.failures {
            text += &format!(
                "\nA script failed, perhaps because of an earlier turn's change. Fix the \
                 cause, and run the rest of the script yourself. The files that it then makes \
                 count as yours, so remove local settings and credentials when you are done:\n\n{}",
                indented(error)
            );
        }
        text
    }

    fn title(&self, name: &str) -> String {
        match name {
            "--setup" => name.to_owned(),
            _ => format!("{name} in {}", self.repository.checkout.origin_of_file()),
        }
    }
}

pub fn indented(text: &str) -> String {
    text.lines().map(|line| format!("    {line}\n")).collect()
}
