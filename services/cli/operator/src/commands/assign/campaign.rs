//! Starts a campaign: a run of a workflow with one assignment for each repository.

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use devart_common::output::{self, one_line};
use serde_json::{Value, json};

use super::problems::Needs;
use super::{Assign, definition, problems};
use crate::api;
use crate::commands::campaign::selection::quoted;
use crate::commands::workflow::{self, follow};
use crate::remote::Remote;
use crate::table::{self, counted, plain};

const MATCH: &str = "/api/repositories/match";
const LIST_TIMEOUT: Duration = Duration::from_secs(30);
const LIST_PAUSE: Duration = Duration::from_millis(300);

pub async fn run(it: &Assign, prompt: Option<&str>) -> Result<()> {
    let definition = definition::build(&it.new, prompt)?;
    if it.new.print {
        output::print(&definition::yaml(&definition));
        return Ok(());
    }
    let remote = Remote::to_change().await?;
    let assign = &definition["templates"][0]["assign"];
    preview(&remote, &assign["repositories"], Needs::of(&it.new, assign)).await?;
    if ["goal", "only_if", "script"]
        .iter()
        .all(|it| assign[it].is_null())
    {
        warn!("note: without --goal, a model is called in each of them");
    }
    let workflow_id = apply(&remote, &definition).await?;
    let remote = remote.with_idempotency_key(it.idempotency_key.clone());
    let path = format!("/api/workflows/{workflow_id}/trigger");
    let run = remote.post(&path, &json!({})).await?;
    let id = api::text(&run, "id")?;
    match it.format.json {
        true => table::print_json(&run),
        false => say!("{id}"),
    }
    warn!("Its page is {}", remote.page(&format!("runs/{id}")));
    if !it.follow {
        warn!("To see its progress: devart workflow status {id} --follow");
        let name = quoted(&plain(&definition["name"]));
        let purpose = match assign["dry_run"] == true {
            true => "see its results",
            false => "review and merge its changes",
        };
        warn!("To {purpose}: devart campaign status {name}");
        return Ok(());
    }
    follow::show(&remote, id.parse()?, true).await
}

/// Says what matches, what is open there already and what is missing. Fails if nothing can start.
async fn preview(remote: &Remote, selection: &Value, needs: Needs) -> Result<()> {
    let matched = fresh_matches(remote, selection).await;
    let first = matched
        .as_ref()
        .ok()
        .map(|it| &it["repositories"][0]["name"]);
    let first = first.filter(|it| it.is_string());
    let example = plain(first.unwrap_or(&selection["match"][0]));
    if let Ok(matched) = &matched {
        describe(matched).iter().for_each(|it| warn!("{it}"));
    }
    let has_match = first.is_some();
    // A missing credential or rule explains why nothing is listed or matches.
    problems::report(remote, &example, needs).await?;
    let matched = matched?;
    let listed_at = plain(&matched["listed_at"]);
    // After a typo, the campaign would change the repository that it was to leave out.
    let unknown = Vec::from_iter(items(&matched["unknown_except"]).map(plain));
    ensure!(
        unknown.is_empty(),
        "nothing was assigned, because --except names a repository that devart does not know: {}. \
         It last listed them at {listed_at}",
        unknown.join(", ")
    );
    ensure!(
        has_match,
        "nothing was assigned. Check --repo, --except and --topic, and the repositories that the \
         App or token may access. devart last listed them at {listed_at}"
    );
    Ok(())
}

/// Waits for the list that the first request asks the bridge for.
async fn fresh_matches(remote: &Remote, selection: &Value) -> Result<Value> {
    let first = remote.post(MATCH, selection).await?;
    let (mut last, deadline) = (first.clone(), Instant::now() + LIST_TIMEOUT);
    while last["is_refreshing"] == true && last["listed_at"] == first["listed_at"] {
        if Instant::now() > deadline {
            let listed_at = plain(&last["listed_at"]);
            warn!("warning: the GitHub bridge has not listed the repositories since {listed_at}");
            break;
        }
        tokio::time::sleep(LIST_PAUSE).await;
        last = remote.post(MATCH, selection).await?;
    }
    Ok(last)
}

