//! The embedded installation: the archive's programs, with their data in the user's data folder.

mod parts;
mod postgres;
mod record;
mod versions;

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt;
use std::process::Child;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use devart_common::archive::Archive;
use devart_common::layout::Layout;
use devart_deployment::commands::{doctor, status};
use devart_deployment::probe::{self, PartHealth};
use devart_operator::target::Target;
use devart_supervisor::reservations::Reservations;
use devart_supervisor::{self as supervisor, lock, logs, reload};

pub use parts::Embedded;
pub(crate) use record::{read as recorded, update as record};

const START_TIMEOUT: Duration = Duration::from_mins(2);

/// `devart up`: starts it, applies changed settings, and prints how to log in.
pub async fn up(layout: &Layout) -> Result<()> {
    start(layout, true).await?;
    let settings = record::read(layout)?;
    let value = |name: &str| settings.get(name).map_or("", String::as_str);
    say!("devart is up.\n\n  Console   {}", value("API_URL"));
    say!(
        "  Login     {}\n  Password  {}",
        value("ADMIN_EMAIL"),
        value("ADMIN_PASSWORD")
    );
    say!("  Settings  {}", layout.repo.join(".env").display());
    say!("\nIn a git repository: devart assign 'WHAT TO CHANGE'");
    Ok(())
}

/// `devart down`
pub fn down(layout: &Layout) -> Result<()> {
    supervisor::stop(layout).map(|it| supervisor::down::report(&it))
}

/// `devart status`, or with `has_advice` `devart doctor`.
pub async fn check(layout: &Layout, has_advice: bool) -> Result<()> {
    ensure!(
        supervisor::running(layout)?.is_some(),
        "devart is not running. To start it: devart up"
    );
    let target = Target::find()?;
    let mut outcomes = vec![
        ("postgres", probe::postgres(&target.url).await),
        ("migrations", probe::migrations(&target.url).await),
    ];
    for (name, url) in parts::addresses(layout)? {
        outcomes.push((name, probe::ready(&url).await));
    }
    let parts = outcomes
        .into_iter()
        .map(|(name, outcome)| PartHealth { name, outcome });
    match has_advice {
        true => doctor::check(&target, parts.collect()).await,
        false => status::report(&Vec::from_iter(parts), &target.url).await,
    }
}

/// Why it cannot run for this user, if that is so.
pub(crate) fn obstacle() -> Option<&'static str> {
    nix::unistd::geteuid().is_root().then_some(
        "PostgreSQL does not run as root. Run devart as the user who owns your repositories",
    )
}

/// Creates its folder, which no other user can enter.
pub(crate) fn create(layout: &Layout) -> Result<()> {
    let created = std::fs::create_dir_all(&layout.repo)
        .and_then(|()| std::fs::set_permissions(&layout.repo, Permissions::from_mode(0o700)))
        .and_then(|()| std::fs::create_dir_all(layout.state_dir()));
    created.with_context(|| format!("creating {}", layout.repo.display()))?;
    layout.create()
}

/// Returns when it runs with this archive's programs. Each step can be repeated after a crash.
/// `reloads` applies changed settings to one that is running.
pub(crate) async fn start(layout: &Layout, reloads: bool) -> Result<()> {
    let archive = layout
        .embedded()
        .context("this program is not part of an archive")?;
    if let Some(obstacle) = obstacle() {
        bail!(obstacle);
    }
    create(layout)?;
    let _lock = lock::wait_for_lock(&layout.run_dir().join("up.lock"), || ())?;
    versions::refuse_older(layout, archive)?;
    let is_current = versions::is_current(layout, archive)?;
    let is_started =
        supervisor::running(layout)?.is_some() && supervisor::migrated_file(layout).exists();
    // Held until the services listen, so that no other installation that starts takes their ports.
    let (mut process, mut ports) = (None, Reservations::default());
    if !is_started || !is_current {
        process = Some(start_again(layout, archive, is_current, &mut ports).await?);
    } else if reloads {
        reload::request(layout)?;
    }
    for (name, url) in parts::addresses(layout)? {
        // An outside system that is down keeps its bridge from being ready.
        if parts::ALWAYS.contains(&name) {
            wait(layout, name, &mut process, async || {
                probe::ready(&url).await
            })
            .await?;
        }
    }
    Ok(())
}

async fn start_again(
    layout: &Layout,
    archive: &Archive,
    is_current: bool,
    ports: &mut Reservations,
) -> Result<Child> {
    supervisor::stop(layout)?;
    supervisor::database_is_to_be_migrated(layout)?;
    let settings = record::settle(layout, ports)?;
    versions::prepare(layout)?;
    postgres::create(layout, archive, &settings)?;
    let mut process = Some(supervisor::spawn_detached(
        layout,
        &archive.bin.join("devart"),
    )?);
    let server = postgres::server_url(&settings)?;
    wait(layout, "postgres", &mut process, async || {
        probe::postgres(&server).await
    })
    .await?;
    if !is_current {
        postgres::migrate(&settings).await?;
        versions::remember(layout, archive)?;
    }
    supervisor::database_is_migrated(layout)?;
    process.context("the supervisor has not started")
}

/// Waits until a part responds. `process` is a supervisor that has just been started.
pub(crate) async fn wait(
    layout: &Layout,
    name: &str,
    process: &mut Option<Child>,
    ask: impl AsyncFn() -> Result<String>,
) -> Result<()> {
    let started = Instant::now();
    loop {
        let Err(error) = ask().await else {
            return Ok(());
        };
        if let Some(process) = process
            && process.try_wait()?.is_some()
        {
            bail!(
                "the supervisor has exited. Its log ends:\n{}",
                logs::tail(layout, "supervisor", 10)
            );
        }
        let states = supervisor::record::read(&layout.run_dir().join("parts.json"));
        let state = states
            .and_then(|mut it| it.parts.remove(name))
            .unwrap_or_default();
        let keeps_failing = state.restarts >= 4 && state.process.is_none();
        if keeps_failing || started.elapsed() > START_TIMEOUT {
            bail!(
                "{name} has not started ({error:#}). Its log ends:\n{}",
                logs::tail(layout, name, 10)
            );
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}
