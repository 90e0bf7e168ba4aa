//! The pull requests of assignments that wait, for `devart why`.

use std::collections::BTreeMap;

use anyhow::Result;
use devart_core::coding::view::Wait;
use serde::Deserialize;
use serde_json::Value;

use crate::commands::campaign::selection::quoted;
use crate::commands::campaign::waits;
use crate::remote::Remote;
use crate::table::{counted, plain};

pub async fn find(remote: &Remote) -> Result<Vec<Value>> {
    let found = crate::commands::proposal::find(remote, "/api/assignments/waiting").await?;
    let items = found.as_ref().and_then(|it| it["items"].as_array());
    let mut pulls = items.cloned().unwrap_or_default();
    pulls
        .iter_mut()
        .for_each(|it| it["kind"] = "pull_request".into());
    Ok(pulls)
}

/// Prints a paragraph for each campaign, and for each assignment without one.
pub fn print(pulls: &[Value]) -> Result<()> {
    let mut owners = BTreeMap::<String, Vec<(String, Wait)>>::new();
    for it in pulls {
        let owner = it["campaign"].as_str().or(it["assignment_id"].as_str());
        let number = it["number"].as_i64().map(|it| format!("#{it}"));
        let name = plain(&it["repository"]) + &number.unwrap_or_default();
        let waits = owners.entry(quoted(owner.unwrap_or_default())).or_default();
        waits.push((name, Wait::deserialize(it)?));
    }
    for (owner, pulls) in owners {
        let count = counted(pulls.len(), "pull request waits", "pull requests wait");
        let waits = pulls.iter().map(|(name, wait)| (name.clone(), wait));
        say!(
            "{count} (devart campaign status {owner}):\n{}\n",
            waits::describe(waits)
        );
    }
    Ok(())
}
