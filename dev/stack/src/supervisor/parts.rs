//! The servers of an installation, in the order in which they start.

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result};
use devart_common::env_file;
use devart_common::layout::Layout;
use devart_common::run_as::ServerUser;
use devart_mocks::{mail, provider};
use nix::sys::signal::Signal;

use super::demo_agent;
use super::environment::{self, Settings};
use super::{Part, migrated_file};
use crate::bridges::BRIDGES;
use crate::cluster::{Cluster, ClusterOptions};
use crate::gateway;
use crate::git_bridge;
use crate::mocks;
use crate::ports::Ports;
use crate::rabbitmq::{AgentLogins, RabbitMq, stop_port_mapper};
use crate::realtime;
use crate::secrets::Secrets;
use crate::tool_servers::ToolServers;

/// How long Postgres may write out what it has, and the broker.
const POSTGRES_TIMEOUT: Duration = Duration::from_secs(60);
const RABBITMQ_TIMEOUT: Duration = Duration::from_secs(30);

/// How long one of our programs may finish what it has begun.
const SERVICE_TIMEOUT: Duration = Duration::from_secs(30);

/// Postgres and RabbitMQ, which start first.
pub fn servers(layout: &Layout) -> Result<Vec<Part>> {
    let (ports, secrets) = recorded(layout)?;
    Ok(vec![
        postgres(cluster(layout, &ports, &secrets)?),
        rabbitmq(layout, &ports, &secrets)?,
    ])
}

/// The ports and secrets that `devart up` recorded.
pub fn recorded(layout: &Layout) -> Result<(Ports, Secrets)> {
    let ports = Ports::recorded(&layout.ports_file())
        .context("nothing is set up here yet; run `devart up`")?;
    let recorded = env_file::read(&layout.env_file())?;
    Ok((ports, Secrets::settle(&Default::default(), &recorded)))
}

/// devart's services, and the mocks that they use with these settings.
pub fn services(layout: &Layout, ports: &Ports, secrets: &Secrets) -> Result<Vec<Part>> {
    let mut settings = environment::all(layout, ports, secrets)?;
    let tool_servers = ToolServers::recorded(layout)?;
    settings.retain(|name, _| !tool_servers.private.contains(name));
    let mut parts = Vec::new();
    if !settings.contains_key(mail::INSTEAD_OF) {
        let port = ports.of(mail::PART)?;
        settings.insert(mail::INSTEAD_OF.to_owned(), mail::url(port));
        parts.push(self::stand_in(layout, mail::PART, mail::PART, port)?);
    }
    parts.push(api(layout, settings.clone())?);
    if realtime::is_part_of(layout)? {
        let settings = environment::of_realtime(settings.clone());
        parts.push(service(
            layout,
            realtime::PART,
            realtime::PROGRAM,
            settings,
        )?);
    }
    let port = ports.of(provider::PART)?;
    parts.push(stand_in(layout, provider::PART, provider::PART, port)?);
    let mut of_gateway = environment::of_gateway(settings.clone());
    of_gateway.insert(
        gateway::MOCK_URL.to_owned(),
        format!("http://127.0.0.1:{port}"),
    );
    of_gateway.extend(tool_servers.environment);
    parts.push(service(
        layout,
        gateway::PART,
        gateway::PROGRAM,
        of_gateway,
    )?);
    for bridge in &BRIDGES {
        let stand_in = mocks::in_use(bridge, |name| secrets.is_set(name));
        let mut settings = environment::of_bridge(bridge, settings.clone());
        if let Some(it) = stand_in {
            let port = ports.of(it.part)?;
            let to_stand_in = (it.settings)(port).into_iter();
            settings.extend(to_stand_in.map(|(name, value)| (name.to_owned(), value)));
            parts.push(self::stand_in(layout, bridge.name, it.part, port)?);
        }
        let program = bridge.program(|name| secrets.is_set(name));
        let user = match bridge.name {
            "git" => git_bridge::prepare(layout, &mut settings)?,
            _ => ServerUser::for_server("nobody")?,
        };
        parts.push(service_of(user, layout, bridge.part, &program, settings));
    }
    Ok(parts)
}

