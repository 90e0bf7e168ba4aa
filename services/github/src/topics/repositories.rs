//! `github.repositories`: lists the repositories now, because a campaign is about to start.

use std::sync::Arc;

use devart_kit::outbox::{Delivery, HandlerError, OutboxHandler};
use serde_json::Value;

use super::Bridge;

pub struct Repositories(pub Arc<Bridge>);

impl OutboxHandler for Repositories {
    const TOPIC: &'static str = "github.repositories";
    type Message = Value;

    /// After a failure, the database asks again for as long as the campaign waits.
    async fn handle(&self, _: Delivery<Value>) -> Result<(), HandlerError> {
        let bridge = &self.0;
        if let Some(github) = &bridge.github
            && let Err(error) = bridge.lister.refresh(github, &bridge.store, true).await
        {
            tracing::warn!("cannot list all repositories: {error}");
        }
        Ok(())
    }
}
