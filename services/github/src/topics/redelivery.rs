//! `github.redelivery`: asks GitHub to redeliver a webhook event, on a user's request or because
//! devart missed it. For an App without a URL, the event is read from the delivery log instead.

use std::sync::Arc;

use devart_kit::outbox::{Delivery, HandlerError, OutboxHandler};
use serde::Deserialize;

use super::Bridge;
use crate::deliveries::{log, polling};

pub struct Redeliveries(pub Arc<Bridge>);

#[derive(Debug, Deserialize)]
pub struct Redelivery {
    /// Identifies the event. May be omitted if `delivery_id` is set.
    guid: Option<String>,
    /// GitHub's ID of one delivery attempt.
    delivery_id: Option<u64>,
    /// Whether to skip the request if it has already been made.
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
            None => log::find(app, &name).await?.ok_or_else(|| {
                HandlerError::Permanent(format!("GitHub no longer has the delivery {name}"))
            })?,
        };
        if !once && log::has_no_url(app).await? {
            return Ok(polling::repeat(&self.0.store, app, id).await?);
        }
        // An earlier attempt may have sent the request and then crashed or lost the response.
        let may_be_done = once && !self.0.store.begin_redelivery(&name).await?;
        if may_be_done && log::was_repeated(app, &name, id).await? {
            return Ok(());
        }
        Ok(log::redeliver(app, id).await?)
    }
}
