//! The processes of a clone, which `devart_supervisor` runs.

pub mod demo_agent;
pub mod environment;
pub mod parts;

use anyhow::Result;
use devart_common::layout::Layout;
pub use devart_supervisor::*;

use crate::ports::Ports;
use crate::rabbitmq;

/// Postgres, RabbitMQ, the services with their mocks, and the demo's agent.
pub struct OfClone;

impl Stack for OfClone {
    fn servers(layout: &Layout) -> Result<Vec<Part>> {
        parts::servers(layout)
    }

    fn services(layout: &Layout) -> Result<Vec<Part>> {
        let (ports, secrets) = parts::recorded(layout)?;
        parts::services(layout, &ports, &secrets)
    }

    async fn latecomer(layout: &Layout) -> Result<Part> {
        demo_agent::is_there(layout).await;
        parts::demo_agent(layout)
    }
}

/// Stops the supervisor, or what a killed one left behind. That includes RabbitMQ's port mapper,
/// which is no process's child.
pub fn stop(layout: &Layout) -> Result<Stopped> {
    let has_record = orphans::may_exist(layout);
    let stopped = devart_supervisor::stop(layout)?;
    if let Some(ports) = Ports::recorded(&layout.ports_file()).filter(|_| has_record) {
        rabbitmq::stop_port_mapper(ports.rabbitmq.epmd);
    }
    Ok(stopped)
}
