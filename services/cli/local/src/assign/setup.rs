//! Sets up what the user has agreed to. Each step can be repeated.

use std::collections::BTreeSet;

use anyhow::{Context, Result, bail};
use devart_common::hash::text_sha256;
use devart_common::layout::Layout;
use devart_deployment::settings::Settings;
use devart_deployment::{gateway, probe};
use devart_operator::commands::repo;
use devart_operator::remote::{Refusal, Remote};
use devart_operator::{api, table};
use devart_supervisor::{lock, reload};
use serde_json::json;

use super::agents::{Agent, MARK};
use super::plan::Plan;
use super::{CAPABILITY, runner};
use crate::embedded;

pub async fn apply(layout: &Layout, plan: &Plan) -> Result<()> {
    if layout.embedded().is_some() {
        embedded::create(layout)?;
    }
    let _lock = lock::wait_for_lock(&layout.run_dir().join("assign.lock"), || ())?;
    let agent = plan.agent.as_ref();
    let with_key = agent.filter(|it| it.new_key.is_some());
    {
        let _lock = lock::wait_for_lock(&layout.run_dir().join("up.lock"), || ())?;
        allow_folder(layout, &plan.folder)?;
        if let Some(agent) = with_key {
            embedded::record(layout, |it| {
                store_key(it, agent);
                Ok(())
            })?;
        }
    }
    if layout.embedded().is_some() {
        embedded::start(layout, with_key.is_some()).await?;
    } else if with_key.is_some() {
        reload::request(layout)?;
        let url = embedded::recorded(layout)?
            .remove(gateway::URL)
            .unwrap_or_default();
        embedded::wait(layout, gateway::PART, &mut None, async || {
            probe::ready(&url).await
        })
        .await?;
    }
    let remote = &Remote::to_read().await?;
    if let Some(agent) = agent.filter(|it| !plan.models.contains(&it.model)) {
        let model = json!({"name": agent.model, "provider": agent.provider.name});
        remote
            .post("/api/models", &model)
            .await
            .with_context(|| format!("adding the model {}", agent.model))?;
    }
    let rule = json!({
        "repository": add_folder(remote, plan).await?, "event": "work", "assignable": true,
        "required_capabilities": [CAPABILITY], "budget_usd": table::number(plan.budget),
    });
    let rules = remote.all("/api/github/rules").await?;
    let own = rules
        .iter()
        .find(|it| it["repository"] == rule["repository"] && it["event"] == "work");
    // The assignment's own budget is the limit. The rule's only must not be lower.
    if own.is_none_or(|it| table::decimal(&it["budget_usd"]).is_some_and(|it| it < plan.budget)) {
        remote.post("/api/github/rules", &rule).await?;
    }
    runner::write(
        layout,
        &plan.consent_file(layout),
        &plan.standing().join("\n"),
    )
}

fn allow_folder(layout: &Layout, folder: &str) -> Result<()> {
    let file = layout.git_folders_file();
    let listed = std::fs::read_to_string(&file).unwrap_or_default();
    if listed.lines().any(|it| it == folder) {
        return Ok(());
    }
    let draft = file.with_extension("new");
    let written = std::fs::write(&draft, format!("{listed}{folder}\n"))
        .and_then(|()| std::fs::rename(draft, &file));
    written.with_context(|| format!("writing {}", file.display()))
}

fn store_key(
    settings: &mut Settings,
    Agent {
        provider, new_key, ..
    }: &Agent,
) {
    let (key, url) = new_key.clone().unwrap_or_default();
    settings.remove(&provider.setting("URL"));
    settings.extend(url.map(|it| (provider.setting("URL"), it)));
    settings.insert(provider.setting("KIND"), provider.name.to_owned());
    settings.insert(provider.setting("KEY"), key);
    let marked = settings.entry(MARK.to_owned()).or_default();
    if !marked.contains(&provider.setting("KEY")) {
        *marked += &format!("{},", provider.setting("KEY"));
    }
}

/// Returns the folder's name, once the git bridge has accepted it.
async fn add_folder(remote: &Remote, plan: &Plan) -> Result<String> {
    let known = repo::list(remote)
        .await?
        .into_iter()
        .find(|it| it.location.as_ref() == Some(&plan.folder));
    let name = match known {
        Some(it) if it.problem.is_none() => it.name,
        _ => {
            let mut body = json!({"location": plan.folder, "base": plan.base});
            let mut added = remote.post("/api/repositories", &body).await;
            // Another folder has this one's last name.
            if added
                .as_ref()
                .is_err_and(|it| Refusal::status_of(it) == Some(409))
            {
                let own = plan.folder.rsplit('/').next().unwrap_or_default();
                let own = own.replace(|it: char| !it.is_ascii_alphanumeric(), "-");
                body["name"] = json!(format!("local/{own:.80}-{:.6}", text_sha256(&plan.folder)));
                added = remote.post("/api/repositories", &body).await;
            }
            api::text(&added?, "name")?
        }
    };
    let checked = repo::checked(remote, &BTreeSet::from([name.clone()])).await?;
    match checked.into_iter().find_map(|it| it.problem) {
        Some(problem) => bail!("nothing was assigned. {problem}"),
        None => Ok(name),
    }
}
