//! Whether each part of an installation works, asked of the part itself.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use devart_common::installation::Installation;
use devart_common::layout::Layout;
use devart_mocks::StandIn;

use crate::bridges::{BRIDGES, Bridge};
use crate::ports::{Ports, Taken};
use crate::rabbitmq::{self, Login};
use crate::supervisor::record::PartStates;
use crate::{gateway, mocks, realtime, supervisor};

pub use devart_deployment::probe::{
    PartHealth, WrongPassword, local_url, migrations, postgres, ready,
};

/// Asks every part.
pub async fn all(layout: &Layout) -> Result<Vec<PartHealth>> {
    let installation = Installation::open(layout)?;
    let ports =
        Ports::recorded(&layout.ports_file()).context("no ports are recorded; run `devart up`")?;
    let database_url = installation.database_url()?;
    let mut outcomes = vec![
        ("supervisor", supervisor(layout, &ports)),
        ("postgres", postgres(database_url).await),
        ("migrations", migrations(database_url).await),
        ("rabbitmq", recorded_broker(&installation, &ports).await),
        ("api", service(layout, &ports, "api").await),
    ];
    if realtime::is_part_of(layout)? {
        outcomes.push((
            realtime::PART,
            service(layout, &ports, realtime::PART).await,
        ));
    }
    outcomes.push((gateway::PART, service(layout, &ports, gateway::PART).await));
    for it in &BRIDGES {
        outcomes.push((it.part, bridge(layout, it, &installation, &ports).await));
    }
    Ok(outcomes
        .into_iter()
        .map(|(name, outcome)| PartHealth { name, outcome })
        .collect())
}

/// Whether a service is ready, and the response came from this clone's process.
pub async fn service(layout: &Layout, ports: &Ports, part: &str) -> Result<String> {
    let response = ready(&local_url(ports.of(part)?)).await;
    let process = recorded_parts(layout).get(part).and_then(|it| it.process);
    ports.require_own(part, process.map(|it| it.pid))?;
    response
}

/// Fails if another program has the port of a supervised part. Mocks have no other health check.
pub fn require_own_ports(layout: &Layout, ports: &Ports) -> Result<()> {
    for (part, state) in recorded_parts(layout) {
        ports.require_own(&part, state.process.map(|it| it.pid))?;
    }
    Ok(())
}

fn recorded_parts(layout: &Layout) -> PartStates {
    let recorded = supervisor::record::read(&layout.run_dir().join("parts.json"));
    recorded.map(|it| it.parts).unwrap_or_default()
}

async fn bridge(
    layout: &Layout,
    bridge: &Bridge,
    installation: &Installation,
    ports: &Ports,
) -> Result<String> {
    let well = service(layout, ports, bridge.part).await?;
    Ok(match mocks::in_use(bridge, |name| installation.has(name)) {
        None => well,
        Some(StandIn {
            instead_of, takes, ..
        }) => {
            let other = bridge.suffices.filter(|_| !bridge.needs.is_empty());
            let other = other.map(|it| format!(" or {it}")).unwrap_or_default();
            format!("{well}; no {instead_of}{other} is set, so a mock receives the {takes}")
        }
    })
}

fn supervisor(layout: &Layout, ports: &Ports) -> Result<String> {
    let pid = supervisor::running(layout)?.context("not running")?;
    require_own_ports(layout, ports)?;
    let parts = recorded_parts(layout);
    let restarts: u32 = parts.values().map(|part| part.restarts).sum();
    Ok(format!(
        "pid {pid}, {} parts, {restarts} restarts",
        parts.len()
    ))
}

async fn recorded_broker(installation: &Installation, ports: &Ports) -> Result<String> {
    let password = installation.broker_password();
    rabbitmq(ports.rabbitmq.clients, &password.unwrap_or_default()).await
}

/// Whether the broker lets us in.
pub async fn rabbitmq(port: u16, password: &str) -> Result<String> {
    let password = password.to_owned();
    let login = tokio::task::spawn_blocking(move || rabbitmq::login(port, &password));
    match login.await.context("connecting to the broker")? {
        Login::Accepted => Ok(format!("answers on port {port}")),
        Login::Refused => Err(WrongPassword.into()),
        Login::NoAnswer => bail!("no broker responds on port {port}"),
    }
}

/// How long a supervisor may take to be there.
const SUPERVISOR_START: Duration = Duration::from_secs(5);

/// Asks again and again until the answer is good; fails early when the supervisor is gone, and when
/// the password is wrong or the port is taken, which does not change by waiting.
pub async fn wait<F>(layout: &Layout, name: &str, timeout: Duration, ask: F) -> Result<String>
where
    F: AsyncFn() -> Result<String>,
{
    let started = Instant::now();
    let mut taken_since = None;
    loop {
        let error = match ask().await {
            Ok(answer) => return Ok(answer),
            Err(error) => error,
        };
        if error.is::<WrongPassword>() {
            return Err(error);
        }
        // A new process can listen a moment before the supervisor has recorded it.
        taken_since = error
            .is::<Taken>()
            .then(|| taken_since.unwrap_or_else(Instant::now));
        if taken_since.is_some_and(|it| it.elapsed() > SUPERVISOR_START) {
            return Err(error);
        }
        if started.elapsed() > SUPERVISOR_START && supervisor::running(layout)?.is_none() {
            bail!(
                "the supervisor, which starts {name}, has exited; its log ends:\n{}",
                crate::logs::tail(layout, "supervisor", 15)
            );
        }
        if started.elapsed() > timeout {
            bail!(
                "{name} did not become ready ({error:#}); its log ends:\n{}",
                crate::logs::tail(layout, name, 15)
            );
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}
