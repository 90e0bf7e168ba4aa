//! The RabbitMQ bridge, which publishes the outbox's task messages to queues. It makes no
//! decisions: a message only notifies an agent, and the database accepts or rejects the agent's
//! claim.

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

/// Runs the process from configuration to graceful shutdown. This is not in `main.rs`, where the
/// generic code of other crates would be compiled a second time.
///
/// # Errors
/// When RABBITMQ_URL is not an AMQP URL, the health and metrics address is in use, or the database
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
    // The worker has drained, so no publish is in flight.
    broker.close().await;
    outcome
}