/// The demo's agent, which joins them when somebody has asked for it.
pub fn demo_agent(layout: &Layout) -> Result<Part> {
    let ports = Ports::recorded(&layout.ports_file()).context("no ports are recorded")?;
    let user = ServerUser::for_server("nobody")?;
    let (program, clone) = (layout.bin_dir().join("devart-dev"), layout.clone());
    let part = part(demo_agent::PART, move || {
        // It has another key when the demo was shown to another database.
        let key = demo_agent::key(&clone).ok().flatten();
        let mut command = bare_command(&user, &program);
        command
            .arg(demo_agent::PART)
            .env(
                demo_agent::API_URL,
                format!("http://127.0.0.1:{}", ports.api),
            )
            .env(demo_agent::API_KEY, key.unwrap_or_default())
            .env(demo_agent::BROKER_PORT, ports.rabbitmq.clients.to_string());
        command
    });
    Ok(once_migrated(layout, part))
}

/// The cluster of this installation, made if need be.
pub fn cluster(layout: &Layout, ports: &Ports, secrets: &Secrets) -> Result<Cluster> {
    let options = ClusterOptions {
        port: Some(ports.postgres),
        password: Some(secrets.postgres_password.clone()),
        socket_dir: Some(layout.socket_dir()),
        ..ClusterOptions::default()
    };
    Cluster::init(&layout.postgres_dir(), options)
}

fn postgres(cluster: Cluster) -> Part {
    Part {
        name: "postgres",
        waits_for: None,
        command: Box::new(move || cluster.server_command()),
        // "Fast": disconnects clients; SIGTERM would wait for them.
        stop_signal: Signal::SIGINT,
        timeout: POSTGRES_TIMEOUT,
        after_stop: Box::new(|| {}),
    }
}

fn rabbitmq(layout: &Layout, ports: &Ports, secrets: &Secrets) -> Result<Part> {
    let agents = AgentLogins {
        api_url: format!("http://127.0.0.1:{}", ports.api),
        secret: secrets.broker_secret.clone(),
    };
    let (ports, password) = (ports.rabbitmq, &secrets.rabbitmq_password);
    let node = RabbitMq::init(&layout.rabbitmq_dir(), &layout.id(), ports, password)?;
    node.keep_logins(password, &agents)?;
    Ok(Part {
        name: "rabbitmq",
        waits_for: None,
        command: Box::new(move || node.server_command()),
        stop_signal: Signal::SIGTERM,
        timeout: RABBITMQ_TIMEOUT,
        after_stop: Box::new(move || stop_port_mapper(ports.epmd)),
    })
}

fn api(layout: &Layout, mut settings: Settings) -> Result<Part> {
    settings.insert("API_CONSOLE_IN_CLONE".to_owned(), "true".to_owned());
    service(layout, "api", "devart-api", environment::of_api(settings))
}

/// What a bridge, or the API for mails, speaks to as long as nobody has chosen the system outside, so
/// that its messages can be seen, and none waits for ever.
fn stand_in(layout: &Layout, bridge: &'static str, part: &'static str, port: u16) -> Result<Part> {
    let (user, program) = (
        ServerUser::for_server("nobody")?,
        layout.bin_dir().join("devart-dev"),
    );
    let port = port.to_string();
    Ok(self::part(part, move || {
        let mut command = bare_command(&user, &program);
        command.args(["stand-in", bridge, "--port", &port]);
        command
    }))
}

fn service(layout: &Layout, name: &'static str, program: &str, settings: Settings) -> Result<Part> {
    let user = ServerUser::for_server("nobody")?;
    Ok(service_of(user, layout, name, program, settings))
}

fn service_of(
    user: ServerUser,
    layout: &Layout,
    name: &'static str,
    program: &str,
    settings: Settings,
) -> Part {
    let program = layout.bin_dir().join(program);
    let part = part(name, move || {
        let mut command = bare_command(&user, &program);
        command.envs(&settings);
        command
    });
    once_migrated(layout, part)
}

/// Makes a part wait until the database is migrated.
fn once_migrated(layout: &Layout, part: Part) -> Part {
    Part {
        waits_for: Some(migrated_file(layout)),
        ..part
    }
}

/// One of our programs. It opens no file of its own, so as root it runs as the user that owns
/// nothing.
fn bare_command(user: &ServerUser, program: &Path) -> Command {
    let mut command: Command = user.command(program);
    command
        .env_clear()
        .env("LANG", "C.UTF-8")
        .env("PATH", "/usr/bin:/bin");
    command
}

fn part(name: &'static str, command: impl Fn() -> Command + Send + 'static) -> Part {
    Part {
        name,
        waits_for: None,
        command: Box::new(command),
        stop_signal: Signal::SIGTERM,
        timeout: SERVICE_TIMEOUT,
        after_stop: Box::new(|| {}),
    }
}
