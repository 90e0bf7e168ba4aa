//! `devart up`: from whatever is there to a working control plane.

mod servers;
mod summary;

use std::time::Duration;

use anyhow::{Context, Result, bail};
use devart_common::database;
use devart_common::layout::Layout;
use devart_common::progress::Stage;
use devart_operator::people::{self, Role};
use sqlx::Connection;

use crate::bridges::{BRIDGES, Bridge};
use crate::cluster::OWNER;
use crate::health::WrongPassword;
use crate::ports::Ports;
use crate::postgres::Choice;
use crate::secrets::{API_ROLE, GRAFANA_ROLE, Secrets};
use crate::{gateway, health, realtime, setup, supervisor};
use servers::Servers;

/// What can be chosen about `devart up`.
#[derive(Debug, Clone, Copy)]
pub struct Options {
    /// Stay in front, show the servers' logs, stop them at Ctrl-C.
    pub foreground: bool,
    /// Install and compile what is needed; else the programs beside this one do.
    pub setup: bool,
}

const POSTGRES_TIMEOUT: Duration = Duration::from_secs(120);
const RABBITMQ_TIMEOUT: Duration = Duration::from_secs(120);
const SERVICE_TIMEOUT: Duration = Duration::from_secs(60);

/// Runs every stage, prints the addresses and the login, and calls `demonstrate` with the database's
/// URL.
pub async fn run(
    layout: &Layout,
    options: Options,
    demonstrate: impl AsyncFnOnce(&str) -> Result<()>,
) -> Result<()> {
    layout.create()?;
    let Some(_lock) = crate::lock::try_lock(&layout.run_dir().join("up.lock"))? else {
        bail!("another `devart up` is running here; wait for it");
    };
    Choice::for_data_dir(&layout.postgres_dir().join("data"))?;
    if let Some(other) = layout.sourced_from() {
        say!(
            "  the environment belongs to the installation in {}; its secrets are ignored",
            other.display()
        );
    }
    for name in crate::secrets::file_only_settings() {
        if layout.explicit(name).is_some() && !layout.env_overrides()?.contains_key(name) {
            say!("  {name} in the environment is ignored; devart-notify reads it from .env");
        }
    }
    let changed = if options.setup {
        setup::run(layout, setup::Tools::None)?
    } else {
        setup::take_built(layout)?
    };
    let mut servers = start(layout, changed, options.foreground).await?;
    let (ports, secrets) = (servers.ports.clone(), servers.secrets.clone());
    let database_url = servers.database_url.clone();
    wait_for_broker(layout, &mut servers).await?;
    bring_up_to_date(&database_url, &secrets).await?;
    secrets.write(layout, &ports)?;
    supervisor::database_is_migrated(layout)?;
    wait_for_service(layout, &ports, "api").await?;
    if realtime::is_part_of(layout)? {
        wait_for_service(layout, &ports, realtime::PART).await?;
    }
    wait_for_service(layout, &ports, gateway::PART).await?;
    for bridge in &BRIDGES {
        wait_for_service(layout, &ports, bridge.part).await?;
    }
    summary::print(layout, &ports, &secrets);
    demonstrate(&database_url).await?;
    servers.stay_if_in_front().await
}

async fn start(layout: &Layout, changed: setup::Changed, foreground: bool) -> Result<Servers> {
    let stage = Stage::begin("cluster");
    let result = start_servers(layout, changed, foreground).await;
    stage.end(result)
}

async fn start_servers(
    layout: &Layout,
    changed: setup::Changed,
    foreground: bool,
) -> Result<(Servers, String)> {
    let restart = changed.extension || changed.programs;
    let mut servers = Servers::start(layout, restart, foreground)?;
    let what = match answer_of_postgres(layout, &servers).await {
        Err(error) if error.is::<WrongPassword>() => {
            servers.renew_passwords(layout)?;
            answer_of_postgres(layout, &servers).await
        }
        answer => answer,
    }?;
    servers.cluster.create_database(OWNER)?;
    let verb = match (servers.started, servers.restarted.join(", ").as_str()) {
        (true, _) => "started".to_owned(),
        (false, "") => "running".to_owned(),
        (false, services) => format!("running; new settings restarted {services}"),
    };
    Ok((servers, format!("{what} {verb}")))
}

