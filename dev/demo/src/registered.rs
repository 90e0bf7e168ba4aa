//! The demo's agents, each with a key. A further run has the same ones, with other keys.

use anyhow::{Context, Result};
use devart_operator::api::{Api, text};
use serde_json::{Value, json};

use super::steps::Steps;

/// A registered agent.
pub struct Registered {
    /// Its id.
    pub id: String,
    /// Its name.
    pub name: String,
    /// Its key.
    pub api_key: String,
}

/// Registers an agent, or takes up the one with this name that has this capability.
pub async fn register(
    api: &Api,
    name: &str,
    capability: &str,
    steps: &Steps,
) -> Result<Registered> {
    let is_it = |agent: &Value| {
        let mut capabilities = agent["capabilities"].as_array().into_iter().flatten();
        agent["name"] == name && capabilities.any(|it| it == capability)
    };
    let known = api.find("/api/agents", is_it).await?;
    let (id, key) = match &known {
        Some(agent) => {
            let id = text(agent, "id")?;
            let key = with_another_key(api, &id).await;
            (id, key.with_context(|| format!("reactivating {name}"))?)
        }
        None => {
            let body = json!({"name": name, "capabilities": [capability]});
            let agent = api.post("/api/agents/register", &body).await;
            let agent = agent.with_context(|| format!("registering {name}"))?;
            (text(&agent, "id")?, agent)
        }
    };
    let verb = if known.is_some() {
        "comes back"
    } else {
        "registers"
    };
    steps.say(&format!("agent {name} {verb} with capability {capability}"));
    Ok(Registered {
        id,
        name: name.to_owned(),
        api_key: text(&key, "api_key")?,
    })
}

/// In service again, with a key that is its only one.
async fn with_another_key(api: &Api, id: &str) -> Result<Value> {
    let path = format!("/api/agents/{id}");
    let active = json!({"active": true});
    api.put(&format!("{path}/activation"), &active).await?;
    let agent = api.get(&path).await?;
    for key in agent["keys"].as_array().into_iter().flatten() {
        let key_id = text(key, "key_id")?;
        api.delete(&format!("{path}/keys/{key_id}")).await?;
    }
    api.post(&format!("{path}/keys"), &json!({})).await
}
