//! Campaigns through the real bridge: their list of repositories, and their one pull request.

use anyhow::{Context, Result};
use devart_mocks::github::Trouble;
use serde_json::{Value, json};
use uuid::Uuid;

use super::crashes::OPEN_PULL;
use super::{Work, assert_has};
use crate::support::github_bridge::ONLY_TOKEN;
use crate::support::maintenance::maintain;
use crate::support::proposals::Turn;
use crate::support::wait::eventually;

/// The bridge lists at its start, and then only on request.
const RARELY: (&str, &str) = ("GITHUB_REPOSITORIES_INTERVAL_MS", "3600000");

impl Work {
    async fn for_campaigns() -> Result<Self> {
        let work = Self::for_assignments(&[&ONLY_TOKEN[..], &[RARELY]].concat()).await?;
        work.until("select listing_began_at is not null from devart_private.github_bridge")
            .await;
        Ok(work)
    }

    async fn launch(&self, patterns: &[&str]) -> Result<String> {
        let assign = json!({"prompt": "Greet", "repositories": {"match": patterns}});
        let definition = json!({"name": "w", "templates": [{"key": "k", "assign": assign}]});
        let run = format!("devart.trigger_workflow((devart.create_workflow('{definition}')).id)");
        Ok(serde_json::from_value(self.read(&run).await?)?)
    }

    /// The campaign, once its first assignment has this member.
    async fn until_row(&self, run: &str, member: &str) -> Value {
        eventually(member, async || {
            maintain(&mut *self.pool.acquire().await.ok()?).await.ok()?;
            let campaign = self.read(&format!("devart.campaign('{run}')")).await.ok()?;
            (!campaign["assignments"][0][member].is_null()).then_some(campaign)
        })
        .await
    }

    async fn first_turn(&self, run: &str) -> Result<Turn> {
        let turn = self.until_row(run, "turn_id").await["assignments"][0]["turn_id"].take();
        self.claim(serde_json::from_value::<Uuid>(turn)?).await
    }
}

#[tokio::test]
async fn a_campaign_starts_from_a_fresh_list_without_what_it_cannot_change() -> Result<()> {
    let work = Work::for_campaigns().await?;
    for (name, mut settings) in [
        ("acme/new", json!({})),
        ("acme/fork", json!({"fork": true})),
        ("acme/read", json!({"read_only": true})),
        ("acme/public", json!({"outside_token": true})),
        ("acme/mirror", json!({"has_pull_requests": false})),
        ("corp/app", json!({"needs_sso": true})),
    ] {
        let push =
            json!({"action": "push", "repository": name, "public": true, "files": {"a": "a"}});
        work.github.act(push)?;
        (settings["action"], settings["repository"]) = (json!("settings"), json!(name));
        work.github.act(settings)?;
    }
    let run = work.launch(&["acme/*", "corp/*"]).await?;
    let campaign = work.until_row(&run, "id").await;
    let rows = campaign["assignments"].as_array().context("no rows")?;
    let names = Vec::from_iter(rows.iter().map(|it| &it["repository"]));
    assert_eq!(names, ["acme/app", "acme/new"]);
    assert_has(&campaign["advice"], "Configure SSO");
    let matched = r#"devart.match_repositories('{"match": ["acme/*"]}')"#;
    let matched = work.read(matched).await?;
    assert_eq!([&matched["forks"], &matched["read_only"]], [1, 3]);
    assert_eq!(matched["warning"], Value::Null);
    Ok(())
}

#[tokio::test]
async fn a_run_that_is_cancelled_while_it_publishes_leaves_one_pull_request() -> Result<()> {
    let mut work = Work::for_campaigns().await?;
    let first = work.launch(&["acme/app"]).await?;
    let turn = work.first_turn(&first).await?;
    work.crash_at(OPEN_PULL, &turn).await?;
    work.read(&format!("devart.cancel_run('{first}')")).await?;
    // The next run does not wait for a list, so it is ready before the bridge is back.
    work.read("select devart_private.report_repositories(jsonb_agg(g)) is null from devart_private.github_repositories g")
        .await?;
    let second = work.launch(&["acme/app"]).await?;
    let waiting = work.until_row(&second, "id").await;
    assert_eq!(waiting["assignments"][0]["turn_id"], Value::Null);
    work.restart().await?;
    let row = work.until_row(&second, "outcome").await["assignments"][0].take();
    assert_eq!(
        (&row["outcome"], &row["turn_id"]),
        (&json!("already_open"), &Value::Null)
    );
    assert_eq!(work.requests(OPEN_PULL), 1);
    Ok(())
}

#[tokio::test]
async fn a_pull_request_that_an_outage_has_hidden_is_found_before_a_second() -> Result<()> {
    let work = Work::for_campaigns().await?;
    let turn = work.first_turn(&work.launch(&["acme/app"]).await?).await?;
    work.github.plan(OPEN_PULL, [Trouble::HungUp]);
    let mut outage = vec![Trouble::Dropped; 100];
    outage[0] = Trouble::Slow(std::time::Duration::ZERO);
    work.github.plan("GET /repos/acme/app/pulls", outage);
    let proposal = work.propose(&turn, &work.greeting(&turn)?).await?;
    assert_eq!(work.outcome(&proposal).await?["state"], "refused");
    work.github.recover();

    let second = work.launch(&["acme/app"]).await?;
    let turn = work.first_turn(&second).await?;
    work.propose(&turn, &work.greeting(&turn)?).await?;
    let row = work.until_row(&second, "outcome").await["assignments"][0].take();
    assert_eq!(row["outcome"], "already_open");
    assert_has(&row["error"], "#1 is already open");
    assert_eq!((work.head(&turn), work.requests(OPEN_PULL)), (None, 1));
    Ok(())
}
