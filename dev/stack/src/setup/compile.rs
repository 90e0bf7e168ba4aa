//! Compiling the programs and, where it is not current, the extension.

use std::ffi::OsString;
use std::panic::resume_unwind;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread::JoinHandle;

use anyhow::{Context, Result};
use devart_common::layout::{Layout, cache_dir, target_dir};
use devart_common::progress::Stage;

use super::{extension, programs};
use crate::disk;
use crate::postgres::Postgres;
use crate::shell::run_watched;

/// Cargo's directory for the profile of this program: `debug` for the quick profile, or `release`.
pub const PROFILE_DIRECTORY: &str = env!("DEVART_PROFILE_DIRECTORY");

/// The program that contains the built console.
const EMBEDS_CONSOLE: &str = "devart-api";

const TEST_PACKAGES: [&str; 3] = ["devart-tests", "devart-test-kubernetes", "devart-bench"];

/// What became different.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Changed {
    /// A new library of the extension was installed.
    pub extension: bool,
    /// A copy of one of our programs was replaced.
    pub programs: bool,
}

/// Cargo, running in the background while the other stages install what they need.
pub struct Build {
    programs: Vec<String>,
    prerequisites: Sender<Option<Postgres>>,
    progress: Receiver<(u32, u32)>,
    thread: JoinHandle<Result<()>>,
}

impl Build {
    /// Starts with the programs that need neither Postgres' headers nor the console.
    pub fn start(layout: &Layout, programs: Vec<String>) -> Result<Self> {
        let target = target_dir()?;
        if !target.exists() {
            disk::require(&target, 5000, "compiling")?;
        }
        let (prerequisites, wait) = channel::<Option<Postgres>>();
        let (report, progress) = channel();
        let (layout, all) = (layout.clone(), programs.clone());
        let thread = std::thread::spawn(move || {
            let mut independent = all.clone();
            independent.retain(|name| name != EMBEDS_CONSOLE);
            build(&layout, &independent, None, &report)?;
            build(&layout, &all, wait.recv()?.as_ref(), &report)
        });
        Ok(Self {
            programs,
            prerequisites,
            progress,
            thread,
        })
    }

    /// Lets it go on to the API, and to the extension if that is to be built for a Postgres.
    pub fn proceed(&self, extension: Option<&Postgres>) {
        // If cargo has failed, `finish` reports that.
        let _ = self.prerequisites.send(extension.cloned());
    }

    /// Waits for cargo, then copies the programs and installs the extension.
    pub fn finish(
        self,
        layout: &Layout,
        extension: Option<&Postgres>,
        stage: &Stage,
        log: &Path,
    ) -> Result<(Changed, String)> {
        stage.note("compiling what changed");
        for (done, all) in self.progress {
            stage.progress(format!("compiling, {done} of {all} crates"));
        }
        self.thread.join().unwrap_or_else(|it| resume_unwind(it))?;
        install(layout, &self.programs, extension, log)
    }
}

fn install(
    layout: &Layout,
    programs: &[String],
    extension: Option<&Postgres>,
    log: &Path,
) -> Result<(Changed, String)> {
    let built = target_dir()?.join(PROFILE_DIRECTORY);
    let with_extension = extension.is_some();
    if let Some(postgres) = extension {
        extension::install(layout, postgres, &built, log)?;
    }
    let mut changed = programs::copy(programs, &built, &layout.bin_dir())?;
    let changed_programs = !changed.is_empty();
    if with_extension {
        changed.push("the extension".to_owned());
    }
    let what = if changed.is_empty() {
        "current".to_owned()
    } else {
        format!("built {}", changed.join(", "))
    };
    Ok((
        Changed {
            extension: with_extension,
            programs: changed_programs,
        },
        what,
    ))
}

fn build(
    layout: &Layout,
    programs: &[String],
    extension: Option<&Postgres>,
    report: &Sender<(u32, u32)>,
) -> Result<()> {
    let mut cargo = cargo(layout, programs, extension)?;
    run_watched(&mut cargo, &layout.log_file("compile"), |text| {
        if let Some(counts) = progress(text) {
            let _ = report.send(counts);
        }
    })
}

/// Never single packages: another selection gives the dependencies other features, and `make test`
/// would compile them again. `tests/check/features.py` sees to it that these two give the same.
fn cargo(layout: &Layout, programs: &[String], extension: Option<&Postgres>) -> Result<Command> {
    let mut command = Command::new("cargo");
    command
        .current_dir(&layout.repo)
        .args(["build", "--locked"])
        .args((PROFILE_DIRECTORY == "release").then_some("--release"))
        .env("CARGO_TARGET_DIR", target_dir()?)
        // Cargo's bar, which counts crates, comes only to a terminal unless it is told its width.
        .envs([
            ("CARGO_TERM_PROGRESS_WHEN", "always"),
            ("CARGO_TERM_PROGRESS_WIDTH", "100"),
            ("CARGO_TERM_COLOR", "never"),
        ]);
    for name in programs {
        command.args(["--bin", name]);
    }
    if let Some(postgres) = extension {
        command
            .args(["--workspace", "--lib", "--no-default-features"])
            .args(TEST_PACKAGES.map(|name| format!("--exclude={name}")))
            .arg(format!("--features=pg_devart/pg{}", postgres.major))
            .envs(pgrx_environment(postgres)?);
    }
    Ok(command)
}

/// Tells pgrx which Postgres to build against, whatever a developer's own `~/.pgrx` says.
fn pgrx_environment(postgres: &Postgres) -> Result<[(&'static str, OsString); 2]> {
    let home: PathBuf = cache_dir()?.join("pgrx");
    std::fs::create_dir_all(&home).with_context(|| format!("creating {}", home.display()))?;
    // pgrx asks cargo to watch this file, and cargo builds again as long as it is missing.
    let config = home.join("config.toml");
    if !config.exists() {
        std::fs::write(&config, "[configs]\n")
            .with_context(|| format!("writing {}", config.display()))?;
    }
    Ok([
        ("PGRX_PG_CONFIG_PATH", postgres.pg_config().into()),
        ("PGRX_HOME", home.into()),
    ])
}

/// How far cargo is, from its bar: `    Building [====>    ] 143/412: syn, serde`.
fn progress(text: &str) -> Option<(u32, u32)> {
    let (_, rest) = text
        .trim_start()
        .strip_prefix("Building [")?
        .split_once(']')?;
    let counts = rest.trim_start().split(':').next()?;
    let (done, all) = counts.split_once('/')?;
    Some((done.trim().parse().ok()?, all.trim().parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn crate_count_is_parsed_from_cargos_progress_bar() {
        assert_eq!(
            progress("    Building [=====>          ] 143/412: syn, serde(build.rs)"),
            Some((143, 412))
        );
        assert_eq!(progress("    Building [=>  ] 3/412"), Some((3, 412)));
        assert_eq!(progress("   Compiling serde v1.0.229"), None);
        assert_eq!(progress("warning: unused [x] 1/2: y"), None);
    }
}