async fn answer_of_postgres(layout: &Layout, servers: &Servers) -> Result<String> {
    let url = servers.cluster.url("postgres");
    health::wait(layout, "postgres", POSTGRES_TIMEOUT, async || {
        health::postgres(&url).await
    })
    .await
}

async fn wait_for_broker(layout: &Layout, servers: &mut Servers) -> Result<()> {
    let stage = Stage::begin("rabbitmq");
    let ready = match answer_of_broker(layout, servers).await {
        Err(error) if error.is::<WrongPassword>() => start_with_passwords(layout, servers).await,
        answer => answer,
    };
    stage.end(ready.map(|what| ((), what)))
}

async fn start_with_passwords(layout: &Layout, servers: &mut Servers) -> Result<String> {
    servers.renew_passwords(layout)?;
    answer_of_postgres(layout, servers).await?;
    answer_of_broker(layout, servers).await
}

async fn answer_of_broker(layout: &Layout, servers: &Servers) -> Result<String> {
    let (port, password) = (
        servers.ports.rabbitmq.clients,
        &servers.secrets.rabbitmq_password,
    );
    health::wait(layout, "rabbitmq", RABBITMQ_TIMEOUT, async || {
        health::rabbitmq(port, password).await
    })
    .await
}

async fn wait_for_service(layout: &Layout, ports: &Ports, name: &'static str) -> Result<()> {
    let stage = Stage::begin(name);
    let ready = health::wait(layout, name, SERVICE_TIMEOUT, async || {
        health::require_own_ports(layout, ports)?;
        health::service(layout, ports, name).await
    })
    .await;
    stage.end(ready.map(|what| ((), what)))
}

async fn bring_up_to_date(database_url: &str, secrets: &Secrets) -> Result<()> {
    let stage = Stage::begin("migrate");
    let result = migrate_and_bootstrap(database_url, secrets).await;
    stage.end(result)
}

async fn migrate_and_bootstrap(database_url: &str, secrets: &Secrets) -> Result<((), String)> {
    let report = devart_migrate::migrate(database_url).await?;
    for (role, password) in logins(secrets) {
        devart_migrate::set_login_password(database_url, &role, password).await?;
    }
    let mut connection = database::connect(database_url)
        .await
        .context("connecting to the database")?;
    for topic in BRIDGES.iter().flat_map(|bridge| bridge.topics) {
        enable_topic(&mut connection, topic).await?;
    }
    gateway::add_mock_model(&mut connection).await?;
    // Once for each that is chosen: later the account belongs to the person, who may have changed
    // its password.
    let admin = &secrets.admin;
    if secrets.has_new_admin() || !people::exists(&mut connection, &admin.email).await? {
        let password = Some(admin.password.as_str());
        people::put(&mut connection, &admin.email, password, Role::Admin).await?;
    }
    connection.close().await.context("closing the connection")?;
    let what = match report.applied.len() {
        0 => format!("current, extension {}", report.extension),
        count => format!("applied {count} files, extension {}", report.extension),
    };
    Ok(((), what))
}

/// The roles that our services and Grafana log in as, with their passwords.
fn logins(secrets: &Secrets) -> Vec<(String, &str)> {
    let mut logins = vec![
        (API_ROLE.to_owned(), secrets.api_password.as_str()),
        (GRAFANA_ROLE.to_owned(), secrets.grafana_password.as_str()),
        (gateway::ROLE.to_owned(), secrets.gateway_password.as_str()),
        (
            realtime::ROLE.to_owned(),
            secrets.realtime_password.as_str(),
        ),
    ];
    let of_bridge = |bridge: &Bridge| (bridge.role(), &*secrets.bridge_passwords[bridge.name]);
    logins.extend(BRIDGES.iter().map(of_bridge));
    logins
}

/// From now on the database writes messages of this topic.
async fn enable_topic(connection: &mut sqlx::PgConnection, topic: &str) -> Result<()> {
    sqlx::query("select devart_private.enable_topic($1)")
        .bind(topic)
        .execute(connection)
        .await
        .with_context(|| format!("enabling the topic {topic}"))?;
    Ok(())
}
