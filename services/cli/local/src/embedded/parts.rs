//! The processes of the embedded installation. A bridge runs only if it has a setting.

use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result};
use devart_common::layout::Layout;
use devart_deployment::bridges::{BRIDGES, Bridge};
use devart_deployment::settings::{self, Settings};
use devart_deployment::{gateway, realtime};
use devart_supervisor::{Part, Stack, migrated_file};
use nix::sys::signal::Signal;

use super::{postgres, record};

/// The services that every embedded installation runs.
pub const ALWAYS: [&str; 4] = ["api", gateway::PART, realtime::PART, "git"];

/// What the services take from the environment of the command that started them.
const INHERITED: [&str; 16] = [
    "HOME",
    "PATH",
    "USER",
    "SSH_AUTH_SOCK",
    "XDG_CONFIG_HOME",
    "XDG_RUNTIME_DIR",
    "DBUS_SESSION_BUS_ADDRESS",
    "GIT_SSH_COMMAND",
    "GIT_CONFIG_GLOBAL",
    "GIT_SSL_CAINFO",
    "SSL_CERT_FILE",
    "SSL_CERT_DIR",
    "HTTPS_PROXY",
    "https_proxy",
    "NO_PROXY",
    "no_proxy",
];

/// PostgreSQL and devart's services.
pub struct Embedded;

struct Service {
    name: &'static str,
    bind: String,
    settings: Settings,
}

/// The bridges that the archive has.
pub fn bridges() -> impl Iterator<Item = &'static Bridge> {
    BRIDGES
        .iter()
        .filter(|it| !matches!(it.name, "rabbitmq" | "kubernetes"))
}

impl Stack for Embedded {
    fn servers(layout: &Layout) -> Result<Vec<Part>> {
        let archive = layout
            .embedded()
            .context("this program is not part of an archive")?;
        let arguments = postgres::arguments(layout, &record::read(layout)?)?;
        Ok(vec![Part {
            name: "postgres",
            waits_for: None,
            command: Box::new(move || {
                let mut command = archive.postgres("postgres");
                command.args(&arguments);
                command
            }),
            // SIGTERM would wait for its clients.
            stop_signal: Signal::SIGINT,
            timeout: Duration::from_mins(1),
            after_stop: Box::new(|| {}),
        }])
    }

    fn services(layout: &Layout) -> Result<Vec<Part>> {
        let archive = layout
            .embedded()
            .context("this program is not part of an archive")?;
        let part = |Service { name, settings, .. }| Part {
            name,
            waits_for: Some(migrated_file(layout)),
            command: Box::new(move || {
                let inherited = INHERITED
                    .iter()
                    .filter_map(|it| Some((it, std::env::var_os(it)?)));
                let mut command = Command::new(archive.bin.join(format!("devart-{name}")));
                command.env_clear().envs(inherited).envs(&settings);
                command
            }),
            stop_signal: Signal::SIGTERM,
            timeout: Duration::from_secs(30),
            after_stop: Box::new(|| {}),
        };
        Ok(services(layout)?.into_iter().map(part).collect())
    }
}

/// The name and the URL of each service that runs.
pub fn addresses(layout: &Layout) -> Result<Vec<(&'static str, String)>> {
    Ok(services(layout)?
        .into_iter()
        .map(|it| (it.name, format!("http://{}", it.bind)))
        .collect())
}

fn services(layout: &Layout) -> Result<Vec<Service>> {
    let mut all = layout.env_overrides()?;
    all.extend(record::read(layout)?);
    let mirrors = layout.resolved_state().join("git-mirrors");
    for (name, path) in [
        ("GIT_BRIDGE_CACHE", mirrors),
        ("GIT_BRIDGE_FOLDERS_FILE", layout.git_folders_file()),
    ] {
        all.insert(name.to_owned(), path.display().to_string());
    }
    let service = |name, bind: &str, settings| Service {
        name,
        bind: all.get(bind).cloned().unwrap_or_default(),
        settings,
    };
    let mut services = vec![
        service("api", "API_BIND", settings::of_api(all.clone())),
        service(
            gateway::PART,
            gateway::BIND,
            settings::of_gateway(all.clone()),
        ),
        service(
            realtime::PART,
            realtime::BIND,
            settings::of_realtime(all.clone()),
        ),
    ];
    let is_wanted =
        |it: &&Bridge| ALWAYS.contains(&it.name) || it.settings().any(|it| all.contains_key(it));
    for bridge in bridges().filter(is_wanted) {
        services.push(service(
            bridge.name,
            &bridge.bind(),
            settings::of_bridge(bridge, all.clone()),
        ));
    }
    Ok(services)
}
