//! `github.redelivery`: GitHub is to tell the App of an event once more: somebody wants that, or
//! devart has missed it.

use std::sync::Arc;

use devart_kit::outbox::{Delivery, HandlerError, OutboxHandler};
use serde::Deserialize;

use super::Bridge;
use super::deliveries;

pub struct Redeliveries(pub Arc<Bridge>);

#[derive(Debug, Deserialize)]
pub struct Redelivery {
    /// By which the event is known; none where an attempt is named.
    guid: Option<String>,
    /// By which GitHub knows one attempt to tell of it.
    delivery_id: Option<u64>,
    /// Whether GitHub must not be asked again if it has been.
    #[serde(default)]
    once: bool,
}

impl OutboxHandler for Redeliveries {
    const TOPIC: &'static str = "github.redelivery";
    type Message = Redelivery;

    async fn handle(&self, delivery: Delivery<Redelivery>) -> Result<(), HandlerError> {
        let Redelivery {
            guid,
            delivery_id,
            once,
        } = delivery.message;
        let name = guid.or(delivery_id.map(|id| id.to_string()));
        let name = name.unwrap_or_default();
        let Some(github) = self.0.github(|| format!("to deliver {name} again")) else {
            return Ok(());
        };
        let app = github.app().ok_or_else(|| {
            let why = "only an App's deliveries can be redelivered, and the bridge uses a token";
            HandlerError::Permanent(why.to_owned())
        })?;
        let id = match delivery_id {
            Some(id) => id,
            None => deliveries::find(app, &name).await?.ok_or_else(|| {
                HandlerError::Permanent(format!("GitHub no longer has the delivery {name}"))
            })?,
        };
        // Whoever had this message before us may have been killed, or not have heard the answer.
        let may_be_done = once && !self.0.store.begins_to_ask(&name).await?;
        if may_be_done && deliveries::was_repeated(app, &name, id).await? {
            return Ok(());
        }
        Ok(deliveries::ask_again(app, id).await?)
    }
}
