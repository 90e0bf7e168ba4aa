//! Starting the supervisor, or leaving a running one alone when nothing changed.

use anyhow::{Context, Result, bail};
use devart_common::env_file;
use devart_common::installation::copied_from;
use devart_common::layout::Layout;
use devart_kit::config::comma_separated;
use devart_kit::strong_secret::{require_secret, require_signing_secret};
use devart_operator::people;
use nix::sys::signal::Signal;
use sha2::{Digest, Sha256};
use tokio::process::{Child, Command};
use tokio::signal::unix::{SignalKind, signal};

use crate::cluster::{Cluster, OWNER};
use crate::ports::{Ports, Reservations};
use crate::secrets::Secrets;
use crate::setup::programs;
use crate::supervisor::process::Process;
use crate::supervisor::{environment, parts};
use crate::tool_servers::ToolServers;
use crate::{disk, supervisor};

/// The servers of an installation, started or found running.
pub struct Servers {
    /// Where they listen.
    pub ports: Ports,
    /// Their secrets.
    pub secrets: Secrets,
    /// Their cluster.
    pub cluster: Cluster,
    /// The owner's connection string.
    pub database_url: String,
    /// Whether they had to be started.
    pub started: bool,
    /// The services that a running supervisor restarted, because their settings changed.
    pub restarted: Vec<String>,
    foreground: bool,
    in_front: Option<InFront>,
    /// Held until every service listens.
    reservations: Reservations,
}

impl Servers {
    /// Settles ports and secrets, then starts the supervisor unless one runs with the same programs
    /// and ports. That one restarts only the services whose settings changed.
    pub fn start(layout: &Layout, changed: bool, foreground: bool) -> Result<Self> {
        let chosen = crate::secrets::chosen(layout)?;
        for (setting, value) in &chosen {
            crate::gateway::check_provider(setting, value)?;
        }
        let recorded = env_file::read(&layout.env_file())?;
        let secrets = Secrets::settle(&chosen, &recorded);
        let running = supervisor::running(layout)?.is_some();
        if !running {
            supervisor::stop(layout)?;
        }
        let mut reservations = Reservations::default();
        let ports = Ports::settle(&layout.ports_file(), &chosen, &mut reservations)?;
        if let Some(original) = copied_from(&recorded, layout).filter(|_| !running) {
            // Before the record is this clone's own: its addresses lead to the original's servers.
            let copy = format!("this is a copy of the clone in {}", original.display());
            ports.require_free().context(copy)?;
        }
        env_file::require_lines(&secrets.entries(&ports)?)?;
        require_signing_secret(&secrets.jwt_secret)?;
        for secret in comma_separated(&secrets.webhook_secret) {
            require_secret("GITHUB_WEBHOOK_SECRET", &secret)?;
        }
        environment::refuse_tls(&environment::all(layout, &ports, &secrets)?)?;
        if chosen.contains_key("ADMIN_PASSWORD") {
            people::require_password(&secrets.admin.password).context("ADMIN_PASSWORD")?;
        }
        let tool_servers = ToolServers::resolve(layout, &chosen, &secrets.entries(&ports)?)?;
        let services = parts::services(layout, &ports, &secrets)?;
        let needed = ports.only(|name| services.iter().any(|it| it.name == name));
        needed.reserve(&mut reservations)?;
        if running {
            // A port that is taken must not bring down a stack that works.
            needed.require_free_except(ports_in_use(layout).as_ref())?;
        }
        ports.write(&layout.ports_file())?;
        tool_servers.record(layout)?;
        secrets.before_new_admin().write(layout, &ports)?;
        let configuration = Configuration::of(layout, &ports, &secrets);
        let keep = running && !changed && !foreground && configuration.is_in_force();
        if running && !keep {
            supervisor::stop(layout)?;
        }
        let restarted = if keep {
            supervisor::reload::request(layout)?
        } else {
            needed.require_free()?;
            Vec::new()
        };
        if changed {
            supervisor::database_is_to_be_migrated(layout)?;
        }
        let cluster = open_cluster(layout, &ports, &secrets, recorded.is_empty() && !running)?;
        let in_front = if keep {
            None
        } else {
            start_supervisor(layout, foreground)?
        };
        configuration.remember()?;
        let database_url = cluster.url(OWNER);
        Ok(Self {
            ports,
            secrets,
            cluster,
            database_url,
            started: !keep,
            restarted,
            foreground,
            in_front,
            reservations,
        })
    }