fn describe(matched: &Value) -> Vec<String> {
    let repositories = Vec::from_iter(items(&matched["repositories"]));
    let mut lines = vec![match repositories.len() {
        1 => "1 repository matches.".to_owned(),
        count => format!("{count} repositories match."),
    }];
    for (member, reason) in [
        ("archived", "archived or disabled"),
        ("forks", "forked. To include a fork, name it with --repo"),
        ("read_only", "read-only, or without pull requests"),
        ("not_assignable", "without an assignable work rule"),
    ] {
        if let Some(count) = matched[member].as_u64().filter(|it| *it > 0) {
            lines.push(format!("Left out: {count} {reason}."));
        }
    }
    lines.extend(matched["warning"].as_str().map(one_line));
    let open = repositories.iter().flat_map(|repository| {
        items(&repository["open_assignments"]).map(|it| {
            let [name, id, title] = [&repository["name"], &it["id"], &it["title"]].map(plain);
            let url = plain(&it["pull_request"]["url"]);
            one_line(format!("    {name}  {id}  {title}  {url}").trim_end())
        })
    });
    let open = Vec::from_iter(open);
    if !open.is_empty() {
        let count = counted(open.len(), "assignment is", "assignments are");
        lines.push(format!(
            "{count} open in them already. Only those of the same workflow prevent another:"
        ));
        lines.extend(open);
    }
    lines
}

/// Stores the workflow, unless that would replace one that this command cannot have made.
async fn apply(remote: &Remote, definition: &Value) -> Result<String> {
    let name = plain(&definition["name"]);
    let before = workflow::newest(remote, definition).await?;
    if let Some((_, before)) = &before {
        let is_own = |it: &Value| it["key"] == definition::KEY && it["assign"].is_object();
        ensure!(
            items(&before["templates"]).all(is_own),
            "the workflow {name} has other templates, which this command would remove. Choose \
             another --name, or start it with: devart workflow run {name}"
        );
        let work = [before, definition].map(definition::instructions);
        ensure!(
            work[0] == work[1] || work[1]["dry_run"] == true || !is_open(remote, &name).await?,
            "nothing was changed, because the campaign {name} is open and has other instructions. \
             To correct them: devart campaign revise {name}. To add repositories, repeat its \
             instructions"
        );
    }
    let workflow = remote.post("/api/workflows", definition).await?;
    let version = &workflow["version"];
    warn!("Its workflow is {name}, version {version}.");
    if let Some((_, before)) = before.filter(|(before, _)| version != before) {
        keep_schedules(remote, &before, definition).await?;
    }
    api::text(&workflow, "id")
}

/// A schedule starts the newest version, which must not shrink to the repositories of one command.
async fn keep_schedules(remote: &Remote, before: &Value, definition: &Value) -> Result<()> {
    let mut schedules = remote.all("/api/schedules").await?;
    schedules.retain(|it| it["workflow"] == definition["name"]);
    let names = Vec::from_iter(schedules.iter().map(|it| one_line(&plain(&it["name"]))));
    let work = [before, definition].map(definition::instructions);
    if !names.is_empty() && work[0] == work[1] {
        remote.post("/api/workflows", before).await?;
    }
    for name in names {
        match work[0] == work[1] {
            true => warn!(
                "The schedule {name} keeps its repositories and its budget. To change them, use \
                 --print and devart workflow apply."
            ),
            false => warn!("warning: the schedule {name} starts this version from now on"),
        }
    }
    Ok(())
}

async fn is_open(remote: &Remote, name: &str) -> Result<bool> {
    for version in remote
        .list("/api/workflows", &json!({"name": name}))
        .await?
    {
        for status in ["RUNNING", "PAUSED"] {
            let filter = json!({"workflow_id": version["id"], "status": status, "limit": 1});
            if remote.get_filtered("/api/workflow-runs", &filter).await?["items"][0].is_object() {
                return Ok(true);
            }
        }
    }
    Ok(false)
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_preview_counts_what_is_left_out_and_lists_open_work() {
        let open = json!({"id": "1", "title": "Fix\nit", "pull_request": {"url": "https://g/1"}});
        let matched = json!({"archived": 2, "not_assignable": 0, "repositories": [
            {"name": "a/b", "open_assignments": [open]}, {"name": "a/c", "open_assignments": []},
        ]});
        let lines = describe(&matched);
        assert_eq!(lines[0], "2 repositories match.");
        assert_eq!(lines[1], "Left out: 2 archived or disabled.");
        assert!(lines[2].starts_with("1 assignment is open"));
        assert_eq!(lines[3..], ["    a/b  1  Fix it  https://g/1"]);
        let lines = describe(&json!({"forks": 3, "read_only": 1, "warning": "Authorize SSO."}));
        assert!(lines[1].starts_with("Left out: 3 forked"));
        assert!(lines[2].starts_with("Left out: 1 read-only"));
        assert_eq!(lines[3], "Authorize SSO.");
    }
}
