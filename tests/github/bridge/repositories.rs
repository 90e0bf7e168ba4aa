//! The list of repositories that campaigns match.

use std::time::Duration;

use anyhow::Result;
use devart_mocks::github::Trouble;
use serde_json::{Value, json};

use super::{World, answer};
use crate::support::github_bridge::{GithubBridge, ONLY_TOKEN};
use crate::support::wait::eventually;

const OFTEN: (&str, &str) = ("GITHUB_REPOSITORIES_INTERVAL_MS", "200");

impl World {
    fn act_on(&self, repository: &str, action: &str, mut fields: Value) -> Result<()> {
        (fields["repository"], fields["action"]) = (json!(repository), json!(action));
        self.github.act(fields).map(drop)
    }

    async fn listed(&self) -> Result<String> {
        let sql = "select coalesce(string_agg(concat_ws(' ', name, installation_id,
                nullif(topics, '{}'), case when is_archived then 'archived' end),
            ', ' order by name), '') from devart_private.github_repositories";
        Ok(sqlx::query_scalar(sql).fetch_one(&self.db.owner).await?)
    }

    async fn until_listed(&self, expected: &str) {
        eventually(expected, async || {
            (self.listed().await.ok()? == expected).then_some(())
        })
        .await;
    }

    fn responses(&self, words: &str, status: Option<u16>) -> usize {
        let received = self.github.received().into_iter();
        received
            .filter(|it| it.what.contains(words) && it.status == status)
            .count()
    }
}

#[tokio::test]
async fn a_broken_or_suspended_installation_harms_only_itself() -> Result<()> {
    let world = World::create().await?;
    world.act_on("a/app", "settings", json!({"topics": ["go"]}))?;
    world.act_on("a/old", "settings", json!({"archived": true}))?;
    world.act_on("b/off", "settings", json!({"disabled": true}))?;
    world.act_on("b/off", "install", json!({"id": 2}))?;
    let start = async || GithubBridge::start_with(&world.db, &world.github.url(), &[OFTEN]).await;
    let bridge = start().await?;
    world
        .until_listed("a/app 1 {go}, a/old 1 archived, b/off 2 archived")
        .await;
    let branches = "select distinct default_branch from devart_private.github_repositories";
    let branches = sqlx::query_scalar::<_, String>(branches).fetch_all(&world.db.owner);
    assert_eq!(branches.await?, ["main"]);
    drop(bridge);

    // A new process has no earlier list of the broken installation.
    let errors = vec![answer(500, "Server Error"); 10_000];
    world.github.plan("/installations/2/access_tokens", errors);
    world.act_on("a/app", "rename", json!({"name": "a/new"}))?;
    let bridge = start().await?;
    world
        .until_listed("a/new 1 {go}, a/old 1 archived, b/off 2 archived")
        .await;
    assert_eq!(bridge.readiness().await?, "ok");

    world.act_on("b/off", "install", json!({"id": 2, "suspended": true}))?;
    world.until_listed("a/new 1 {go}, a/old 1 archived").await;
    Ok(())
}

#[tokio::test]
async fn a_token_lists_all_pages_and_a_partial_list_replaces_nothing() -> Result<()> {
    let world = World::create().await?;
    let names = Vec::from_iter((100..=200).map(|it| format!("a/{it}")));
    for name in &names {
        world.act_on(name, "settings", json!({}))?;
    }
    let settings = [&ONLY_TOKEN[..], &[OFTEN]].concat();
    let bridge = GithubBridge::start_with(&world.db, &world.github.url(), &settings).await?;
    eventually("an unchanged page costs no request", async || {
        (world.responses("&page=2", Some(304)) > 0).then_some(())
    })
    .await;
    assert_eq!(world.listed().await?, names.join(", "));
    drop(bridge);

    // Each round gets its first page, and fails on the second.
    let round = [Trouble::Slow(Duration::ZERO), answer(502, "Bad Gateway")];
    let rounds = round.into_iter().cycle().take(10_000);
    world.github.plan("/user/repos", rounds);
    let _bridge = GithubBridge::start_with(&world.db, &world.github.url(), &settings).await?;
    eventually("two rounds fail", async || {
        (world.responses("/user/repos", None) > 1).then_some(())
    })
    .await;
    assert_eq!(world.listed().await?, names.join(", "));
    Ok(())
}