    /// Gives Postgres and the broker the passwords that are recorded, which takes a restart: for
    /// when one of them has another.
    pub fn renew_passwords(&mut self, layout: &Layout) -> Result<()> {
        drop(self.in_front.take());
        supervisor::stop(layout)?;
        self.cluster
            .reset_password()
            .context("setting the password that .devart/env has")?;
        // The broker takes its own when it starts.
        self.in_front = start_supervisor(layout, self.foreground)?;
        self.started = true;
        Ok(())
    }

    /// In the foreground: waits for Ctrl-C or for the supervisor's end, then for everything to have
    /// stopped.
    pub async fn stay_if_in_front(self) -> Result<()> {
        drop(self.reservations);
        let Some(mut supervisor) = self.in_front else {
            return Ok(());
        };
        say!("\nCtrl-C stops everything.");
        let mut terminate = signal(SignalKind::terminate()).context("listening for SIGTERM")?;
        let mut interrupt = signal(SignalKind::interrupt()).context("listening for SIGINT")?;
        tokio::select! {
            _ = terminate.recv() => Ok(()),
            _ = interrupt.recv() => Ok(()),
            status = supervisor.0.wait() => bail!("the supervisor exited unexpectedly: {}", status?),
        }
    }
}

/// A supervisor in the foreground. It stops when this value goes, also when a later stage fails.
struct InFront(Child);

impl InFront {
    fn start(layout: &Layout) -> Result<Self> {
        let mut command = Command::new(layout.bin_dir().join("devart-dev"));
        command
            .args(["supervise", "--echo"])
            .current_dir(&layout.repo)
            .env("DEVART_ROOT", &layout.repo);
        Ok(Self(command.spawn().context("starting the supervisor")?))
    }
}

impl Drop for InFront {
    fn drop(&mut self) {
        let Some(process) = self
            .0
            .id()
            .and_then(|pid| Process::of(i32::try_from(pid).ok()?))
        else {
            return;
        };
        // Ctrl-C reached it too, as part of our process group; a second request does no harm.
        process.end(Signal::SIGTERM, supervisor::STOP_TIMEOUT);
    }
}

/// The ports on which the running stack listens.
fn ports_in_use(layout: &Layout) -> Option<Ports> {
    let running = supervisor::running_parts(layout);
    let ports = Ports::recorded(&layout.ports_file())?;
    Some(ports.only(|name| running.iter().any(|it| it == name)))
}

fn open_cluster(
    layout: &Layout,
    ports: &Ports,
    secrets: &Secrets,
    record_is_lost: bool,
) -> Result<Cluster> {
    let existed = layout.postgres_dir().join("data/PG_VERSION").exists();
    if !existed {
        disk::require(&layout.postgres_dir(), 1000, "a Postgres cluster")?;
    }
    let cluster = parts::cluster(layout, ports, secrets)?;
    if existed && record_is_lost {
        cluster
            .reset_password()
            .context("setting a new password after .devart/env was lost")?;
    }
    Ok(cluster)
}

fn start_supervisor(layout: &Layout, foreground: bool) -> Result<Option<InFront>> {
    if foreground {
        return InFront::start(layout).map(Some);
    }
    supervisor::spawn_detached(layout, &layout.bin_dir().join("devart-dev"))?;
    Ok(None)
}

/// A fingerprint of the settings and programs whose change restarts the whole stack.
struct Configuration {
    file: std::path::PathBuf,
    hash: String,
}

impl Configuration {
    fn of(layout: &Layout, ports: &Ports, secrets: &Secrets) -> Self {
        // Another command, such as `make bench`, may have replaced the running programs.
        let installed = programs::names().into_iter().map(|name| {
            let metadata = std::fs::metadata(layout.bin_dir().join(name));
            metadata.and_then(|it| it.modified()).ok()
        });
        let last_installed = installed.max().flatten();
        let text = format!(
            "{ports:?} {last_installed:?} {} {} {}",
            secrets.postgres_password, secrets.rabbitmq_password, secrets.broker_secret
        );
        Self {
            file: layout.run_dir().join("configuration"),
            hash: hex::encode(Sha256::digest(text)),
        }
    }

    fn is_in_force(&self) -> bool {
        std::fs::read_to_string(&self.file).is_ok_and(|text| text == self.hash)
    }

    fn remember(&self) -> Result<()> {
        std::fs::write(&self.file, &self.hash).context("recording the configuration")
    }
}
