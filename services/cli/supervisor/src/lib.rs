//! The process that owns the servers: starts them, restarts one that dies, keeps their logs, stops
//! them in reverse order.

// The print macros panic on a closed pipe or a full disk; `output` does not.
#![deny(clippy::print_stdout, clippy::print_stderr)]

#[macro_use]
extern crate devart_common;

mod backoff;
mod child;
pub mod down;
mod group;
pub mod lock;
mod log;
pub mod logs;
pub mod orphans;
pub mod process;
pub mod record;
pub mod reload;
pub mod reservations;

use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use devart_common::layout::Layout;
use devart_common::{ownership, shell};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use tokio::signal::unix::{SignalKind, signal};

use crate::lock::try_lock;
use group::Group;
use process::Process;
use record::Record;

pub use child::Part;

/// How long a part is waited for in silence.
const QUIET: Duration = Duration::from_secs(3);

/// How long all parts together may take to end, one after the other, and to be ended by force.
pub const STOP_TIMEOUT: Duration = Duration::from_mins(15);

/// The processes of an installation.
pub trait Stack {
    /// Those that start first and stop last, and that a reload leaves alone.
    fn servers(layout: &Layout) -> Result<Vec<Part>>;

    /// Those that a reload restarts if their settings have changed.
    fn services(layout: &Layout) -> Result<Vec<Part>>;

    /// Returns one more part when that is asked for. By default it never is.
    fn latecomer(_layout: &Layout) -> impl Future<Output = Result<Part>> {
        std::future::pending()
    }
}

/// Runs until SIGTERM or SIGINT. With `echo`, log lines also go to standard output.
pub fn run<S: Stack>(layout: &Layout, echo: bool) -> Result<()> {
    let Some(_lock) = try_lock(&lock_file(layout))? else {
        bail!("devart is already running here; `devart status` shows it, `devart down` stops it");
    };
    let pid_file = pid_file(layout);
    std::fs::write(&pid_file, pid_text(layout)?).context("writing the pid file")?;
    let _ = std::fs::remove_file(forced_file(layout));
    orphans::stop(layout)?;
    // One thread, and the main one: the kernel ends the children when the *thread* that started
    // them ends.
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .context("starting the runtime")?;
    let result = tokio::task::LocalSet::new().block_on(&runtime, supervise::<S>(layout, echo));
    let _ = std::fs::remove_file(pid_file);
    result
}

async fn supervise<S: Stack>(layout: &Layout, echo: bool) -> Result<()> {
    let mut terminate = signal(SignalKind::terminate()).context("listening for SIGTERM")?;
    let mut interrupt = signal(SignalKind::interrupt()).context("listening for SIGINT")?;
    let record = Record::at(layout.run_dir().join("parts.json"), layout.repo.clone());
    let group = || Group::new(layout.log_dir(), echo, record.clone());
    let (mut servers, mut services, mut late) = (group(), group(), group());
    let (server_parts, service_parts) = (S::servers(layout)?, S::services(layout)?);
    servers.set(server_parts).await;
    services.set(service_parts).await;
    let mut has_latecomer = false;
    loop {
        tokio::select! {
            _ = terminate.recv() => break,
            _ = interrupt.recv() => break,
            () = reload::requested(layout) => {
                let outcome = async { Ok(services.set(S::services(layout)?).await) };
                if let Err(error) = reload::respond(layout, outcome.await) {
                    warn!("could not report the outcome of a reload: {error:#}");
                }
            }
            part = S::latecomer(layout), if !has_latecomer => {
                has_latecomer = true;
                match part {
                    Ok(part) => drop(late.set(vec![part]).await),
                    Err(error) => warn!("a part cannot be started: {error:#}"),
                }
            }
        }
    }
    for mut group in [late, services, servers] {
        group.set(Vec::new()).await;
    }
    let forced = record.forced();
    if !forced.is_empty() {
        let _ = std::fs::write(forced_file(layout), forced.join("\n"));
    }
    record.clear()
}

/// The names of the parts that have a process.
pub fn running_parts(layout: &Layout) -> Vec<String> {
    let recorded = record::read(&layout.run_dir().join("parts.json"));
    let processes = recorded.into_iter().flat_map(record::Recorded::processes);
    processes.map(|(name, _)| name).collect()
}

/// Which parts had to be ended by force; read by `devart down`.
fn forced_file(layout: &Layout) -> std::path::PathBuf {
    layout.run_dir().join("ended-by-force")
}

/// There while the database has the schema of our programs, as far as `devart up` knows. They do not
/// start with an older one.
pub fn migrated_file(layout: &Layout) -> std::path::PathBuf {
    layout.run_dir().join("migrated")
}

/// Has the next supervisor start Postgres and RabbitMQ only, until [`database_is_migrated`].
pub fn database_is_to_be_migrated(layout: &Layout) -> Result<()> {
    match std::fs::remove_file(migrated_file(layout)) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
            Err(error).context("telling the supervisor to wait")
        }
        _ => Ok(()),
    }
}

/// Has the supervisor start our programs.
pub fn database_is_migrated(layout: &Layout) -> Result<()> {
    std::fs::write(migrated_file(layout), "")
        .context("telling the supervisor to start the services")
}

fn lock_file(layout: &Layout) -> std::path::PathBuf {
    layout.run_dir().join("supervisor.lock")
}

