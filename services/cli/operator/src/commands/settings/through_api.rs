//! `devart settings` through the API.

use anyhow::{Context, Result};
use serde_json::json;

use super::{Setting, Settings};
use crate::remote::Remote;

pub(super) async fn run(remote: &Remote, command: Option<Settings>) -> Result<()> {
    match command {
        Some(Settings::Get(it)) => find(remote, &it.key).await?.show(),
        Some(Settings::Set(it)) => {
            let body = json!({"value": it.json()});
            remote.put(&path(remote, &it.key).await?, &body).await?;
            say!("{}", find(remote, &it.key).await?.line());
        }
        Some(Settings::Reset(it)) => {
            remote.delete(&path(remote, &it.key).await?).await?;
            say!("{}", find(remote, &it.key).await?.line());
        }
        None => unreachable!("the caller prints lists"),
    }
    Ok(())
}

/// The API path of a setting. The key is looked up first, so that arbitrary text never ends up in a
/// URL.
async fn path(remote: &Remote, key: &str) -> Result<String> {
    Ok(format!("/api/settings/{}", find(remote, key).await?.key))
}

async fn find(remote: &Remote, key: &str) -> Result<Setting> {
    let settings = remote.all("/api/settings").await?;
    let found = settings.into_iter().find(|it| it["key"] == key);
    let found = found.with_context(|| format!("there is no such setting: {key}"))?;
    Ok(serde_json::from_value(found)?)
}
