//! The bridge to RabbitMQ: each message about a task that the database writes to the outbox becomes
//! a message in a queue. It decides nothing: a message is an invitation, and the database accepts
//! or refuses whoever follows it.

pub mod config;
mod connection;
mod deletions;
mod failure;
mod handler;
mod lanes;
mod message;
mod priority;
mod probe_channel;
mod publisher;
mod queue_type;
mod route;
mod server_version;
mod topology;

use devart_kit::sidecar::Sidecar;

use config::Config;
use handler::TaskMessages;

/// The process, from its settings to its orderly end. Here and not in `main.rs`, where all that
/// this library has compiled of other crates would be compiled again.
///
/// # Errors
/// When RABBITMQ_URL is no AMQP URL, the address of health and metrics is taken, or the database
/// role may not deliver the topic.
#[tokio::main]
pub async fn main() -> anyhow::Result<()> {
    let config = Config::read().with_quiet_client();
    let sidecar = Sidecar::start(config.sidecar.clone(), "devart-rabbitmq")?;
    sidecar.lead(|sidecar| run(&config, sidecar)).await
}

/// Delivers messages until the process is asked to stop. Needs neither broker nor database to be
/// up.
async fn run(config: &Config, sidecar: Sidecar) -> anyhow::Result<()> {
    let address = config.broker_address()?;
    let broker = connection::keep(address, config.confirm_timeout);
    let lanes = lanes::keep(
        sidecar.database.pool.clone(),
        broker.subscribe(),
        config.lane_check_interval,
    );
    let outcome = sidecar
        .run(TaskMessages::new(broker.subscribe(), lanes.lost()))
        .await;
    // The worker has drained: nobody publishes any more.
    broker.close().await;
    outcome
}