/// Pid, clone and start time.
fn pid_text(layout: &Layout) -> Result<String> {
    let pid = i32::try_from(std::process::id()).context("the process id is out of range")?;
    let this = Process::of(pid).context("inspecting this process")?;
    let clone = layout.repo.display();
    Ok(format!("{pid}\n{clone}\n{}\n", this.started))
}

fn pid_file(layout: &Layout) -> std::path::PathBuf {
    layout.run_dir().join("supervisor.pid")
}

/// The pid of the running supervisor. The lock decides, so a stale pid file deceives nobody.
pub fn running(layout: &Layout) -> Result<Option<i32>> {
    if !layout.run_dir().exists() || try_lock(&lock_file(layout))?.is_some() {
        return Ok(None);
    }
    // The supervisor takes the lock just before it writes its pid.
    for _ in 0..50 {
        let text = std::fs::read_to_string(pid_file(layout)).unwrap_or_default();
        let mut lines = text.lines();
        let process = lines
            .next()
            .and_then(|line| Process::of(line.parse().ok()?));
        let (clone, started) = (lines.next(), lines.next());
        // One of before, whose pid somebody else may have by now, wrote another start time.
        let is_it = |it: &Process| started.is_none_or(|time| time == it.started.to_string());
        if let Some(process) = process.filter(is_it) {
            require_ours(layout, clone)?;
            return Ok(Some(process.pid));
        }
        std::thread::sleep(Duration::from_millis(20));
    }
    bail!(
        "a supervisor holds {}, but its pid file is gone; find it with: fuser {}",
        lock_file(layout).display(),
        shell::quote(&lock_file(layout).display().to_string())
    )
}

/// A copy of a clone by hard links has the lock of the original.
fn require_ours(layout: &Layout, clone: Option<&str>) -> Result<()> {
    let other = clone.filter(|clone| !ownership::is_ours(Path::new(clone), &layout.repo));
    if let Some(other) = other {
        bail!(
            "the files in {} are those of the clone in {other}, whose servers run; remove them here, \
             where they are a copy, then run this again",
            layout.home().display()
        );
    }
    Ok(())
}

/// Starts the supervisor in a session of its own, so that it stays when the terminal closes.
pub fn spawn_detached(layout: &Layout, program: &Path) -> Result<Child> {
    use std::os::unix::process::CommandExt;
    let log = std::fs::OpenOptions::new()
        .create(true)
        .append(true)
        .mode(0o600)
        .open(layout.log_file("supervisor"))
        .context("opening the supervisor's log")?;
    let mut command = Command::new(program);
    command
        .arg("supervise")
        .current_dir(&layout.repo)
        .env("DEVART_ROOT", &layout.repo)
        .stdin(Stdio::null())
        .stdout(log.try_clone().context("sharing the log")?)
        .stderr(log);
    // SAFETY: setsid is async-signal-safe and touches nothing of ours.
    unsafe {
        command.pre_exec(|| {
            nix::unistd::setsid()
                .map(drop)
                .map_err(std::io::Error::from)
        });
    }
    command
        .spawn()
        .with_context(|| format!("starting {}", program.display()))
}

/// How stopping went.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Stopped {
    /// Whether a supervisor ran.
    pub was_running: bool,
    /// The parts that did not end when they were asked to, and were ended by force.
    pub forced: Vec<String>,
}

/// Stops the running supervisor and waits until it and its children are gone, however long they
/// take; then what is left of them.
pub fn stop(layout: &Layout) -> Result<Stopped> {
    let mut stopped = Stopped::default();
    if let Some(pid) = running(layout)? {
        stopped.was_running = true;
        if let Some(supervisor) = Process::of(pid)
            && !ends_in_order(layout, supervisor)?
        {
            supervisor.end(Signal::SIGKILL, process::FORCE_TIMEOUT);
            stopped.forced.push("supervisor".to_owned());
        }
        let forced = std::fs::read_to_string(forced_file(layout)).unwrap_or_default();
        stopped.forced.extend(forced.lines().map(str::to_owned));
    }
    stopped.forced.extend(orphans::stop(layout)?);
    Ok(stopped)
}

/// Asks the supervisor to end and waits for it, as long as its parts may need.
fn ends_in_order(layout: &Layout, supervisor: Process) -> Result<bool> {
    let pid = Pid::from_raw(supervisor.pid);
    kill(pid, Signal::SIGTERM).with_context(|| format!("asking the supervisor ({pid}) to stop"))?;
    let started = Instant::now();
    let mut waits_for = (String::new(), Instant::now());
    let mut is_said = true;
    while try_lock(&lock_file(layout))?.is_none() {
        if started.elapsed() > STOP_TIMEOUT {
            return Ok(false);
        }
        let part = stopping(layout).unwrap_or_default();
        if part != waits_for.0 {
            is_said = part.is_empty();
            waits_for = (part, Instant::now());
        }
        if !is_said && waits_for.1.elapsed() > QUIET {
            say!("  waiting for {} to end", waits_for.0);
            is_said = true;
        }
        std::thread::sleep(Duration::from_millis(50));
    }
    Ok(true)
}

/// The part that was asked to end and has not yet.
fn stopping(layout: &Layout) -> Option<String> {
    let recorded = record::read(&layout.run_dir().join("parts.json"))?;
    let mut parts = recorded.parts.into_iter();
    parts.find_map(|(name, state)| state.stopping.then_some(name))
}
