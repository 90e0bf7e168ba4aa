//! The agent that stays when the demo is over, as a part of the installation: the console has an
//! agent that lives, and what somebody asks of it there is done within seconds. Only an
//! installation that has shown the demo has it.

mod errand;
mod worker;

use std::time::Duration;

use anyhow::Result;
use devart_common::env_file;
use devart_common::layout::Layout;
use devart_operator::api::{Api, text};
use devart_stack::supervisor::demo_agent::{API_KEY, PART, file, key};
use devart_stack::supervisor::record::{self, Recorded};
use nix::sys::signal::Signal;

use super::registered;
use super::steps::Steps;

pub use worker::run;

/// What tasks ask for that it takes. It takes no others, not even those that ask for nothing.
pub const CAPABILITY: &str = "demo";

/// How long its process may take to end; what it had in hand comes back to the queue.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Its id, and the API as itself.
pub struct Resident {
    pub id: String,
    pub api: Api,
}

/// Registers it, unless that was done, and leaves its key to the supervisor, which starts it.
pub async fn settle(layout: &Layout, api: &Api, steps: &Steps) -> Result<Resident> {
    if let Some(known) = known(layout, api).await? {
        let path = format!("/api/agents/{}/activation", known.id);
        api.put(&path, &serde_json::json!({"active": true})).await?;
        return Ok(known);
    }
    let agent = registered::register(api, PART, CAPABILITY, steps).await?;
    let key = [(API_KEY.to_owned(), agent.api_key.clone())];
    env_file::write(&file(layout), "The demo's agent", &key, 0o600)?;
    end_with_earlier_key(layout);
    Ok(Resident {
        id: agent.id,
        api: api.with_key(&agent.api_key),
    })
}

/// The one whose key is recorded, if this database knows it.
async fn known(layout: &Layout, api: &Api) -> Result<Option<Resident>> {
    let Some(key) = key(layout)? else {
        return Ok(None);
    };
    let api = api.with_key(&key);
    let Ok(me) = api.get("/api/me").await else {
        return Ok(None);
    };
    let id = text(&me, "id")?;
    Ok(Some(Resident { id, api }))
}

/// The supervisor starts it again, with the key of now.
fn end_with_earlier_key(layout: &Layout) {
    let recorded = record::read(&layout.run_dir().join("parts.json"));
    let parts = recorded.map(Recorded::processes).unwrap_or_default();
    for (_, process) in parts.into_iter().filter(|(name, _)| name == PART) {
        process.end(Signal::SIGTERM, TIMEOUT);
    }
}
